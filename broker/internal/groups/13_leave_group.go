package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/task"
)

// LeaveGroup (key 13) removes members from a classic group without waiting for their session
// timeout.
//
// Versions: 3 several members, also by instance ID (KIP-345); 5 reason (KIP-800).
func (h *Handler) leaveGroup(t *task.Task, q *session.Request,
	body *kmsg.LeaveGroupRequest) kmsg.Response {
	return h.router.Send(t, q, &h.router.Kinds.Group, body.Group)
}
