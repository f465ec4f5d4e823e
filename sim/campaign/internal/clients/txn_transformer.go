package clients

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// transformer is a consume-transform-produce client. As a group member it copies records from the
// input topic to the output topic and commits its offset in the same transaction. Sometimes it
// leaves the group and continues as a zombie, whose writes must not commit. The output must contain
// each consumed record exactly once and in order.
type transformer struct {
	*txnProducer
	// memberEpoch is 0 until the transformer has joined the group.
	memberEpoch int32
	assigned    []int32
	readers     [transactedPartitions]*committedReader
}

const (
	derived      = "derived"
	derivedGroup = "derived-group"
	// derivedMax limits the records in a transformer's transaction.
	derivedMax = 5
)

func (w *workload) newTransformer(a *harness.Actor) harness.Role {
	a.ShortTimeouts = true
	f := &transformer{txnProducer: &txnProducer{Actor: a, shared: w, producer: kafka.NoProducerID}}
	f.id, f.member = a.Name, a.Name
	return f
}

func (f *transformer) Step(t *task.Task, op *chance.Stream) {
	switch {
	case f.shared.transactedID == (kafka.TopicID{}),
		f.shared.derivedID == (kafka.TopicID{}) && !f.ensureTopic(t, derived, &f.shared.derivedID),
		!f.heartbeat(t, op, f.memberEpoch), len(f.assigned) == 0:
		return
	case f.producer == kafka.NoProducerID && !f.initProducerID(t, op):
		f.resetPositions() // the last transaction's outcome is unknown
		return
	}
	partition := f.assigned[op.Below(uint64(len(f.assigned)))]
	if f.readers[partition] == nil && !f.fetchPosition(t, op, partition) {
		return
	}
	r := f.readers[partition]
	got, _ := r.read(t, f.Actor)
	if len(got) == 0 {
		return
	}
	if most := 1 + int(op.Below(derivedMax)); len(got) > most {
		got = got[:most]
		f.readers[partition] = newCommittedReader(transacted, r.partition, got[most-1].offset+1)
	}
	if op.OneIn(10) {
		f.heartbeat(t, op, -1)
	}
	f.transform(t, op, partition, got)
}

// transform runs one transaction.
func (f *transformer) transform(t *task.Task, op *chance.Stream, partition int32,
	got []committedRecord) {
	one := f.attempt(fmt.Sprintf("a transaction of %s", f.Name))
	b := batch.NewBuilder().Producer(f.producer, f.epoch, f.sequences[partition]).Transactional()
	for _, r := range got {
		b.Append(f.World.Clock.Wall(), nil, fmt.Appendf(nil, "%d of %s", r.offset, r.value))
	}
	f.sequences[partition] = f.sequences[partition].Plus(int32(len(got)))
	to := kafka.TopicPartition{Topic: f.shared.derivedID, Partition: kafka.Partition(partition)}
	succeeded := f.send(t, op, derived, to, b.Build(), false) == kafka.None
	if succeeded {
		q := kmsg.NewPtrTxnOffsetCommitRequest()
		q.SetVersion(5)
		q.Group, q.MemberID, q.Generation = derivedGroup, f.member, f.memberEpoch
		one.recordOffset(derivedGroup, f.shared.transactedPartition(partition),
			f.readers[partition].offset)
		succeeded = f.commit(t, op, q, partition, f.readers[partition].offset) == kafka.None
	}
	if f.end(t, op, one, succeeded && !op.OneIn(5), false); one.Outcome != check.OK {
		f.resetPositions()
	}
}

func (f *transformer) resetPositions() { f.readers = [transactedPartitions]*committedReader{} }

// heartbeat sends a ConsumerGroupHeartbeat. Epoch 0 joins the group and -1 leaves it. It reports
// whether the transformer is a member.
func (f *transformer) heartbeat(t *task.Task, op *chance.Stream, epoch int32) bool {
	conn := f.Client.Coordinator(t, derivedGroup, harness.DrawVersion(op, 0, 6))
	if conn == nil {
		return false
	}
	defer conn.Close()
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.SetVersion(1)
	q.Group, q.MemberID, q.MemberEpoch = derivedGroup, f.member, epoch
	q.RebalanceTimeoutMillis, q.SubscribedTopicNames = 10_000, []string{transacted}
	if q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}; epoch > 0 && len(f.assigned) > 0 {
		q.Topics = append(q.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{
			TopicID: f.shared.transactedID, Partitions: f.assigned})
	}
	reply, ok := harness.Request(t, conn, q)
	switch {
	case !ok || epoch < 0:
		return false // after a lost response or a leave, keep the old epoch and assignment (a zombie)
	case reply.ErrorCode != 0:
		if code := kafka.ErrorCode(reply.ErrorCode); code == kafka.ErrUnknownMemberID ||
			code == kafka.ErrFencedMemberEpoch {
			f.memberEpoch, f.assigned = 0, nil
			f.resetPositions()
		}
		return false
	}
	f.memberEpoch = reply.MemberEpoch
	if reply.Assignment != nil {
		f.assigned = nil
		for _, part := range reply.Assignment.Topics {
			f.assigned = append(f.assigned, part.Partitions...)
		}
		f.resetPositions()
	}
	return true
}

// fetchPosition fetches the group's stable offset for a partition. It fails while a transactional
// commit is pending.
func (f *transformer) fetchPosition(t *task.Task, op *chance.Stream, partition int32) bool {
	conn := f.Client.Coordinator(t, derivedGroup, harness.DrawVersion(op, 0, 6))
	if conn == nil {
		return false
	}
	defer conn.Close()
	offset, ok := stableOffset(t, conn, derivedGroup, partition)
	if ok {
		from := kafka.TopicPartition{Topic: f.shared.transactedID, Partition: kafka.Partition(partition)}
		f.readers[partition] = newCommittedReader(transacted, from, max(0, offset))
	}
	return ok
}
