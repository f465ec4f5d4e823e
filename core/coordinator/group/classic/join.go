package classic

import (
	"fmt"

	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Join handles a JoinGroup of any version. The caller has validated the group ID and the session
// timeout, and removed duplicate protocols.
//
// From version 4, a new member first receives a member ID and then rejoins with it, so that a
// client that never sees its responses does not leak members (KIP-394). The join reason (version 8,
// KIP-800) is informational and is ignored.
func (g *Group) Join(s *Step, q *kmsg.JoinGroupRequest) {
	w := waiter{s.Ticket, q.Version}
	s.Decision.Volatile = true
	switch {
	case !g.hasCapacity(s, q.MemberID):
		g.remove(s, q.MemberID)
		s.failJoin(w, "", kafka.ErrGroupMaxSizeReached)
	case q.MemberID == "":
		g.joinNew(s, q)
	default:
		g.joinKnown(s, q)
	}
}

// hasCapacity reports whether the member fits within group.max.size. In PreparingRebalance only
// rejoined members count, so after the limit is lowered the last to rejoin are rejected.
func (g *Group) hasCapacity(s *Step, memberID string) bool {
	m := g.byID[memberID]
	switch g.state {
	case PreparingRebalance:
		return m != nil && m.join != nil || g.awaitingJoin < int(s.Settings.GroupMaxSize)
	case CompletingRebalance, Stable:
		return m != nil || len(g.members) < int(s.Settings.GroupMaxSize)
	}
	return true
}

// joinNew handles a JoinGroup without a member ID.
func (g *Group) joinNew(s *Step, q *kmsg.JoinGroupRequest) {
	w := waiter{s.Ticket, q.Version}
	if !g.supports(q.ProtocolType, q.Protocols) {
		s.failJoin(w, "", kafka.ErrInconsistentGroupProtocol)
		return
	}
	if q.InstanceID != nil {
		newID := newMemberID(s, *q.InstanceID)
		if oldID := g.static[*q.InstanceID]; oldID != "" {
			g.replaceStatic(s, q, g.byID[oldID], newID)
			return
		}
		g.addAndRebalance(s, q, newID)
		return
	}
	newID := newMemberID(s, s.From.ID)
	if q.Version < 4 {
		g.addAndRebalance(s, q, newID)
		return
	}
	if g.pending.Len() >= pendingMembersMax {
		s.failJoin(w, "", kafka.ErrGroupMaxSizeReached)
		return
	}
	p := &pendingMember{timer.Timer{Group: g.id, Member: newID}}
	g.pending.Put(newID, p)
	g.liveBytes += pendingBytes + len(newID)
	g.timers.Start(&p.session, s.after(q.SessionTimeoutMillis))
	s.failJoin(w, newID, kafka.ErrMemberIDRequired)
}

// newMemberID returns name followed by a random UUID.
func newMemberID(s *Step, name string) string {
	high, low := s.Random.Uint64(), s.Random.Uint64()
	high = high&^0xf000 | 0x4000
	low = low&^(3<<62) | 2<<62
	return fmt.Sprintf("%s-%08x-%04x-%04x-%04x-%012x", name, high>>32, high>>16&0xffff, high&0xffff,
		low>>48, low&(1<<48-1))
}

// MemberIDSuffixBytes is the length that a member ID adds to the client ID or instance ID.
const MemberIDSuffixBytes = 37

// joinKnown handles a JoinGroup with a member ID.
func (g *Group) joinKnown(s *Step, q *kmsg.JoinGroupRequest) {
	w := waiter{s.Ticket, q.Version}
	if !g.supports(q.ProtocolType, q.Protocols) {
		s.failJoin(w, q.MemberID, kafka.ErrInconsistentGroupProtocol)
		return
	}
	if g.pending.Has(q.MemberID) {
		if q.InstanceID != nil {
			// Static members never get a pending member ID. Kafka also rejects this request.
			s.failJoin(w, "", kafka.ErrUnknownServerError)
			return
		}
		g.addAndRebalance(s, q, q.MemberID)
		return
	}
	if code := g.validate(q.MemberID, q.InstanceID); code != kafka.None {
		s.failJoin(w, q.MemberID, code)
		return
	}
	g.rejoin(s, q, g.byID[q.MemberID])
}

// rejoin handles a JoinGroup from an existing member. If its metadata is unchanged and the join
// phase is over, the member presumably lost the previous response, and gets the current generation
// again. The exception is the leader of a Stable group, whose JoinGroup always triggers a
// rebalance: the leader may be rejoining because the topic metadata changed.
func (g *Group) rejoin(s *Step, q *kmsg.JoinGroupRequest, m *member) {
	protocols := g.protocolsOf(q)
	leader := g.leaderID == m.memberID
	unchanged := m.matches(protocols)
	if g.state == CompletingRebalance && unchanged || g.state == Stable && unchanged && !leader {
		s.respondJoin(waiter{s.Ticket, q.Version}, g.joinResponse(m.memberID, leader))
		return
	}
	if unchanged {
		protocols = m.protocols // keep sharing memory with the stored record
	}
	g.update(s, q, m, protocols)
	g.rebalance(s, "member rejoined")
}

// update stores a member's protocols and timeouts, and its pending JoinGroup.
func (g *Group) update(s *Step, q *kmsg.JoinGroupRequest, m *member,
	protocols []record.ClassicProtocol) {
	g.setProtocols(m, protocols)
	m.rebalanceTimeoutMs, m.sessionTimeoutMs = timeoutsOf(q)
	if m.join != nil {
		// The member retried, probably on another connection. Fail the first request, so that a client
		// still waiting for it retries. (Kafka never responds to it.)
		s.failJoin(*m.join, m.memberID, kafka.ErrRebalanceInProgress)
	}
	g.setJoin(m, &waiter{s.Ticket, q.Version})
}

// timeoutsOf returns a JoinGroup's timeouts in milliseconds. Version 0 has no rebalance timeout, so
// the session timeout is used for both.
func timeoutsOf(q *kmsg.JoinGroupRequest) (rebalance, session int32) {
	if q.Version == 0 {
		return q.SessionTimeoutMillis, q.SessionTimeoutMillis
	}
	return q.RebalanceTimeoutMillis, q.SessionTimeoutMillis
}

// addAndRebalance adds a member with a pending JoinGroup and triggers a rebalance.
func (g *Group) addAndRebalance(s *Step, q *kmsg.JoinGroupRequest, memberID string) {
	rebalance, session := timeoutsOf(q)
	m := &member{
		memberID: memberID, groupInstanceID: q.InstanceID,
		clientID: s.From.ID, clientHost: s.From.Host,
		rebalanceTimeoutMs: rebalance, sessionTimeoutMs: session,
		protocols: g.protocolsOf(q), isNew: true, join: &waiter{s.Ticket, q.Version},
		session: timer.Timer{Group: g.id, Member: memberID},
	}
	if g.state == PreparingRebalance && g.previous == Empty {
		g.delay.extended = true
	}
	if len(g.members) == 0 {
		g.protocolType = q.ProtocolType
	}
	g.add(m)
	g.timers.Start(&m.session, s.after(newMemberJoinTimeoutMs))
	g.rebalance(s, "member joined")
}

// joinResponse builds a response for the current generation. If withMembers is set, the response
// lists all members and their metadata, which the leader needs to compute the assignment.
func (g *Group) joinResponse(memberID string, withMembers bool) kmsg.JoinGroupResponse {
	response := kmsg.NewJoinGroupResponse()
	response.Generation = int32(g.generation)
	response.ProtocolType, response.Protocol = g.copyProtocolType(), g.protocol
	response.LeaderID, response.MemberID = g.leaderID, memberID
	response.Members = []kmsg.JoinGroupResponseMember{}
	if !withMembers {
		return response
	}
	for _, m := range g.members {
		member := kmsg.NewJoinGroupResponseMember()
		member.MemberID, member.InstanceID = m.memberID, m.groupInstanceID
		member.ProtocolMetadata = m.metadata(*g.protocol)
		response.Members = append(response.Members, member)
	}
	return response
}
