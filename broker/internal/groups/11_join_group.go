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
// Versions: 1 rebalance timeout; 4 member ID required (KIP-394); 5 static members (KIP-345); 7
// protocol type (KIP-559); 8 reason (KIP-800); 9 the leader may skip the assignment (KIP-814).
func (h *Handler) joinGroup(t *task.Task, q *session.Request,
	body *kmsg.JoinGroupRequest) kmsg.Response {
	return h.router.Send(t, q, &h.router.Kinds.Group, body.Group)
}
