package classic

import (
	"odradek/core/assert"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// Member describes a member during migration to or from a consumer group (KIP-848).
type Member struct {
	MemberID             string
	GroupInstanceID      *string
	ClientID, ClientHost string
	RebalanceTimeoutMs   int32
	SessionTimeoutMs     int32
	// Protocols lists the supported protocols in order of preference.
	Protocols []record.ClassicProtocol
	// Assignment is empty until the member has received one from the leader.
	Assignment []byte
}

// Members returns the members in join order, for an upgrade.
func (g *Group) Members() []Member {
	members := make([]Member, 0, len(g.members))
	for _, m := range g.members {
		members = append(members, Member{
			MemberID: m.memberID, GroupInstanceID: m.groupInstanceID,
			ClientID: m.clientID, ClientHost: m.clientHost,
			RebalanceTimeoutMs: m.rebalanceTimeoutMs, SessionTimeoutMs: m.sessionTimeoutMs,
			Protocols: m.protocols, Assignment: m.assignment,
		})
	}
	return members
}

// HandedOver retires the group after it has been upgraded to a consumer group. Pending requests
// fail with REBALANCE_IN_PROGRESS, so that their senders rejoin, now in the consumer group.
func (g *Group) HandedOver(s *Step) {
	s.Decision.Volatile = true
	for _, m := range g.members {
		if m.join != nil {
			s.failJoin(*m.join, m.memberID, kafka.ErrRebalanceInProgress)
			g.setJoin(m, nil)
		}
		if m.sync != nil {
			s.failSync(*m.sync, kafka.ErrRebalanceInProgress)
			m.sync = nil
		}
	}
	g.stopTimers()
}

// TakeOver creates the classic group that replaces a downgraded consumer group, and writes its
// record. The group is Stable at the given generation, and members keep their assignments. If
// rebalance is set, they must rejoin. The members must have a protocol in common.
//
// A rebalance in progress is not persisted, so after a reload some partitions could stay
// unassigned. If rebalance is set, the record therefore omits the state timestamp, which makes
// Begin restart the rebalance. Kafka does not treat a missing timestamp this way. Source: Kafka,
// ClassicGroup.fromConsumerGroup.
func TakeOver(id string, timers *timer.Queue, s *Step, generation kafka.Generation,
	members []Member, rebalance bool) *Group {
	assert.That(len(members) > 0, "a converted group has members")
	s.Decision.Volatile = true
	g := New(id, timers, s.Wall)
	g.generation, g.protocolType = generation, ProtocolType
	for _, from := range members {
		m := &member{
			memberID: from.MemberID, groupInstanceID: from.GroupInstanceID,
			clientID: from.ClientID, clientHost: from.ClientHost,
			rebalanceTimeoutMs: from.RebalanceTimeoutMs, sessionTimeoutMs: from.SessionTimeoutMs,
			protocols: distinct(from.Protocols), assignment: from.Assignment,
			session: timer.Timer{Group: id, Member: from.MemberID},
		}
		g.add(m)
		g.resetSession(s, m)
	}
	protocol := g.selectProtocol()
	g.protocol = &protocol
	g.updateSubscribedTopics(s)
	g.state = Stable
	if rebalance {
		g.currentStateTimestamp = kafka.NoTimestamp
	}
	s.Decision.Write(g.record())
	if rebalance {
		g.prepareRebalance(s, "downgrade to the classic protocol")
	}
	return g
}

// Generation returns the current generation ID.
func (g *Group) Generation() kafka.Generation { return g.generation }

// Size returns the number of members, excluding pending member IDs.
func (g *Group) Size() int { return len(g.members) }
