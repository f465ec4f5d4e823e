package clients

import (
	"cmp"
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
)

// committedReader reads a partition like a consumer with isolation.level=read_committed: the broker
// lists the aborted transactions, and the client skips their records.
type committedReader struct {
	topic     string
	partition kafka.TopicPartition
	offset    int64
	// aborted holds the producers whose records are skipped until their abort marker.
	aborted map[kafka.ProducerID]bool
}

func newCommittedReader(topic string, partition kafka.TopicPartition, from int64) *committedReader {
	return &committedReader{topic: topic, partition: partition, offset: from,
		aborted: map[kafka.ProducerID]bool{}}
}

// committedRecord is a record of a transaction that was committed.
type committedRecord struct {
	offset int64
	value  string
}

// read fetches once. It returns false on an error or a lost response.
func (r *committedReader) read(t *task.Task, a *harness.Actor) (got []committedRecord, ok bool) {
	q := kmsg.NewPtrFetchRequest()
	q.SetVersion(11)
	q.MaxBytes, q.SessionEpoch, q.IsolationLevel = 50<<20, -1, 1
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = int32(r.partition.Partition), r.offset, 1<<20
	q.Topics = []kmsg.FetchRequestTopic{{Topic: r.topic,
		Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	reply, ok := harness.Request(t, a.Client.Leader(t, r.partition), q)
	if !ok || len(reply.Topics) != 1 || reply.Topics[0].Partitions[0].ErrorCode != 0 {
		return nil, false
	}
	got, err := r.process(&reply.Topics[0].Partitions[0])
	if err != nil {
		if !errors.Is(err, batch.ErrCorrupt) && !errors.Is(err, batch.ErrShort) ||
			!a.Run.MayBeCorrupt(r.partition) {
			a.Fail("%s-%d: cannot decode the fetched records: %v", r.topic, r.partition.Partition, err)
		}
		return got, len(got) > 0 // the reader has advanced past these
	}
	return got, true
}

// process filters fetched batches and advances past them.
func (r *committedReader) process(part *kmsg.FetchResponseTopicPartition) (got []committedRecord,
	err error) {
	pending := part.AbortedTransactions
	order.Sort(pending, func(a, b kmsg.FetchResponseTopicPartitionAbortedTransaction) int {
		return cmp.Compare(a.FirstOffset, b.FirstOffset)
	})
	for rest := part.RecordBatches; len(rest) > 0; {
		var b batch.Batch
		if b, rest, err = batch.Next(rest); err == nil {
			err = b.Check()
		}
		if err != nil {
			return got, err
		}
		for len(pending) > 0 && pending[0].FirstOffset <= int64(b.LastOffset()) {
			r.aborted[kafka.ProducerID(pending[0].ProducerID)] = true
			pending = pending[1:]
		}
		from := r.offset
		r.offset = int64(b.NextOffset())
		if b.IsControl() {
			if _, kind, ok := batch.ReadEnd(b); ok && kind == batch.Abort {
				delete(r.aborted, b.ProducerID())
			}
			continue
		}
		if r.aborted[b.ProducerID()] {
			continue
		}
		records := b.Records(batch.Limits{})
		for records.Next() {
			one := records.Record()
			if at := int64(b.Offset(one)); at >= from {
				got = append(got, committedRecord{at, string(one.Value)})
			}
		}
	}
	return got, nil
}
