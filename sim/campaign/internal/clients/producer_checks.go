package clients

import (
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/internal/testing/exempt"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
)

// checkProducerID checks that no producer ID is assigned twice.
func (p *Producers) checkProducerID(a *harness.Actor, id kafka.ProducerID) {
	if slices.Contains(p.ids, id) && !a.ExcusesLoss() {
		a.Violation("P-UniqueID", "No producer ID is assigned twice.", "%d was assigned before", id)
	}
	p.ids = append(p.ids, id)
}

// checkRejection checks that the rejection of a batch is justified.
func checkRejection(r *harness.Run, a *harness.Actor, t *harness.Topic, b batch.Batch, called int64,
	code kafka.ErrorCode) {
	if r.Tolerates(code) {
		return
	}
	switch code {
	case kafka.ErrOutOfOrderSequenceNumber:
		return
	case kafka.ErrInvalidTimestamp:
		if hasInvalidTime(r, t, b, check.Event(called)) {
			return
		}
	case kafka.ErrMessageTooLarge:
		// This error is justified if the batch exceeds the limit, or if the broker may have recompressed
		// it to a larger size.
		recompresses := slices.ContainsFunc(r.Shape.Settings,
			func(e config.Entry) bool { return e.Name == config.CompressionType })
		if len(b) > r.Shape.MessageBytesMax || recompresses || t.Overrides(config.CompressionType) {
			return
		}
	case kafka.ErrUnknownTopicOrPartition, kafka.ErrUnknownTopicID:
		if t.DeleteSent != check.Never || check.Event(called) <= max(t.Created, t.PartitionsSince) {
			return
		}
	}
	a.FailOnLoss("%s: a valid batch of %d bytes was rejected with %v", t.Name, len(b), code)
}

// hasInvalidTime reports whether a batch's timestamps can be too far from a broker's clock.
func hasInvalidTime(r *harness.Run, t *harness.Topic, b batch.Batch, called check.Event) bool {
	limit := func(name string) kafka.Timestamp { // the admin may reset the topic's own value
		own := r.Shape.Number(name, r.Shape.SettingsOf(t.Name)...)
		return kafka.Timestamp(min(own, r.Shape.Number(name)))
	}
	earliest, latest := r.Clocks(r.Recorder.TimeOf(called), r.World.Now())
	return b.MaxTimestamp()-earliest > limit(shape.TimestampAfterMax) ||
		latest-b.BaseTimestamp() > limit(shape.TimestampBeforeMax)
}

// Exemption from sound-answer: An acknowledged record may be above the high watermark if the broker
// has restarted since the request, with flush.policy=background or on files that have rotted.
var lostInRestart = exempt.New("lost-in-restart")

// checkCommitted inspects the brokers to check that an acknowledged batch is below the high
// watermark. Without this inspection, a premature acknowledgement would be detected only if the
// broker crashed before the commit.
func (p *idempotentProducer) checkCommitted(s *partitionQueue, base kafka.Offset,
	sent kafka.Instant) {
	if v := p.Run.Commits; v != nil {
		v.CheckAcknowledged(s.topic.Partition(s.partition), base)
		return
	}
	n := p.Run.Cluster.Brokers[0]
	for _, shard := range n.Shards() {
		r := shard.Replica(s.topic.Partition(s.partition))
		if r == nil || !r.Leads() || r.HighWatermark() > base {
			continue
		}
		mayLose := p.Run.Shape.BackgroundFlush || p.Run.HasRotted(r.Log.Dir())
		if !lostInRestart.Excuses(p.Run, mayLose && n.Booted() >= sent) {
			p.Fail("%s-%d: offset %d is acknowledged, and the high watermark is %d", s.topic.Name,
				s.partition, base, r.HighWatermark())
		}
	}
}
