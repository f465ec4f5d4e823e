package classic

import (
	"odradek/core/coordinator/group/internal/timer"
)

// Expired handles a timer. It ignores timers of an earlier group with the same ID.
func (g *Group) Expired(s *Step, t *timer.Timer) {
	if t.Member != "" {
		g.onSessionTimeout(s, t)
		return
	}
	switch t {
	case &g.join:
		g.onJoinTimeout(s)
	case &g.sync:
		g.onSyncTimeout(s)
	}
}

// onSessionTimeout removes the member whose session has expired, or drops a member ID that was
// issued but never used to join.
func (g *Group) onSessionTimeout(s *Step, t *timer.Timer) {
	if p, ok := g.pending.Get(t.Member); ok && t == &p.session {
		s.Decision.Volatile = true
		g.dropPending(t.Member)
		if g.state == PreparingRebalance && g.allJoined() {
			g.completeJoin(s)
		}
		return
	}
	m := g.byID[t.Member]
	if m == nil || t != &m.session {
		return
	}
	// Ignore the timeout while the member's JoinGroup or SyncGroup is pending: the member cannot
	// heartbeat then, and its session restarts with the response. A new member does expire during its
	// first JoinGroup, because its timer measures newMemberJoinTimeoutMs instead of the session
	// timeout.
	if !m.isNew && (m.join != nil || m.sync != nil) {
		return
	}
	s.Decision.Volatile = true
	s.Log.Warn("group member timed out", "group", g.id, "member", m.memberID, "address", m.clientHost)
	g.remove(s, m.memberID)
	switch {
	case g.state == Stable || g.state == CompletingRebalance:
		g.rebalance(s, "session timeout")
	case g.allJoined():
		g.completeJoin(s)
	}
}

// onSyncTimeout removes the members that have not sent SyncGroup, because their partitions may
// otherwise have no consumer.
func (g *Group) onSyncTimeout(s *Step) {
	if g.awaitingSync == 0 || g.state != CompletingRebalance && g.state != Stable {
		return
	}
	g.removeWhere(s, func(m *member) bool { return m.syncPending })
	g.prepareRebalance(s, "SyncGroup timeout")
}
