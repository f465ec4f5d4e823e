package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/task"
)

// OffsetDelete (key 47) deletes a group's offsets for topics that no member subscribes to
// (KIP-496). Unknown topics fail individually.
func (h *Handler) offsetDelete(t *task.Task, q *session.Request,
	body *kmsg.OffsetDeleteRequest) kmsg.Response {
	return h.router.Send(t, q, &h.router.Kinds.Group, body.Group)
}
