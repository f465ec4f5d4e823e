package classic

import (
	"odradek/core/assert"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// replaceStatic handles a restarted static member, which joins with a known instance ID and no
// member ID. The new member replaces the old one, whose requests then fail with FENCED_INSTANCE_ID.
// There is no rebalance if the group is Stable and its protocol is unchanged. Source: KIP-345.
func (g *Group) replaceStatic(s *Step, q *kmsg.JoinGroupRequest, old *member, newID string) {
	assert.That(g.state != Empty, "an empty group has no static member")
	oldLeader := g.leaderID
	m := g.replaceMember(s, old, newID)
	g.update(s, q, m, g.protocolsOf(q))
	g.resetSession(s, m)
	if g.state == Stable && g.selectProtocol() == *g.protocol {
		if replaced := g.record(); s.fits(replaced) {
			g.writeReplaced(s, replaced, m, oldLeader)
			return
		}
		// With the new member's metadata, the group's record is too large to write. Fall through to a
		// rebalance. If the record is still too large after that, Group.assign rejects the leader's
		// assignment.
	}
	// Rebalance in CompletingRebalance too, because the leader may be computing an assignment for the
	// old member ID.
	g.rebalance(s, "static member replaced")
}

// replaceMember replaces old with a copy under newID, and fails old's pending requests with
// FENCED_INSTANCE_ID.
func (g *Group) replaceMember(s *Step, old *member, newID string) *member {
	if old.join != nil {
		s.failJoin(*old.join, old.memberID, kafka.ErrFencedInstanceID)
		g.setJoin(old, nil)
	}
	if old.sync != nil {
		s.failSync(*old.sync, kafka.ErrFencedInstanceID)
	}
	g.timers.Stop(&old.session)
	m := &member{
		memberID: newID, groupInstanceID: old.groupInstanceID,
		clientID: old.clientID, clientHost: old.clientHost,
		rebalanceTimeoutMs: old.rebalanceTimeoutMs, sessionTimeoutMs: old.sessionTimeoutMs,
		protocols: old.protocols, assignment: old.assignment,
		session: timer.Timer{Group: g.id, Member: newID},
	}
	g.unindex(old)
	for i := range g.members {
		if g.members[i] == old {
			g.members[i] = m
		}
	}
	g.index(m)
	if g.leaderID == old.memberID {
		g.leaderID = newID
	}
	return m
}

// writeReplaced writes replaced, the group's record with the new member ID, and responds to the
// member, which keeps its assignment. If the member is the group leader, it must be kept from
// computing a new assignment. From JoinGroup version 9 the response sets SkipAssignment (KIP-814).
// In older versions the response names the old member ID as the leader, so the member acts as a
// follower.
func (g *Group) writeReplaced(s *Step, replaced record.Record, m *member, oldLeader string) {
	s.Decision.Write(replaced)
	g.updateSubscribedTopics(s)
	w := *m.join
	g.setJoin(m, nil)
	if w.version < 9 {
		response := g.joinResponse(m.memberID, false)
		response.LeaderID = oldLeader
		s.respondJoin(w, response)
		return
	}
	isLeader := g.leaderID == m.memberID
	response := g.joinResponse(m.memberID, isLeader)
	response.SkipAssignment = isLeader
	s.respondJoin(w, response)
}

// record returns the record of the current generation, including the assignments.
func (g *Group) record() record.Record {
	value := &record.GroupMetadataValue{
		ProtocolType: g.protocolType, Generation: g.generation, Protocol: g.protocol,
		CurrentStateTimestamp: g.currentStateTimestamp,
	}
	if g.leaderID != "" {
		leader := g.leaderID
		value.Leader = &leader
	}
	for _, m := range g.members {
		value.Members = append(value.Members, m.record(*g.protocol))
	}
	return &record.GroupMetadata{Group: g.id, Value: value}
}

// WriteEmpty writes the record of a new, empty group. Kafka does so for every group that a
// JoinGroup creates, even if the join fails.
func (g *Group) WriteEmpty(s *Step) {
	s.Decision.Write(&record.GroupMetadata{Group: g.id,
		Value: &record.GroupMetadataValue{CurrentStateTimestamp: g.currentStateTimestamp}})
}
