package streams

import (
	"time"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// removalRetry is the delay before retrying the removal of a timed-out member after a failed write.
const removalRetry = time.Second

// timers holds a group's deadlines. A timer can be obsolete, so Expire checks it against the
// persistent state.
type timers struct {
	queue        *timer.Queue
	initialDelay *timer.Timer
	members      map[string]*memberTimers
}

type memberTimers struct{ session, revocation timer.Timer }

func newTimers() timers {
	return timers{timer.NewQueue(), &timer.Timer{}, map[string]*memberTimers{}}
}

func (t *timers) startInitialDelay(c *Call) {
	if delay := c.Settings.InitialRebalanceDelay; delay > 0 && !t.initialDelay.Set() {
		t.queue.Start(t.initialDelay, c.Now.Plus(delay))
	}
}

// renew restarts a member's session. If the member has just advanced to a state with tasks to
// revoke, it also starts the rebalance timeout.
func (t *timers) renew(c *Call, m *member, advanced bool) {
	own := t.members[m.id]
	if own == nil {
		own = &memberTimers{timer.Timer{Member: m.id}, timer.Timer{Member: m.id}}
		t.members[m.id] = own
	}
	t.queue.Start(&own.session, c.Now.Plus(c.Settings.SessionTimeout))
	if advanced && m.state == unrevoked {
		timeout := time.Duration(max(m.metadata.RebalanceTimeoutMs, 0)) * time.Millisecond
		t.queue.Start(&own.revocation, c.Now.Plus(timeout))
	}
}

func (t *timers) remove(id string) {
	if own := t.members[id]; own != nil {
		t.queue.Stop(&own.session)
		t.queue.Stop(&own.revocation)
		delete(t.members, id)
	}
}

// Resume starts the timers of a group that has been loaded.
func (g *Group) Resume(c *Call) {
	for _, m := range g.members.Entries() {
		g.timers.renew(c, m, true)
		if m.metadata.UserEndpoint != nil {
			// Members compare endpoint epochs to detect an outdated routing table. The epoch is not
			// persisted, so derive it from the clock: if it restarted at 0, it could match the epoch of an
			// outdated table.
			g.endpointEpoch = int32(c.Wall & (1<<30 - 1))
		}
	}
}

// NextDeadline returns when Expire must be called next, or kafka.Never.
func (g *Group) NextDeadline() kafka.Instant { return g.timers.queue.Next() }

// Expire returns the records that remove timed-out members, as many as fit in a batch. If no member
// timed out and the initial delay has ended, it returns the records of the deferred assignment.
func (g *Group) Expire(c *Call) []record.Record {
	var d coordinator.Decision
	// use half of the batch, because other groups share it
	capacity := coordinator.NewCapacity(&d, c.BatchBytesMax/2)
	removed, delayEnded := map[string]bool{}, false
	for g.NextDeadline() <= c.Due() && !capacity.Full() {
		t := g.timers.queue.Take(c.Due())
		m, found := g.members.Get(t.Member)
		switch {
		case t == g.timers.initialDelay:
			delayEnded = true
		case !found: // the member's join was never written to the log
			g.dropMember(t.Member)
		case t == &g.timers.members[m.id].session || m.state == unrevoked:
			g.timers.queue.Start(t, c.Now.Plus(removalRetry))
			if !removed[m.id] {
				removed[m.id] = true
				c.Log.Warn("group member timed out", "group", g.id, "member", m.id)
				d.Write(g.memberTombstones(m.id)...)
			}
		}
	}
	switch {
	case len(removed) > 0:
		return append(d.Records, g.epochAfterRemoving(len(removed))...)
	case delayEnded:
		return g.assignAfterDelay(c)
	}
	return nil
}
