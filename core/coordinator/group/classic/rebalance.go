package classic

import (
	"odradek/core/assert"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// initialDelay postpones the first rebalance of an empty group. An application's members usually
// start together, and each late one would cost another rebalance.
type initialDelay struct {
	// running is true while the join timer measures the delay.
	running bool
	// extended is true if a member has joined since the timer started.
	extended bool
	// delayMs is the duration for which the join timer was last set. remainingMs is the most that
	// further extensions of the delay can add, so that the total stays within the rebalance timeout.
	delayMs, remainingMs int32
}

// rebalance starts a rebalance or, during one, completes the join phase if all members have joined.
func (g *Group) rebalance(s *Step, cause string) {
	if g.state == PreparingRebalance {
		g.maybeCompleteJoin(s)
		return
	}
	g.prepareRebalance(s, cause)
}

// prepareRebalance starts the join phase. Pending SyncGroups fail at once, and the other members
// learn of the rebalance from their next heartbeat.
func (g *Group) prepareRebalance(s *Step, cause string) {
	s.Log.Info("group rebalance started", "group", g.id, "generation", g.generation,
		"cause", cause, "client_id", s.From.ID)
	s.Decision.Volatile = true
	if g.state == CompletingRebalance {
		for _, m := range g.members {
			g.setAssignment(m, nil)
			if m.sync != nil {
				s.failSync(*m.sync, kafka.ErrRebalanceInProgress)
				m.sync = nil
				g.resetSession(s, m)
			}
		}
	}
	g.clearPendingSync()
	if g.state == Empty {
		delay := s.Settings.GroupInitialRebalanceDelayMs
		g.delay = initialDelay{running: true, delayMs: delay,
			remainingMs: max(g.rebalanceTimeoutMs()-delay, 0)}
		g.timers.Start(&g.join, s.after(delay))
		g.transition(PreparingRebalance, s.Wall)
		return
	}
	g.transition(PreparingRebalance, s.Wall)
	if g.allJoined() {
		g.completeJoin(s)
		return
	}
	g.timers.Start(&g.join, s.after(g.rebalanceTimeoutMs()))
}

// clearPendingSync stops waiting for SyncGroup requests.
func (g *Group) clearPendingSync() {
	g.timers.Stop(&g.sync)
	if g.awaitingSync == 0 {
		return
	}
	for _, m := range g.members {
		g.setSyncPending(m, false)
	}
}

// maybeCompleteJoin completes the join phase if all members have joined. A group that was empty
// always waits out its initial delay.
func (g *Group) maybeCompleteJoin(s *Step) {
	if g.state == PreparingRebalance && g.previous != Empty && g.allJoined() {
		g.completeJoin(s)
	}
}

// onJoinTimeout extends the initial delay if a member joined during it, and otherwise completes the
// join phase.
func (g *Group) onJoinTimeout(s *Step) {
	if g.delay.running && g.delay.extended && g.delay.remainingMs > 0 {
		d := &g.delay
		delay := min(s.Settings.GroupInitialRebalanceDelayMs, d.remainingMs)
		*d = initialDelay{running: true, delayMs: delay, remainingMs: max(d.remainingMs-d.delayMs, 0)}
		g.timers.Start(&g.join, s.after(delay))
		return
	}
	g.completeJoin(s)
}

// rejoinWaitMsMin is the minimum wait when all members are static and none has rejoined.
const rejoinWaitMsMin = 1000

// completeJoin ends the join phase and starts the next generation. It removes members that have not
// rejoined, except static ones, which may be restarting. With no members left, the group becomes
// Empty.
func (g *Group) completeJoin(s *Step) {
	assert.That(g.state == PreparingRebalance, "the join phase ends in PreparingRebalance")
	s.Decision.Volatile = true
	g.timers.Stop(&g.join)
	g.delay = initialDelay{}
	g.removeWhere(s, func(m *member) bool { return m.join == nil && !m.isStatic() })
	if len(g.members) > 0 && !g.electJoinedLeader() {
		// Only static members remain, and none has rejoined. Wait another rebalance timeout, but at least
		// rejoinWaitMsMin: a timeout of 0 would fire again immediately, in a loop.
		g.timers.Start(&g.join, s.after(max(g.rebalanceTimeoutMs(), rejoinWaitMsMin)))
		return
	}
	g.generation++
	s.Log.Info("group rebalanced", "group", g.id, "generation", g.generation,
		"members", len(g.members))
	if len(g.members) == 0 {
		g.protocol = nil
		g.updateSubscribedTopics(s)
		g.transition(Empty, s.Wall)
		s.Decision.Write(g.record())
		return
	}
	protocol := g.selectProtocol()
	g.protocol = &protocol
	g.updateSubscribedTopics(s)
	g.transition(CompletingRebalance, s.Wall)
	for _, m := range g.members {
		g.sendJoinResponse(s, m)
	}
	g.timers.Start(&g.sync, s.after(g.rebalanceTimeoutMs()))
	s.Trace.Event("group-generation", g.id, int64(g.generation), int64(len(g.members)))
}

// sendJoinResponse completes a member's pending JoinGroup, if any, and starts waiting for its
// SyncGroup.
func (g *Group) sendJoinResponse(s *Step, m *member) {
	if m.join != nil {
		s.respondJoin(*m.join, g.joinResponse(m.memberID, m.memberID == g.leaderID))
		g.setJoin(m, nil)
	}
	g.resetSession(s, m)
	m.isNew = false
	g.setSyncPending(m, true)
}

// electJoinedLeader makes sure that the leader is a member that has rejoined. It returns false if
// there is none.
func (g *Group) electJoinedLeader() bool {
	if g.byID[g.leaderID].join != nil {
		return true
	}
	for _, m := range g.members {
		if m.join != nil {
			g.leaderID = m.memberID
			return true
		}
	}
	return false
}

// syncResponse builds a response with the member's assignment.
func (g *Group) syncResponse(m *member) kmsg.SyncGroupResponse {
	response := kmsg.NewSyncGroupResponse()
	response.ProtocolType, response.Protocol = g.copyProtocolType(), g.protocol
	response.MemberAssignment = m.assignment
	return response
}
