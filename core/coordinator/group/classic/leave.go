package classic

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Leave handles a LeaveGroup and returns one error code per member. An administrator can remove a
// static member by its instance ID alone.
func (g *Group) Leave(s *Step, members []kmsg.LeaveGroupRequestMember) []kafka.ErrorCode {
	codes := make([]kafka.ErrorCode, len(members))
	left := false
	for i := range members {
		s.Pace.Work(1)
		codes[i] = g.leave(s, &members[i])
		left = left || codes[i] == kafka.None
	}
	if !left {
		return codes
	}
	s.Decision.Volatile = true
	switch g.state {
	case Stable, CompletingRebalance:
		g.rebalance(s, "member left")
	case PreparingRebalance:
		g.maybeCompleteJoin(s)
	}
	return codes
}

func (g *Group) leave(s *Step, q *kmsg.LeaveGroupRequestMember) kafka.ErrorCode {
	if q.MemberID == "" {
		if q.InstanceID == nil || g.static[*q.InstanceID] == "" {
			return kafka.ErrUnknownMemberID
		}
		g.remove(s, g.static[*q.InstanceID])
		return kafka.None
	}
	if !g.pending.Has(q.MemberID) {
		if code := g.validate(q.MemberID, q.InstanceID); code != kafka.None {
			return code
		}
	}
	g.remove(s, q.MemberID)
	return kafka.None
}
