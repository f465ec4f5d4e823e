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
		task.Each(t, "enter a transaction", len(body.Transactions), entriesAtATime,
			func(t *task.Task, i int) {
				one := &body.Transactions[i]
				if refused := s.refusePartitions(one, false); refused != nil {
					response.Transactions[i] = *refused
					return
				}
				response.Transactions[i] = s.addPartitions(t, from, one, false)
			})
		return response
	}
	one := kmsg.NewAddPartitionsToTxnRequestTransaction()
	one.TransactionalID, one.ProducerID, one.ProducerEpoch = body.TransactionalID, body.ProducerID,
		body.ProducerEpoch
	for _, topic := range body.Topics {
		one.Topics = append(one.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic(topic))
	}
	answer := s.refusePartitions(&one, true)
	if answer == nil {
		added := s.addPartitions(t, q.Client(), &one, true)
		answer = &added
	}
	for _, topic := range answer.Topics {
		named := kmsg.NewAddPartitionsToTxnResponseTopic()
		named.Topic = topic.Topic
		for _, p := range topic.Partitions {
			partition := kmsg.NewAddPartitionsToTxnResponseTopicPartition()
			partition.Partition, partition.ErrorCode = p.Partition, p.ErrorCode
			if body.Version < 2 {
				partition.ErrorCode = oldError(p.ErrorCode)
			}
			named.Partitions = append(named.Partitions, partition)
		}
		response.Topics = append(response.Topics, named)
	}
	return response
}

// entriesAtATime is how many transactions of a broker's request are looked after at a time.
const entriesAtATime = 100

// addPartitions asks the coordinator. A client's request waits for the end of its last transaction;
// a broker asks again by itself, as others wait behind it.
func (s *Handler) addPartitions(t *task.Task, from coordinator.Client,
	one *kmsg.AddPartitionsToTxnRequestTransaction,
	waits bool) kmsg.AddPartitionsToTxnResponseTransaction {
	q := kmsg.NewPtrAddPartitionsToTxnRequest()
	q.Version, q.Transactions = 5, []kmsg.AddPartitionsToTxnRequestTransaction{*one}
	patience := transactionPatience
	if !waits {
		patience = 0
	}
	response := s.askTransactions(t, from, one.TransactionalID, q, patience)
	return response.(*kmsg.AddPartitionsToTxnResponse).Transactions[0]
}

// refusePartitions is the answer if there is a partition that cannot be added, else nil. Clients
// have no business with internal topics.
func (s *Handler) refusePartitions(one *kmsg.AddPartitionsToTxnRequestTransaction,
	fromClient bool) *kmsg.AddPartitionsToTxnResponseTransaction {
	refused := false
	code := func(topic string, p int32) kafka.ErrorCode {
		_, known := s.partitions.PartitionNamed(topic, kafka.Partition(p))
		switch {
		case fromClient && controller.IsInternal(topic):
			refused = true
			return kafka.ErrTopicAuthorizationFailed
		case !known:
			refused = true
			return kafka.ErrUnknownTopicOrPartition
		}
		return kafka.ErrOperationNotAttempted
	}
	q := kmsg.NewPtrAddPartitionsToTxnRequest()
	q.Transactions = []kmsg.AddPartitionsToTxnRequestTransaction{*one}
	answer := txn.Added(q, code)
	if !refused {
		return nil
	}
	return &answer.Transactions[0]
}
