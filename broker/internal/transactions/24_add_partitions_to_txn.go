package transactions

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/coordinator"
	"odradek/core/coordinator/txn"
	"odradek/core/kafka"
	"odradek/core/task"
)

// AddPartitionsToTxn (key 24) says which partitions a transaction is about to write to. Clients
// send it up to version 3. If one partition cannot be added, none is: the others are
// OPERATION_NOT_ATTEMPTED.
//
// Versions: 2 PRODUCER_FENCED; 4 several transactions, for brokers, which may also just ask whether
// partitions are in them (KIP-890).
func (s *Handler) addPartitionsToTxn(t *task.Task, q *session.Request,
	body *kmsg.AddPartitionsToTxnRequest) kmsg.Response {
	response := kmsg.NewPtrAddPartitionsToTxnResponse()
	if body.Version >= 4 {
		response.Transactions = make([]kmsg.AddPartitionsToTxnResponseTransaction,
			len(body.Transactions))
		from := q.Client()
		task.Each(t, "enter a transaction", len(body.Transactions), concurrentTransactionsMax,
			func(t *task.Task, i int) {
				item := &body.Transactions[i]
				if rejected := s.validatePartitions(item, false); rejected != nil {
					response.Transactions[i] = *rejected
					return
				}
				response.Transactions[i] = s.addPartitions(t, from, item, false)
			})
		return response
	}
	item := kmsg.NewAddPartitionsToTxnRequestTransaction()
	item.TransactionalID, item.ProducerID, item.ProducerEpoch = body.TransactionalID, body.ProducerID,
		body.ProducerEpoch
	for _, topic := range body.Topics {
		item.Topics = append(item.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic(topic))
	}
	result := s.validatePartitions(&item, true)
	if result == nil {
		added := s.addPartitions(t, q.Client(), &item, true)
		result = &added
	}
	for _, topic := range result.Topics {
		named := kmsg.NewAddPartitionsToTxnResponseTopic()
		named.Topic = topic.Topic
		for _, p := range topic.Partitions {
			partition := kmsg.NewAddPartitionsToTxnResponseTopicPartition()
			partition.Partition, partition.ErrorCode = p.Partition, p.ErrorCode
			if body.Version < 2 {
				partition.ErrorCode = legacyErrorCode(p.ErrorCode)
			}
			named.Partitions = append(named.Partitions, partition)
		}
		response.Topics = append(response.Topics, named)
	}
	return response
}

// concurrentTransactionsMax is how many transactions of a broker's request are looked after at a time.
const concurrentTransactionsMax = 100

// addPartitions asks the coordinator. A client's request waits for the end of its last transaction;
// a broker asks again by itself, as others wait behind it.
func (s *Handler) addPartitions(t *task.Task, from coordinator.Client,
	item *kmsg.AddPartitionsToTxnRequestTransaction,
	waits bool) kmsg.AddPartitionsToTxnResponseTransaction {
	q := kmsg.NewPtrAddPartitionsToTxnRequest()
	q.Version, q.Transactions = 5, []kmsg.AddPartitionsToTxnRequestTransaction{*item}
	timeout := completionTimeout
	if !waits {
		timeout = 0
	}
	response := s.sendToCoordinator(t, from, item.TransactionalID, q, timeout)
	return response.(*kmsg.AddPartitionsToTxnResponse).Transactions[0]
}

// validatePartitions is the answer if there is a partition that cannot be added, else nil. Clients
// have no business with internal topics.
func (s *Handler) validatePartitions(item *kmsg.AddPartitionsToTxnRequestTransaction,
	fromClient bool) *kmsg.AddPartitionsToTxnResponseTransaction {
	rejected := false
	code := func(topic string, p int32) kafka.ErrorCode {
		_, known := s.partitions.PartitionNamed(topic, kafka.Partition(p))
		switch {
		case fromClient && controller.IsInternal(topic):
			rejected = true
			return kafka.ErrTopicAuthorizationFailed
		case !known:
			rejected = true
			return kafka.ErrUnknownTopicOrPartition
		}
		return kafka.ErrOperationNotAttempted
	}
	q := kmsg.NewPtrAddPartitionsToTxnRequest()
	q.Transactions = []kmsg.AddPartitionsToTxnRequestTransaction{*item}
	result := txn.Added(q, code)
	if !rejected {
		return nil
	}
	return &result.Transactions[0]
}
