package transactions

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
)

// EndTxn (key 26) commits or aborts a transaction. It responds once the decision is durable; the
// markers are written afterwards.
//
// Version 2 adds the PRODUCER_FENCED error. Version 5 returns the producer's next epoch (KIP-890).
func (h *Handler) endTxn(t *task.Task, q *session.Request, body *kmsg.EndTxnRequest) kmsg.Response {
	if body.TransactionalID == "" {
		response := kmsg.NewPtrEndTxnResponse()
		response.ErrorCode = int16(kafka.ErrInvalidRequest)
		return response
	}
	response := h.sendToCoordinator(t, q.Client(), body.TransactionalID, body,
		completionTimeout).(*kmsg.EndTxnResponse)
	if body.Version < 2 {
		response.ErrorCode = legacyErrorCode(response.ErrorCode)
	}
	return response
}
