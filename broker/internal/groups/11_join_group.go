package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/task"
)

// JoinGroup (key 11) makes a client a member of a classic group, or has a member take part
// in a rebalance. It is answered when the members of the next generation are known, so it
// may wait for as long as the slowest member's rebalance time-out.
//
// Versions: 1 rebalance time-out; 4 the member's id is given before it joins (KIP-394); 5
// static members (KIP-345); 7 protocol type (KIP-559); 8 reason (KIP-800); 9 the leader may
// leave the assignment as it is (KIP-814).
func (s *Handler) joinGroup(t *task.Task, q *session.Request,
	body *kmsg.JoinGroupRequest) kmsg.Response {
	return s.router.Send(t, q, &s.router.Kinds.Group, body.Group)
}
