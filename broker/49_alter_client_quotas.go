package broker

import (
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// AlterClientQuotas (key 49) sets and removes quotas: see controller.AlterClientQuotas. A request
// that only validates, or of which no entry is valid, is answered without the controller.
func (s *Shard) alterClientQuotas(t *task.Task, q *request,
	body *kmsg.AlterClientQuotasRequest) kmsg.Response {
	_, response := controller.AlterClientQuotas(s.view(s.image), q.caller, body)
	for _, entry := range response.Entries {
		if !body.ValidateOnly && entry.ErrorCode != int16(kafka.ErrInvalidRequest) {
			return s.forward(t, q)
		}
	}
	return response
}
