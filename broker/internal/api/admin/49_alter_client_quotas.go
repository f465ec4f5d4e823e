package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/task"
)

// AlterClientQuotas (key 49) sets and removes quotas; see controller.AlterClientQuotas. A
// validate-only request, or one without valid entries, is handled locally.
func (h *Handler) alterClientQuotas(t *task.Task, q *session.Request,
	body *kmsg.AlterClientQuotasRequest) kmsg.Response {
	view := controller.ViewOf(h.Context)
	var response *kmsg.AlterClientQuotasResponse
	h.Compute(t, shard.Elements(body, shard.WorkerRecordsMin), func() {
		_, response = controller.AlterClientQuotas(view, q.Caller, body)
	})
	for _, entry := range response.Entries {
		if !body.ValidateOnly && entry.ErrorCode != int16(kafka.ErrInvalidRequest) {
			return h.forward(t, q)
		}
	}
	return response
}
