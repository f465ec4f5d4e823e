package txn

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
)

// addPartitions handles an AddPartitionsToTxn. The added partitions get a marker when the
// transaction ends. With VerifyOnly it only checks that they are in the transaction (KIP-890).
//
// Kafka's record has the whole list of partitions, so adding them one at a time writes a quadratic
// number of bytes.
func (c *Coordinator) addPartitions(t *kmsg.AddPartitionsToTxnRequestTransaction,
	q *kmsg.AddPartitionsToTxnRequest) (*record.Value, kmsg.Response) {
	v := c.valueOf(t.TransactionalID)
	if t.VerifyOnly {
		code := mayVerify(v, t)
		return nil, Added(q, func(topic string, p int32) kafka.ErrorCode {
			if code == kafka.None && !has(v.Partitions, topic, kafka.Partition(p)) {
				return kafka.ErrTransactionAbortable
			}
			return code
		})
	}
	code := mayAdd(v, t)
	var next *record.Value
	if code == kafka.None {
		next = c.withPartitions(v, t)
	}
	if next != nil && !c.fits(t.TransactionalID, next, c.options.BatchBytesMax()) {
		next, code = nil, kafka.ErrPolicyViolation
	}
	return next, Added(q, func(string, int32) kafka.ErrorCode { return code })
}

// endMarginBytes covers the headers of a batch and a record, and the fields that the end of a
// transaction adds to its value.
const endMarginBytes = 112

// fits reports whether a batch of the given size can hold the record that ends a transaction. One
// that cannot end would block read_committed consumers forever.
func (c *Coordinator) fits(id string, v *record.Value, batchBytes int) bool {
	if sizeOf(id, v) <= int64(batchBytes) {
		return true // the encoding is smaller than the memory
	}
	r := c.record(id, v)
	return len(r.AppendValue(r.AppendKey(nil)))+endMarginBytes <= batchBytes
}

// Added builds the AddPartitionsToTxn response for one transaction, with a code for each partition.
func Added(q *kmsg.AddPartitionsToTxnRequest,
	code func(topic string, partition int32) kafka.ErrorCode) *kmsg.AddPartitionsToTxnResponse {
	response := kmsg.NewPtrAddPartitionsToTxnResponse()
	response.Version = q.Version
	result := kmsg.NewAddPartitionsToTxnResponseTransaction()
	result.TransactionalID = q.Transactions[0].TransactionalID
	for _, requested := range q.Transactions[0].Topics {
		topic := kmsg.NewAddPartitionsToTxnResponseTransactionTopic()
		topic.Topic = requested.Topic
		for _, p := range requested.Partitions {
			partition := kmsg.NewAddPartitionsToTxnResponseTransactionTopicPartition()
			partition.Partition, partition.ErrorCode = p, int16(code(requested.Topic, p))
			topic.Partitions = append(topic.Partitions, partition)
		}
		result.Topics = append(result.Topics, topic)
	}
	response.Transactions = append(response.Transactions, result)
	return response
}

func mayVerify(v *record.Value, t *kmsg.AddPartitionsToTxnRequestTransaction) kafka.ErrorCode {
	switch {
	case t.TransactionalID == "":
		return kafka.ErrInvalidRequest
	case v == nil || v.ProducerID != kafka.ProducerID(t.ProducerID):
		return kafka.ErrInvalidProducerIDMapping
	case isFenced(v, kafka.ProducerEpoch(t.ProducerEpoch)):
		return kafka.ErrProducerFenced
	case v.State.Prepared():
		return kafka.ErrConcurrentTransactions
	}
	return kafka.None
}

// mayAdd validates a request to add partitions. It checks for a prepared transaction before it
// checks the producer ID, so that a producer that has exhausted its epochs gets a retriable error.
// Such a producer may already send its new ID, which the coordinator adopts only when the
// transaction completes (KAFKA-18464).
func mayAdd(v *record.Value, t *kmsg.AddPartitionsToTxnRequestTransaction) kafka.ErrorCode {
	if v != nil && v.State.Prepared() {
		return kafka.ErrConcurrentTransactions
	}
	return mayVerify(v, t)
}

// withPartitions returns v with the partitions added, or nil if the transaction already has them
// all.
func (c *Coordinator) withPartitions(v *record.Value,
	t *kmsg.AddPartitionsToTxnRequestTransaction) *record.Value {
	next := *v
	if v.State != record.Ongoing {
		next.State, next.Partitions, next.Begun = record.Ongoing, nil, c.moment.Wall
	}
	var added []record.Partition
	for _, requested := range t.Topics {
		for _, p := range requested.Partitions {
			if !has(next.Partitions, requested.Topic, kafka.Partition(p)) {
				added = append(added, record.Partition{Topic: requested.Topic, Partition: kafka.Partition(p)})
			}
		}
	}
	if v.State == record.Ongoing && len(added) == 0 {
		return nil
	}
	next.Partitions = merge(next.Partitions, record.Sorted(added))
	next.Updated = c.moment.Wall
	return &next
}

func has(list []record.Partition, topic string, p kafka.Partition) bool {
	_, found := slices.BinarySearchFunc(list, record.Partition{Topic: topic, Partition: p},
		record.Partition.Compare)
	return found
}

// merge returns a new sorted list with the elements of two sorted, disjoint lists.
func merge(known, added []record.Partition) []record.Partition {
	all := make([]record.Partition, 0, len(known)+len(added))
	for _, p := range added {
		i, _ := slices.BinarySearchFunc(known, p, record.Partition.Compare)
		all = append(all, known[:i]...)
		all = append(all, p)
		known = known[i:]
	}
	return append(all, known...)
}
