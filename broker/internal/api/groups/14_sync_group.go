package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/task"
)

// SyncGroup (key 14) submits the group leader's assignment and returns each member's share. The
// response waits for the leader's request.
//
// Version 3 adds static members (KIP-345). Version 5 adds the protocol type and name (KIP-559).
func (h *Handler) syncGroup(t *task.Task, q *session.Request,
	body *kmsg.SyncGroupRequest) kmsg.Response {
	return h.router.SendAndRelease(t, q, &h.router.Kinds.Group, body.Group, func() {
		body.GroupAssignment = nil
		q.ReleaseFrame()
	})
}
