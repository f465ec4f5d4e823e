package classic

import (
	"odradek/core/assert"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Heartbeat handles a Heartbeat of any version. It extends the session and returns
// REBALANCE_IN_PROGRESS if the member must rejoin. In CompletingRebalance it succeeds, because the
// member is already in the new generation.
func (g *Group) Heartbeat(s *Step, q *kmsg.HeartbeatRequest) kafka.ErrorCode {
	if code := g.validate(q.MemberID, q.InstanceID); code != kafka.None {
		return code
	}
	if kafka.Generation(q.Generation) != g.generation {
		return kafka.ErrIllegalGeneration
	}
	assert.That(g.state != Empty, "a group with a known member is not Empty")
	s.Decision.Volatile = true
	g.resetSession(s, g.byID[q.MemberID])
	if g.state == PreparingRebalance {
		return kafka.ErrRebalanceInProgress
	}
	return kafka.None
}
