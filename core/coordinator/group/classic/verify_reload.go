package classic

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/offset"
	"odradek/core/kafka"
)

// VerifyReload asserts that a group that has just been loaded from the log responds like g. It
// leaves g unchanged, and is for tests and the simulator. The legal differences are:
//   - A rebalance in progress and pending member IDs are lost.
//   - A member supports only the selected protocol until it rejoins.
//   - A group above group.max.size rebalances.
func (g *Group) VerifyReload(s *Step, loaded *Group) {
	for _, m := range loaded.members {
		assert.That(m.session.Due() == s.after(m.sessionTimeoutMs), "a reload starts a full session")
	}
	switch {
	case g.state == PreparingRebalance:
		assert.That(loaded.generation <= g.generation, "the log has no future generation")
	case g.state == CompletingRebalance:
		assert.That(loaded.generation < g.generation, "a generation is written with its assignment")
	case len(g.members) > int(s.Settings.GroupMaxSize):
		coordinator.AssertSame("the generation", g.generation, loaded.generation)
		assert.That(loaded.state == PreparingRebalance, "an oversized group rebalances after a reload")
	default:
		g.verifySettled(s, loaded)
	}
}

// verifySettled compares a Stable or Empty group.
func (g *Group) verifySettled(s *Step, loaded *Group) {
	coordinator.AssertSameResponse("DescribeGroups", g.probeDescribe(), loaded.probeDescribe())
	coordinator.AssertSameResponse("the leader's JoinGroup", new(g.joinResponse(g.leaderID, true)),
		new(loaded.joinResponse(g.leaderID, true)))
	coordinator.AssertSame("the retention of offsets", g.retention(), loaded.retention())
	for _, m := range g.members {
		other := loaded.byID[m.memberID]
		coordinator.AssertSame("a session timeout", m.sessionTimeoutMs, other.sessionTimeoutMs)
		if m.rebalanceTimeoutMs != -1 { // in a record, -1 stands for the session timeout
			coordinator.AssertSame("a rebalance timeout", m.rebalanceTimeoutMs, other.rebalanceTimeoutMs)
		}
		s.Decision = &coordinator.Decision{}
		code := loaded.Heartbeat(s, &kmsg.HeartbeatRequest{MemberID: m.memberID,
			InstanceID: m.groupInstanceID, Generation: int32(g.generation)})
		assert.That(code == kafka.None, "a stable member's heartbeat succeeds after a reload")
		code = loaded.MayCommit(s, offset.Committer{MemberID: m.memberID,
			GroupInstanceID: m.groupInstanceID, GenerationOrEpoch: int32(g.generation)})
		assert.That(code == kafka.None, "a stable member can commit after a reload")
	}
}

func (g *Group) probeDescribe() kmsg.Response {
	groups := []kmsg.DescribeGroupsResponseGroup{{Group: g.id}}
	g.Describe(&groups[0])
	return &kmsg.DescribeGroupsResponse{Groups: groups}
}

// retention returns what decides whether an offset can expire or be deleted.
func (g *Group) retention() []any {
	from, expires := g.Expiry()
	return []any{from, expires, g.subscribedKnown, g.subscribed}
}
