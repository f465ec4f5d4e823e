package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/task"
)

// OffsetDelete (key 47) removes a group's committed offsets of topics that none of its
// members subscribes to (KIP-496). Topics that are not there are refused one by one.
func (s *Handler) offsetDelete(t *task.Task, q *session.Request,
	body *kmsg.OffsetDeleteRequest) kmsg.Response {
	return s.router.Send(t, q, &s.router.Kinds.Group, body.Group)
}
