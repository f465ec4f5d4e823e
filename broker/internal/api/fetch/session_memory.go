package fetch

import (
	"time"

	"odradek/broker/fetchsession"
	"odradek/core/assert"
	"odradek/core/base/budget"
	"odradek/core/kafka"
)

// Sessions are charged to the application that created them. At the bound, dead sessions are
// removed first, and then a consumer continues with full fetches. A follower always gets a session.

const (
	// sessionBytes is the memory of an empty session, and memberBytes that of each partition,
	// including its subscription on the shard that owns it.
	sessionBytes = 1024
	memberBytes  = 384
	// reclaimAboveBytes is the size of all sessions above which a new session replaces dead ones even
	// though the budget has room.
	reclaimAboveBytes = 4 << 20
	// A consumer's session on an open connection counts as dead once it has been unused this long.
	abandonedAfter = 10 * time.Minute
	// An application keeps ignoredKept sessions that it has not continued yet.
	ignoredKept = 64
	// sweepInterval is the interval at which dead sessions are removed. A client has that long
	// to resume its session on another connection.
	sweepInterval = 5 * time.Second
	// sweepBytes is the size of the sessions after which a sweep continues in a later turn.
	sweepBytes = 4 << 20
)

// admitSession reports whether a consumer's sessions may grow. It first removes dead sessions,
// oldest first, in proportion to the growth, and then those that other applications ignore.
func (h *Handler) admitSession(owner string, bytes int64) bool {
	memory := h.sessionMemory
	if memory.Bytes() <= reclaimAboveBytes && !h.consumerSessions.IsFull() &&
		memory.Fits(owner, bytes) {
		return true
	}
	before := memory.Bytes()
	now := h.World.Loop.Now()
	h.consumerSessions.RemoveFunc(func(other *fetchsession.Session) bool {
		surplus := before - memory.Bytes() - bytes
		needed := surplus < 0 || (surplus < sweepBytes && !memory.Fits(owner, bytes))
		return needed && stateOf(other).isDead(now)
	})
	h.evictIgnored(owner, bytes)
	return memory.Admits(owner, bytes)
}

// evictIgnored makes room at the expense of other applications that ignore many of their sessions.
func (h *Handler) evictIgnored(owner string, bytes int64) {
	var ignored [budget.Applications]int
	application := budget.Application(owner)
	h.consumerSessions.RemoveFunc(func(other *fetchsession.Session) bool {
		state := stateOf(other)
		if state.application == application || !state.isIgnored() {
			return false
		}
		ignored[state.application]++
		return ignored[state.application] > ignoredKept &&
			(h.consumerSessions.IsFull() || !h.sessionMemory.Fits(owner, bytes))
	})
}

// chargeSession counts the current size of the fetch's session. It returns false if the session has
// grown beyond the budget.
func (f *fetch) chargeSession() bool {
	h := f.handler
	joined := f.session.joined
	charge := &stateOf(joined).charge
	partitions, nameBytes := joined.Footprint()
	bytes := int64(sessionBytes + partitions*memberBytes + nameBytes)
	growth := bytes - charge.Bytes()
	if growth <= 0 || joined.Removed() {
		return true
	}
	if f.session.incremental && !f.isFollower() {
		admitted := h.admitSession(charge.Owner, growth)
		if !admitted {
			return false
		}
	}
	h.sessionMemory.Set(charge, bytes)
	return true
}

func (h *Handler) sessionRemoved(s *fetchsession.Session) {
	h.sessionMemory.Set(&stateOf(s).charge, 0)
}

// sweepSessions removes dead sessions. Its timer is armed while there is any session.
func (h *Handler) sweepSessions() {
	now := h.World.Loop.Now()
	until := h.sessionMemory.Bytes() - sweepBytes
	var kept int64
	isDue := func(s *fetchsession.Session) bool {
		state := stateOf(s)
		if h.sessionMemory.Bytes() > until && state.isDead(now) &&
			now.Since(state.used) >= sweepInterval {
			return true
		}
		kept += state.charge.Bytes()
		return false
	}
	h.consumerSessions.RemoveFunc(isDue)
	h.followerSessions.RemoveFunc(isDue)
	assert.That(kept == h.sessionMemory.Bytes(), "the budget counts exactly the cached sessions")
	if kept <= until {
		h.sweep.Set(now.Plus(time.Millisecond))
	} else if kept > 0 {
		h.sweep.Set(now.Plus(sweepInterval))
	}
}

// isDead reports whether the session is unlikely to be used again.
func (s *sessionState) isDead(now kafka.Instant) bool {
	abandoned := !s.connection.Follower && now.Since(s.used) >= abandonedAfter
	return s.fetch == nil && (s.connection.Closed || abandoned)
}

// isIgnored reports whether the client has sent further requests, but none in this session. Some
// clients ask for a new session with every fetch.
func (s *sessionState) isIgnored() bool { return s.opener.Session != nil && !s.opener.IsNewest() }
