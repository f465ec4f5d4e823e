package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/task"
)

// LeaveGroup (key 13) removes members from a classic group without waiting for their session
// timeout.
//
// Version 3 can remove several members, also by instance ID (KIP-345). Version 5 adds the reason
// for leaving (KIP-800).
func (h *Handler) leaveGroup(t *task.Task, q *session.Request,
	body *kmsg.LeaveGroupRequest) kmsg.Response {
	return h.router.Send(t, q, &h.router.Kinds.Group, body.Group)
}
