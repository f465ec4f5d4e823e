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
func (s *Handler) alterClientQuotas(t *task.Task, q *session.Request,
	body *kmsg.AlterClientQuotasRequest) kmsg.Response {
	_, response := controller.AlterClientQuotas(s.View(s.Image), q.Caller, body)
	for _, entry := range response.Entries {
		if !body.ValidateOnly && entry.ErrorCode != int16(kafka.ErrInvalidRequest) {
			return s.forward(t, q)
		}
	}
	return response
}
