package transactions

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/replica"
	"odradek/replica/partitions"
)

// partition is a real leader and log, and the transaction that each of its records belongs to.
type partition struct {
	*partitions.Hosted
	world     *world
	index     int
	records   []written
	sequences map[producer]kafka.Sequence
}

// transactionKey is the index of a transactional ID, and the number of one of its transactions.
type transactionKey struct{ id, number int }

type written struct {
	offset kafka.Offset
	by     kafka.ProducerID
	in     transactionKey
	marked bool
}

func (w *world) openPartitions(t *task.Task) {
	disk := disktest.New()
	w.handler.World.Disk = disk
	options := journal.Options{FileBytes: 32 * env.BlockSize, CommitBytes: 4 * env.BlockSize}
	options.Run = suite.Must(suite.Must(log.Recover(t, disk, 0)).Begin(t, disk, 1, 1))
	home := log.NewHome(w.handler.World, suite.Must(journal.Open(t, disk, w.loop, 0, options)))
	settings := log.DefaultConfig()
	settings.ProducerExpirationMs = expirationMs
	create := func(i int) *partitions.Hosted {
		id := kafka.TopicPartition{Topic: kafka.TopicID{1}, Partition: kafka.Partition(i)}
		leader := replica.New(topicName, suite.Must(log.Create(t, home, topicName, id, settings)), id, 1)
		leader.SetLeader(1, 0)
		return &partitions.Hosted{Replica: leader}
	}
	w.statePartition = create(partitionCount)
	for i := range w.partitions {
		w.partitions[i] = &partition{Hosted: create(i), world: w, index: i,
			sequences: map[producer]kafka.Sequence{}}
	}
}

// produce verifies and appends a record. Other events can come between all of its steps.
func (p *partition) produce(t *task.Task, c client) {
	w := p.world
	var v *partitions.Verification
	if !p.Log.InTransaction(c.ID, c.Epoch) {
		v = p.BeginVerification(c.producer, c.bumps)
		defer v.Release()
		v.Complete(await(t, func(respond func(result)) { w.sendAdd(c, p.index, !c.bumps, respond) }).Code)
	}
	if w.fault(3) { // the journal is congested
		await(t, func(resume func(result)) {
			w.messages = append(w.messages, func() { resume(result{}) })
		})
	}
	builder := batch.NewBuilder().Producer(c.ID, c.Epoch, p.sequences[c.producer]).Transactional()
	builder.Append(w.now, nil, nil)
	b := builder.Build()
	if (v != nil && v.Result() != kafka.None) || !p.IsVerified(b) {
		return
	}
	appended, code, err := p.Append(b)
	suite.MustSucceed(err)
	if code != kafka.None {
		return
	}
	p.sequences[c.producer]++
	r := written{offset: appended.LastOffset, by: c.ID, in: transactionKey{id: c.id, number: -1}}
	if id := &w.ids[c.id]; id.writer == c.producer {
		r.in.number = id.number
	}
	p.records = append(p.records, r)
	w.t.Logf("partition %d appends %+v", p.index, r)
}

// await waits for the first response to a message.
func await(t *task.Task, send func(respond func(result))) result {
	var future task.Future[result]
	resolved := false
	send(func(r result) {
		if !resolved {
			resolved = true
			future.Resolve(r, nil)
		}
	})
	return suite.Must(future.Await(t, kafka.Never, "a response"))
}

func imageWithLeader(leader kafka.BrokerID) *image.Image {
	delta := image.Empty().Begin()
	suite.MustSucceed(delta.Apply(&record.TopicRecord{Name: topicName, TopicID: kafka.TopicID{1}}))
	for i := range kafka.Partition(partitionCount) {
		suite.MustSucceed(delta.Apply(
			&record.PartitionRecord{TopicID: kafka.TopicID{1}, PartitionID: i, Leader: leader}))
	}
	img, _, err := delta.Finish(image.Provenance{})
	return suite.Must(img, err)
}

// markerChannel carries the marker of one transaction to one partition.
type markerChannel struct {
	to *partition
	of transactionKey
}

func (c markerChannel) Call(t *task.Task, _ kafka.BrokerID, marker markerItem,
	_ kafka.Instant) *markerResult {
	w := c.to.world
	code := await(t, func(respond func(result)) {
		w.messages = append(w.messages, func() {
			code := c.to.mark(marker, c.of)
			w.messages = append(w.messages, func() { respond(bare(code)) })
		})
	}).Code
	if w.fault(10) {
		return nil
	}
	return &markerResult{Topics: []kmsg.WriteTxnMarkersResponseMarkerTopic{{Topic: topicName,
		Partitions: []kmsg.WriteTxnMarkersResponseMarkerTopicPartition{
			{Partition: int32(c.to.index), ErrorCode: int16(code)}}}}}
}

func (p *partition) mark(marker markerItem, of transactionKey) (code kafka.ErrorCode) {
	w := p.world
	if w.fault(10) {
		return []kafka.ErrorCode{kafka.ErrNotLeaderOrFollower, kafka.ErrUnknownTopicOrPartition,
			kafka.ErrKafkaStorageError}[w.random.IntN(3)]
	}
	w.run(func(t *task.Task) {
		code = w.handler.appendMarker(t, &markerWrite{marker: &marker, hosted: p.Hosted})
	})
	w.t.Logf("marker of %v from epoch %d to partition %d: %v", of, marker.CoordinatorEpoch, p.index,
		code)
	for i := range p.records {
		r := &p.records[i]
		if code == kafka.None && int64(r.by) == marker.ProducerID && !r.marked {
			w.equal("the transaction that a marker ends", r.in, of)
			r.marked = true
		}
	}
	return code
}

// checkOpen requires that the coordinator knows each record without a marker, and that exactly
// those records hold back the last stable offset.
func (p *partition) checkOpen() {
	stable := p.Log.LogEndOffset()
	for _, r := range p.records {
		if r.marked {
			continue
		}
		stable = min(stable, r.offset)
		id := &p.world.ids[r.in.id]
		if id.number != r.in.number || !id.partitions[p.index] || !(id.open || id.ending) {
			p.world.t.Fatalf("partition %d has a hanging transaction: %+v", p.index, r)
		}
	}
	p.world.equal("the last stable offset", p.Log.LastStableOffset(p.Log.LogEndOffset()), stable)
}

// checkOutcomes requires that a read_committed consumer sees exactly the committed transactions.
func (p *partition) checkOutcomes() {
	var aborted []log.AbortedTransaction
	p.world.run(func(t *task.Task) {
		aborted = suite.Must(p.Log.AbortedTransactions(t, nil, 0, p.Log.LogEndOffset()))
	})
	for _, r := range p.records {
		hidden := slices.ContainsFunc(aborted, func(a log.AbortedTransaction) bool {
			return a.ProducerID == r.by && a.FirstOffset <= r.offset && r.offset < a.LastOffset
		})
		if !r.marked || hidden == p.world.commits[r.in] {
			p.world.t.Fatalf("partition %d: %+v has the wrong outcome; aborted: %v", p.index, r, hidden)
		}
	}
}
