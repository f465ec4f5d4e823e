package consumer

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/kafka"
)

// Sync handles a classic member's SyncGroup and responds with its current assignment. Assignments
// in the request are ignored, because the coordinator computes them.
//
// Errors: UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID, ILLEGAL_GENERATION, INCONSISTENT_GROUP_PROTOCOL,
// REBALANCE_IN_PROGRESS.
func (g *Group) Sync(c *Call, t coordinator.Ticket, q *kmsg.SyncGroupRequest) coordinator.Decision {
	response := q.ResponseKind().(*kmsg.SyncGroupResponse)
	response.MemberAssignment = []byte{}
	m, code := g.classicMember(q.MemberID, q.InstanceID, q.Generation)
	if code == kafka.None {
		code = m.checkProtocol(q)
	}
	// The member must rejoin if there is a newer target assignment, unless it has partitions to
	// revoke. Such a member has just joined, and needs this response to learn which partitions to
	// revoke.
	if code == kafka.None && g.assignmentEpoch > m.epoch && m.state != UnrevokedPartitions {
		g.waitForJoin(c, m)
		code = kafka.ErrRebalanceInProgress
	}
	if code == kafka.None {
		g.timers.stop(timerSync, m.id)
		g.startSession(c, m)
		response.ProtocolType, response.Protocol = q.ProtocolType, q.Protocol
		response.MemberAssignment = assignmentBytes(m.assigned.set(), m.protocol().Metadata, c.Topics)
	}
	response.ErrorCode = int16(code)
	var d coordinator.Decision
	d.Respond(t, response)
	return d
}

// checkProtocol checks that a SyncGroup names the protocol from the JoinGroup response.
func (m *member) checkProtocol(q *kmsg.SyncGroupRequest) kafka.ErrorCode {
	if q.ProtocolType != nil && *q.ProtocolType != ClassicProtocolType ||
		q.Protocol != nil && *q.Protocol != m.protocol().Name {
		return kafka.ErrInconsistentGroupProtocol
	}
	return kafka.None
}

// ClassicHeartbeat handles a classic member's Heartbeat. The member must rejoin if there is a new
// target assignment, if it has partitions to revoke, or if the partitions that it is waiting for
// have been released.
//
// Errors: UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID, ILLEGAL_GENERATION, REBALANCE_IN_PROGRESS.
func (g *Group) ClassicHeartbeat(c *Call, t coordinator.Ticket,
	q *kmsg.HeartbeatRequest) coordinator.Decision {
	m, code := g.classicMember(q.MemberID, q.InstanceID, q.Generation)
	if code == kafka.None {
		g.startSession(c, m)
		if m.epoch < g.assignmentEpoch || m.state == UnrevokedPartitions || g.needsJoin(c) ||
			m.state == UnreleasedPartitions && !g.hasUnreleased(m) {
			g.waitForJoin(c, m)
			code = kafka.ErrRebalanceInProgress
		}
	}
	response := q.ResponseKind().(*kmsg.HeartbeatResponse)
	response.ErrorCode = int16(code)
	var d coordinator.Decision
	d.Respond(t, response)
	return d
}

// needsJoin reports whether a target assignment is due that only a JoinGroup can trigger, because
// the group has only classic members but could not be downgraded.
func (g *Group) needsJoin(c *Call) bool {
	s := step{Call: c, g: g}
	return g.counts.classic == g.members.Len() && g.assignmentEpoch < g.epoch && s.intervalPassed()
}

// classicMember looks up and validates the classic member that sent a request.
func (g *Group) classicMember(id string, instance *string, generation int32) (*member,
	kafka.ErrorCode) {
	m, f := g.find(id)
	if instance != nil {
		m = g.staticMember(*instance)
		f = m.checkInstance(id, *instance)
	}
	switch {
	case f != nil:
		return nil, f.code
	case !m.classic():
		return nil, kafka.ErrUnknownMemberID
	case m.epoch != kafka.MemberEpoch(generation):
		return nil, kafka.ErrIllegalGeneration
	}
	return m, kafka.None
}

// hasUnreleased reports whether another member still owns a partition of m's target assignment.
func (g *Group) hasUnreleased(m *member) bool {
	for _, t := range g.target(m.id) {
		for _, p := range t.Partitions {
			if !m.assigned.has(t.Topic, p) && !g.counts.free(t.Topic, p) {
				return true
			}
		}
	}
	return false
}

// waitForJoin starts a classic member's rejoin timeout, unless it is already running.
func (g *Group) waitForJoin(c *Call, m *member) {
	g.timers.startIfAbsent(timerJoin, m.id, c.Moment.Now.Plus(m.rebalanceTimeout()))
}
