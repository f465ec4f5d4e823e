package transactions

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
)

// AddOffsetsToTxn (key 25) adds a group's __consumer_offsets partition to a transaction, before the
// transaction commits offsets.
//
// Version 2 adds the PRODUCER_FENCED error.
func (h *Handler) addOffsetsToTxn(t *task.Task, q *session.Request,
	body *kmsg.AddOffsetsToTxnRequest) kmsg.Response {
	response := kmsg.NewPtrAddOffsetsToTxnResponse()
	location, ok := h.router.LocateOrCreate(t, q, &h.router.Kinds.Group, body.Group)
	if !ok {
		response.ErrorCode = int16(kafka.ErrCoordinatorNotAvailable)
		return response
	}
	item := kmsg.NewAddPartitionsToTxnRequestTransaction()
	item.TransactionalID, item.ProducerID, item.ProducerEpoch = body.TransactionalID, body.ProducerID,
		body.ProducerEpoch
	item.Topics = []kmsg.AddPartitionsToTxnRequestTransactionTopic{{Topic: kafka.ConsumerOffsetsTopic,
		Partitions: []int32{int32(location.Partition.Partition)}}}
	added := h.addPartitions(t, q.Client(), &item, true)
	response.ErrorCode = added.Topics[0].Partitions[0].ErrorCode
	if body.Version < 2 {
		response.ErrorCode = legacyErrorCode(response.ErrorCode)
	}
	return response
}
