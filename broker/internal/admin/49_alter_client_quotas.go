package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/task"
)

// AlterClientQuotas (key 49) sets and removes quotas; see controller.AlterClientQuotas. A
// validate-only request, or one without valid entries, is handled locally.
func (h *Handler) alterClientQuotas(t *task.Task, q *session.Request,
	body *kmsg.AlterClientQuotasRequest) kmsg.Response {
	_, response := controller.AlterClientQuotas(h.View(h.Image), q.Caller, body)
	for _, entry := range response.Entries {
		if !body.ValidateOnly && entry.ErrorCode != int16(kafka.ErrInvalidRequest) {
			return h.forward(t, q)
		}
	}
	return response
}
