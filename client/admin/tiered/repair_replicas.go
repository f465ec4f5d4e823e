package tiered

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/protocol/dirstate"
	"odradek/core/remote"
	"odradek/core/task"
)

// A repair reads from leaders and followers as a read_committed consumer.

const fetchBytes, fetchWaitMs = 1 << 20, 500

// fetched is a replica's batches up to an offset, which is 0 if no replica has any.
type fetched struct {
	batches []byte
	aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction
	next    kafka.Offset
}

// read returns the first batches in [offset, end) from any replica. It moves the replicas that do
// not respond to p.Down.
func (p *RepairPlan) read(t *task.Task, offset, end kafka.Offset) (fetched, error) {
	for _, broker := range slices.Clone(p.Running) {
		result, err := p.fetch(t, broker, offset)
		if errors.Is(err, kafka.ErrTopicAuthorizationFailed) {
			return fetched{}, fmt.Errorf("read the replicas: %w", err)
		}
		p.Running = slices.DeleteFunc(p.Running, func(id kafka.BrokerID) bool { return id == broker })
		if err != nil {
			p.Down = append(p.Down, broker)
			continue
		}
		if f := p.intactPrefix(result, offset, end); f.next > 0 {
			p.Running = slices.Insert(p.Running, 0, broker) // it probably has the next ones too
			return f, nil
		}
		p.Running = append(p.Running, broker)
	}
	return fetched{}, nil
}

// checkDisks adds the replicas on failed or stalled disks to p.Down. They may have the records,
// but a fetch fails with the same error as for the lost object.
func (p *RepairPlan) checkDisks(t *task.Task) {
	for _, broker := range p.Running {
		if !p.hasWorkingDisk(t, broker) {
			p.Down = append(p.Down, broker)
		}
	}
}

func (p *RepairPartition) hasWorkingDisk(t *task.Task, broker kafka.BrokerID) bool {
	q := kmsg.NewPtrDescribeLogDirsRequest()
	q.Topics = []kmsg.DescribeLogDirsRequestTopic{{Topic: p.Topic,
		Partitions: []int32{int32(p.ID.Partition)}}}
	r, err := send[*kmsg.DescribeLogDirsResponse](t, p.Client, broker, q)
	if err != nil {
		return false
	}
	impaired := dirstate.Read(&r.UnknownTags)
	for _, dir := range r.Dirs { // a failed one lists no topics
		for _, topic := range dir.Topics {
			if len(topic.Partitions) > 0 && !topic.Partitions[0].IsFuture {
				return impaired.Of(dir.Dir)&dirstate.Stalled == 0
			}
		}
	}
	return false
}

// intactPrefix returns the leading intact batches of a response that are below an offset.
func (p *RepairPlan) intactPrefix(
	result kmsg.FetchResponseTopicPartition, offset, end kafka.Offset,
) (f fetched) {
	f.aborted = result.AbortedTransactions
	for rest := result.RecordBatches; offset < end; offset = f.next {
		b, more, err := batch.Next(rest)
		if err != nil || b.Check() != nil || b.NextOffset() <= offset {
			break
		}
		if b.BaseOffset() >= end { // compaction has removed the last records
			f.batches = append(f.batches, p.manifest.EmptyBatches(end-1, end)...)
			f.next = end
			break
		}
		if b.NextOffset() > end {
			break
		}
		f.batches = append(f.batches, b...)
		f.next = b.NextOffset()
		rest = more
	}
	return f
}

