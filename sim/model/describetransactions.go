package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

type describedTransaction = kmsg.DescribeTransactionsResponseTransactionState

// describeTransactions returns each transactional ID's producer and the partitions of its
// transaction that have no marker yet (KIP-664). As in Apache Kafka, an ID listed twice is
// described twice.
func (k *Kafka) describeTransactions(x *Exchange,
	q *kmsg.DescribeTransactionsRequest) kmsg.Response {
	seen, _ := x.Seen.(*kmsg.DescribeTransactionsResponse)
	response := kmsg.NewPtrDescribeTransactionsResponse()
	for i, id := range q.TransactionalIDs {
		one := kmsg.NewDescribeTransactionsResponseTransactionState()
		one.TransactionalID, one.ErrorCode = id, int16(kafka.ErrTransactionalIDNotFound)
		observed := one
		if seen != nil && i < len(seen.TransactionStates) {
			observed = seen.TransactionStates[i]
		}
		switch t := k.transaction(id); {
		case id == "":
			one.ErrorCode = int16(kafka.ErrInvalidRequest)
		case slices.Contains(k.OtherIDs, id):
			one = observed
		case k.isLoading(id, kafka.ErrorCode(observed.ErrorCode)):
			one.ErrorCode = observed.ErrorCode
		case t != nil:
			one = k.describeTransaction(t, &observed)
		}
		response.TransactionStates = append(response.TransactionStates, one)
	}
	return response
}

func (k *Kafka) describeTransaction(t *Transaction,
	seen *describedTransaction) describedTransaction {
	if t.prepared() && TransactionState(seen.State) != t.State {
		k.complete(t)
	}
	if t.Producer == unknownProducer {
		t.Producer = k.newProducerID(seen.ProducerID)
	}
	one := kmsg.NewDescribeTransactionsResponseTransactionState()
	one.TransactionalID, one.State, one.TimeoutMillis = t.ID, string(t.State), t.TimeoutMillis
	one.ProducerID, one.ProducerEpoch = t.Producer, t.Epoch
	at := kafka.Timestamp(seen.StartTimestamp)
	if at < t.BegunFrom || at > t.BegunUntil {
		at = t.BegunFrom
	}
	t.BegunFrom, t.BegunUntil, one.StartTimestamp = at, at, int64(at)
	observed := map[TopicPartition]bool{}
	for _, topic := range seen.Topics {
		for _, number := range topic.Partitions {
			observed[TopicPartition{topic.Topic, number}] = true
		}
	}
	for _, p := range t.Partitions {
		if t.prepared() && !observed[p] {
			k.applyMarker(t, p)
			continue
		}
		if n := len(one.Topics); n == 0 || one.Topics[n-1].Topic != p.Topic {
			topic := kmsg.NewDescribeTransactionsResponseTransactionStateTopic()
			topic.Topic = p.Topic
			one.Topics = append(one.Topics, topic)
		}
		last := &one.Topics[len(one.Topics)-1]
		last.Partitions = append(last.Partitions, p.Partition)
	}
	return one
}

// isAnyOf reports whether a filter contains a value. An empty filter matches everything.
func isAnyOf[T comparable](wanted []T, one T) bool {
	return len(wanted) == 0 || slices.Contains(wanted, one)
}
