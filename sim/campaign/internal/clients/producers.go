package clients

import (
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

const (
	// longBytes is the size of the "long" record values that some runs produce, which are highly
	// compressible. It exceeds the 4 MiB that a broker validates in one turn of its event loop.
	longBytes = 4<<20 + 64<<10
	// longPause is the minimum interval between two long values, because each costs the CPU time of
	// hundreds of operations.
	longPause = time.Second
)

// Producers is the state that the producers of a run share. The zero value is ready to use.
type Producers struct {
	// ids are the producer IDs that brokers have assigned.
	ids []kafka.ProducerID
	// lastLong is when the last long value was built, or 0.
	lastLong kafka.Instant
}

// drawBatch chooses a batch's shape. Most batches are small. A few fill much of a journal file, and
// some exceed the size limit.
func (p *Producers) drawBatch(a *harness.Actor, op *chance.Stream,
	target *harness.Topic) client.Shape {
	s := client.Shape{
		Records: 1 + int(op.Below(4)), ValueBytes: 20 + int(op.Below(200)),
		Keys: op.OneIn(2), Headers: op.OneIn(4), Noisy: op.OneIn(2),
		Timestamp: a.World.Clock.Wall() - kafka.Timestamp(op.Below(harness.TimestampLagMax)),
	}
	if op.OneIn(3) {
		s.Codec = batch.Codec(op.Below(5))
	}
	switch {
	case op.OneIn(12):
		s.Records, s.ValueBytes = 1+int(op.Below(40)), 20+int(op.Below(400))
	case op.OneIn(40):
		s.Records, s.ValueBytes = 1, a.Run.Shape.MessageBytesMax/2+int(op.Below(
			uint64(a.Run.Shape.MessageBytesMax)))
		s.Noisy = true
	}
	more := op.Fork("more")
	s.NullValues = more.OneIn(16)
	if long := op.Fork("long"); p.mayBeLong(a.Run) && long.OneIn(50) {
		p.lastLong = a.Run.World.Now()
		s.Records, s.ValueBytes, s.Noisy = 1+int(long.Below(2)), longBytes, false
		s.Codec = batch.Codec(1 + long.Below(4))
	}
	s.Few = target.Compacted
	return s
}

// mayBeLong reports whether the run uses long values and longPause has passed since the last one.
func (p *Producers) mayBeLong(r *harness.Run) bool {
	return r.Shape.LongValues &&
		(p.lastLong == 0 || r.World.Now() >= p.lastLong.Plus(longPause))
}

// bystanderPace multiplies the pauses of clients that only provide background load.
const bystanderPace = 8

// slowBystander slows an actor down under the Transactions and Queues workloads.
func slowBystander(a *harness.Actor) {
	if a.Run.Shape.Workload == shape.Transactions || a.Run.Shape.Workload == shape.Queues {
		a.ThinkTime *= bystanderPace
	}
}

// traceCodec records coverage of an acknowledged batch's codec, and of recompression by the broker.
func traceCodec(a *harness.Actor, on *harness.Topic, codec batch.Codec) {
	a.World.Trace.Sometimes(harness.CodecSites()[codec], true)
	wanted := ""
	for _, s := range on.Settings {
		if s.Name == config.CompressionType && len(s.Possible) == 0 && !s.MayBeReset {
			wanted = s.Value
		}
	}
	kept := wanted == "" || wanted == config.CompressionProducer || wanted == codec.String() ||
		wanted == config.CompressionNone && codec == batch.Uncompressed
	a.World.Trace.Sometimes(harness.CodecChanged, !kept)
}
