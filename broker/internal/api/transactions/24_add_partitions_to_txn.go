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

// AddPartitionsToTxn (key 24) adds partitions to a transaction. Clients use versions up to 3. If
// one partition is invalid, the others fail with OPERATION_NOT_ATTEMPTED.
//
// Version 2 adds the PRODUCER_FENCED error. Version 4, which only brokers send, adds several
// transactions per request and a verify-only mode (KIP-890).
func (h *Handler) addPartitionsToTxn(t *task.Task, q *session.Request,
	body *kmsg.AddPartitionsToTxnRequest) kmsg.Response {
	response := kmsg.NewPtrAddPartitionsToTxnResponse()
	if body.Version >= 4 {
		response.Transactions = make([]kmsg.AddPartitionsToTxnResponseTransaction,
			len(body.Transactions))
		from := q.Client()
		task.Each(t, "enter a transaction", len(body.Transactions), concurrentTransactionsMax,
			func(t *task.Task, i int) {
				item := &body.Transactions[i]
				if rejected := h.validatePartitions(item, false); rejected != nil {
					response.Transactions[i] = *rejected
					return
				}
				response.Transactions[i] = h.addPartitions(t, from, item, false)
			})
		return response
	}
	item := kmsg.NewAddPartitionsToTxnRequestTransaction()
	item.TransactionalID, item.ProducerID, item.ProducerEpoch = body.TransactionalID, body.ProducerID,
		body.ProducerEpoch
	for _, topic := range body.Topics {
		item.Topics = append(item.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic(topic))
	}
	result := h.validatePartitions(&item, true)
	if result == nil {
		added := h.addPartitions(t, q.Client(), &item, true)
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

// concurrentTransactionsMax limits the transactions of one request that are handled concurrently.
const concurrentTransactionsMax = 100

// addPartitions passes one transaction's partitions to its coordinator. If waits is set, it waits
// for the producer's previous transaction to complete. A request from another broker must not wait,
// because that would block the broker's later requests. The broker gets CONCURRENT_TRANSACTIONS
// instead, and retries.
func (h *Handler) addPartitions(t *task.Task, from coordinator.Client,
	item *kmsg.AddPartitionsToTxnRequestTransaction,
	waits bool) kmsg.AddPartitionsToTxnResponseTransaction {
	q := kmsg.NewPtrAddPartitionsToTxnRequest()
	q.Version, q.Transactions = 5, []kmsg.AddPartitionsToTxnRequestTransaction{*item}
	timeout := completionTimeout
	if !waits {
		timeout = 0
	}
	response := h.sendToCoordinator(t, from, item.TransactionalID, q, timeout)
	return response.(*kmsg.AddPartitionsToTxnResponse).Transactions[0]
}

// validatePartitions returns an error result if any partition cannot be added, and nil otherwise.
// Clients may not add internal topics.
func (h *Handler) validatePartitions(item *kmsg.AddPartitionsToTxnRequestTransaction,
	fromClient bool) *kmsg.AddPartitionsToTxnResponseTransaction {
	rejected := false
	code := func(topic string, p int32) kafka.ErrorCode {
		_, known := h.partitions.PartitionNamed(topic, kafka.Partition(p))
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
