package remote

import (
	"encoding/binary"
	"fmt"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/simobjects"
)

var testPartition = kafka.TopicPartition{Partition: 3,
	Topic: kafka.TopicID{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}}

// tester is the part of testing.T that rapid.T has too.
type tester interface {
	Helper()
	Fatalf(format string, args ...any)
}

// world is a simulated store on a loop with virtual time.
type world struct {
	tester
	loop   *task.Loop
	store  *simobjects.Bucket
	now    kafka.Instant
	random uint64
}

func newWorld(t tester) *world {
	return &world{tester: t, loop: task.NewLoop(0), store: simobjects.New()}
}

func (w *world) Uint64() uint64                     { w.random++; return w.random }
func (w *world) Fork(string) env.Random             { return w }
func (w *world) Event(string, string, int64, int64) {}
func (w *world) Sometimes(string, bool)             {}

// direct returns a client without latency, faults or cached pages.
func (w *world) direct() *Bucket { return &Bucket{Store: w.store, Random: w, PageEntries: 2} }

// faulty returns a client whose requests have the fates that decide returns.
func (w *world) faulty(decide func(simobjects.Request) simobjects.Fate) *Bucket {
	b := w.direct()
	b.Store = &simobjects.Client{Bucket: w.store, Node: "node", Decide: decide, Trace: w,
		Now: func() kafka.Instant { return w.now },
		Later: func(d time.Duration, fn func()) {
			w.loop.Spawn("effect", func(t *task.Task) { t.Sleep(d); fn() })
		}}
	return b
}

// run runs tasks concurrently, until they and all delayed requests have ended.
func (w *world) run(tasks ...func(t *task.Task)) {
	for _, fn := range tasks {
		w.loop.Spawn("test", fn)
	}
	for w.loop.Turn(w.now); w.loop.NextDeadline() != kafka.Never; w.loop.Turn(w.now) {
		w.now = w.loop.NextDeadline()
	}
}

var (
	served       = simobjects.Fate{Effect: time.Millisecond, Response: 2 * time.Millisecond}
	responseLost = simobjects.Fate{Effect: time.Millisecond, Response: simobjects.Hang}
	requestLost  = simobjects.Fate{Dropped: true, Response: simobjects.Hang}
	// late takes effect after the request has timed out.
	late    = simobjects.Fate{Effect: 15 * time.Second, Response: simobjects.Hang}
	garbled = simobjects.Fate{Effect: time.Millisecond, Response: 2 * time.Millisecond, Garble: 1000}
)

// scripted serves all requests after those with the given fates.
func scripted(fates ...simobjects.Fate) func(simobjects.Request) simobjects.Fate {
	return func(simobjects.Request) (fate simobjects.Fate) {
		if len(fates) == 0 {
			return served
		}
		fate, fates = fates[0], fates[1:]
		return fate
	}
}

// records returns a batch whose values and timestamps follow from their offsets.
func records(b *batch.Builder, base kafka.Offset, epoch kafka.LeaderEpoch, count int) batch.Batch {
	b.At(base, epoch)
	for offset := base; offset < base+kafka.Offset(count); offset++ {
		b.Append(1000+kafka.Timestamp(offset), nil, fmt.Append(nil, "value ", offset))
	}
	return b.Build()
}

func plain(base kafka.Offset, epoch kafka.LeaderEpoch, count int) batch.Batch {
	return records(batch.NewBuilder(), base, epoch, count)
}

// transactional returns a batch with one record, of producer epoch 7 and leader epoch 1.
func transactional(offset kafka.Offset, id kafka.ProducerID) batch.Batch {
	return records(batch.NewBuilder().Transactional().Producer(id, 7, 0), offset, 1, 1)
}

// snapshot returns a .snapshot file in which producer i+1 has the i-th first offset, or none if
// that is -1. Its checksum is not set.
func snapshot(firstOffsets ...kafka.Offset) []byte {
	file := binary.BigEndian.AppendUint32([]byte{0, 1, 0, 0, 0, 0}, uint32(len(firstOffsets)))
	for i, first := range firstOffsets {
		file = binary.BigEndian.AppendUint64(file, uint64(i+1))
		file = append(binary.BigEndian.AppendUint16(file, 7), make([]byte, 4+8+4+8)...)
		file = binary.BigEndian.AppendUint32(file, 5) // coordinator epoch
		file = binary.BigEndian.AppendUint64(file, uint64(first))
	}
	return file
}

// upload stores a segment and adds it to an uncommitted manifest.
func upload(t *task.Task, b *Bucket, next *Manifest, s Segment) error {
	u, err := b.Prepare(t, s, next.End, next.Writer, 5000)
	if err == nil {
		_, err = b.Put(t, next, u)
	}
	if err == nil {
		err = b.Append(t, next, u)
	}
	return err
}

// commit appends segments to the test partition, as generation 1 and leader epoch 1.
func (w *world) commit(t *task.Task, segments ...Segment) *Manifest {
	w.Helper()
	b := w.direct()
	m, err := b.ManifestOrNew(t, testPartition)
	suite.NoError(w, err)
	m = m.Next(Writer{1, 1})
	for _, s := range segments {
		suite.NoError(w, upload(t, b, m, s))
	}
	suite.NoError(w, b.Commit(t, m))
	return m
}