// fetch reads from one replica. The result has no batches if that lacks the offset.
func (p *RepairPartition) fetch(t *task.Task, broker kafka.BrokerID, offset kafka.Offset) (
	none kmsg.FetchResponseTopicPartition, _ error) {
	part := kmsg.NewFetchRequestTopicPartition()
	part.Partition = int32(p.ID.Partition)
	part.FetchOffset = int64(offset)
	part.PartitionMaxBytes = fetchBytes
	q := kmsg.NewPtrFetchRequest()
	q.IsolationLevel = 1
	q.MinBytes = 1
	q.MaxWaitMillis = fetchWaitMs
	q.Topics = []kmsg.FetchRequestTopic{{Topic: p.Topic, TopicID: p.ID.Topic,
		Partitions: []kmsg.FetchRequestTopicPartition{part}}}
	for deadline := t.Now().Plus(retryTimeout); t.Now() < deadline; t.Sleep(retryPause) {
		r, err := send[*kmsg.FetchResponse](t, p.Client, broker, q)
		if err != nil {
			return none, err
		}
		if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
			continue // a quota has throttled the request
		}
		result := r.Topics[0].Partitions[0]
		code := kafka.ErrorCode(result.ErrorCode)
		if code == kafka.ErrKafkaStorageError || code == kafka.ErrOffsetOutOfRange {
			return none, nil
		}
		if code != kafka.None || len(result.RecordBatches) > 0 {
			return result, codeError(result.ErrorCode, nil)
		}
	}
	return none, kafka.ErrRequestTimedOut
}

// segment converts batches to a segment. An aborted transaction whose marker follows them is listed
// as if that came next.
func (f *fetched) segment() remote.Segment {
	s := remote.Segment{Batches: f.batches}
	// starts has the first offsets of each producer's aborted transactions.
	starts := map[kafka.ProducerID][]kafka.Offset{}
	var producers []kafka.ProducerID
	for _, a := range f.aborted {
		id := kafka.ProducerID(a.ProducerID)
		if starts[id] == nil {
			producers = append(producers, id)
		}
		starts[id] = append(starts[id], kafka.Offset(a.FirstOffset))
	}
	end := func(id kafka.ProducerID, marker kafka.Offset) {
		if len(starts[id]) == 0 || slices.Min(starts[id]) > marker {
			return
		}
		s.Aborted = append(s.Aborted, remote.AbortedTransaction{ProducerID: id,
			FirstOffset: slices.Min(starts[id]), LastOffset: marker})
		starts[id] = slices.DeleteFunc(starts[id], func(o kafka.Offset) bool { return o <= marker })
	}
	_ = s.Each(func(b batch.Batch) error { // cut has checked the batches
		if b.IsControl() {
			end(b.ProducerID(), b.BaseOffset())
		}
		return nil
	})
	for _, id := range producers {
		end(id, f.next)
	}
	return s
}

// epochEnd sends OffsetForLeaderEpoch to the leader.
func (p *RepairPartition) epochEnd(t *task.Task, epoch kafka.LeaderEpoch) (
	kafka.LeaderEpoch, kafka.Offset, error) {
	if p.leader == kafka.NoBroker {
		return 0, 0, kafka.ErrLeaderNotAvailable
	}
	q := kmsg.NewPtrOffsetForLeaderEpochRequest()
	q.ReplicaID = -1
	q.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: p.Topic,
		Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{Partition: int32(p.ID.Partition),
			CurrentLeaderEpoch: -1, LeaderEpoch: int32(epoch)}}}}
	r, err := send[*kmsg.OffsetForLeaderEpochResponse](t, p.Client, p.leader, q)
	if err != nil {
		return 0, 0, err
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return 0, 0, errIncompleteResponse
	}
	result := r.Topics[0].Partitions[0]
	return kafka.LeaderEpoch(result.LeaderEpoch), kafka.Offset(result.EndOffset),
		codeError(result.ErrorCode, nil)
}

// epochsFrom returns the leader's epochs from an offset on.
func (p *RepairPartition) epochsFrom(t *task.Task, base kafka.Offset) (
	epochs []remote.EpochStart, _ error) {
	epoch, _, err := p.epochEnd(t, p.epoch)
	for err == nil && epoch >= 0 {
		earlier, start := kafka.NoLeaderEpoch, base
		if epoch > 0 {
			earlier, start, err = p.epochEnd(t, epoch-1)
		}
		// A leader returns the same offset for all epochs before those that it knows.
		if start < 0 || (len(epochs) > 0 && start >= epochs[0].Start) {
			break
		}
		epochs = slices.Insert(epochs, 0, remote.EpochStart{Epoch: epoch, Start: max(start, base)})
		if start <= base {
			break
		}
		epoch = earlier
	}
	return epochs, err
}
