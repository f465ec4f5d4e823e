package classic

import (
	"odradek/core/assert"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Sync handles a SyncGroup of any version. Each member requests its assignment, and the leader's
// request carries all assignments.
func (g *Group) Sync(s *Step, q *kmsg.SyncGroupRequest) {
	w := waiter{s.Ticket, q.Version}
	if code := g.validateSync(q); code != kafka.None {
		s.failSync(w, code)
		return
	}
	m := g.byID[q.MemberID]
	switch g.state {
	case PreparingRebalance:
		s.failSync(w, kafka.ErrRebalanceInProgress)
	case CompletingRebalance:
		s.Decision.Volatile = true
		if m.sync != nil {
			// The member retried, probably on another connection. Fail its earlier SyncGroup.
			s.failSync(*m.sync, kafka.ErrRebalanceInProgress)
		}
		m.sync = &w
		g.markSynced(m)
		if g.leaderID == m.memberID {
			g.assign(s, q)
		}
	case Stable:
		s.Decision.Volatile = true
		g.markSynced(m)
		s.respondSync(w, g.syncResponse(m))
	default:
		assert.Unreachable("a group with a known member is not Empty")
	}
}

// validateSync checks the member, the generation and, from version 5, the protocol (KIP-559).
func (g *Group) validateSync(q *kmsg.SyncGroupRequest) kafka.ErrorCode {
	if code := g.validate(q.MemberID, q.InstanceID); code != kafka.None {
		return code
	}
	if kafka.Generation(q.Generation) != g.generation {
		return kafka.ErrIllegalGeneration
	}
	if q.ProtocolType != nil && *q.ProtocolType != g.protocolType {
		return kafka.ErrInconsistentGroupProtocol
	}
	if q.Protocol != nil && (g.protocol == nil || *q.Protocol != *g.protocol) {
		return kafka.ErrInconsistentGroupProtocol
	}
	return kafka.None
}

// markSynced records that a member has sent its SyncGroup.
func (g *Group) markSynced(m *member) {
	g.setSyncPending(m, false)
	if g.awaitingSync == 0 {
		g.timers.Stop(&g.sync)
	}
}

// assign stores the leader's assignment, writes the generation and completes the pending
// SyncGroups. Omitted members get an empty assignment, unknown members are ignored, and the last of
// duplicate entries wins. An assignment that is too large to write is rejected.
func (g *Group) assign(s *Step, q *kmsg.SyncGroupRequest) {
	assignments := make(map[string][]byte, len(q.GroupAssignment))
	for i := range q.GroupAssignment {
		a := &q.GroupAssignment[i]
		assignments[a.MemberID] = a.MemberAssignment
	}
	for _, m := range g.members {
		// Copy the bytes, which alias the connection's buffer. Avoid nil, which kmsg encodes as null.
		g.setAssignment(m, append([]byte{}, assignments[m.memberID]...))
	}
	metadata := g.record()
	if !s.fits(metadata) {
		g.rejectAssignment(s)
		return
	}
	s.Decision.Write(metadata)
	for _, m := range g.members {
		if m.sync == nil {
			continue
		}
		s.respondSync(*m.sync, g.syncResponse(m))
		m.sync = nil
		// Restart the session timer, which may have fired and been ignored while the SyncGroup was
		// pending.
		g.resetSession(s, m)
	}
	g.transition(Stable, s.Wall)
}

// rejectAssignment fails the pending SyncGroups and starts another rebalance, whose assignment may
// be smaller. Kafka does the same when its append fails.
func (g *Group) rejectAssignment(s *Step) {
	for _, m := range g.members {
		if m.sync != nil {
			s.failSync(*m.sync, kafka.ErrUnknownServerError)
			m.sync = nil
			g.resetSession(s, m)
		}
	}
	g.prepareRebalance(s, "assignment could not be stored")
}
