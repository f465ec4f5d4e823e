package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/task"
)

// JoinGroup (key 11) adds a member to a classic group, or rejoins it during a rebalance. The
// response waits until the next generation's members are known, up to the longest rebalance
// timeout.
//
// Version 1 adds the rebalance timeout, v4 MEMBER_ID_REQUIRED (KIP-394), v5 static members
// (KIP-345), v7 the protocol type (KIP-559), and v8 the reason for joining (KIP-800). From version
// 9 the leader may skip the assignment (KIP-814).
func (h *Handler) joinGroup(t *task.Task, q *session.Request,
	body *kmsg.JoinGroupRequest) kmsg.Response {
	return h.router.SendAndRelease(t, q, &h.router.Kinds.Group, body.Group, func() {
		body.Protocols = nil
		q.ReleaseFrame()
	})
}
