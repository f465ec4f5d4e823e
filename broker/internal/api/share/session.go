package share

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/base/budget"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/sharepartition"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// The share session epochs that open and close a session.
const (
	initialEpoch = 0
	finalEpoch   = -1
)

const (
	// sessionPartitionsMax bounds the partitions of a session.
	sessionPartitionsMax = 10_000
	// unknownPartitionsMax bounds a session's nonexistent partitions, which any client can request.
	unknownPartitionsMax = 256
)

type sessionKey struct{ group, member string }

// shareSession is the set of partitions that a member fetches from this node.
type shareSession struct {
	// key, shard and holder are immutable once the session is registered.
	key    sessionKey
	shard  int
	holder *sharepartition.Holder

	connection *connection
	// epoch is the epoch of the next request.
	epoch   int32
	entries []*entry
	byID    map[kafka.TopicPartition]*entry
	// fetches increases with each fetch, and selects the entry that is served first.
	fetches uint64
	ended   bool
	charge  budget.Charge
}

// registry lists the node's sessions on shard 0. It limits their number, and finds a member's
// previous session when the member opens a new one on another connection.
type registry struct {
	sessions map[sessionKey]*shareSession
	opened   uint64
}

// connection holds the sessions of a client connection, which has at most one request in flight.
type connection struct {
	handler  *Handler
	sessions []*shareSession
	topic    *partitions.TopicRoute
	// wake interrupts the wait of the request.
	wake         task.Signal
	busy, closed bool
}

func (h *Handler) connectionOf(client *session.Session) *connection {
	c := shard.Attached[connection](&client.Share)
	if c.handler == nil {
		c.handler, client.OnClose = h, c.onClose
	}
	return c
}

// onClose ends the connection's sessions. A request in flight may still acquire records, so the
// sessions end only when that request finishes and calls onClose again.
func (c *connection) onClose() {
	c.closed = true
	c.wake.Notify()
	if c.busy || len(c.sessions) == 0 || c.handler.Stopping {
		return
	}
	c.handler.World.Loop.Spawn("end share sessions", func(t *task.Task) {
		for len(c.sessions) > 0 {
			c.handler.counters.sessionsLost++
			c.handler.closeSession(t, c.sessions[0], true)
		}
	})
}

// openSession opens a session, or replaces the member's previous one without releasing its locks.
func (r *request) openSession(t *task.Task) kafka.ErrorCode {
	h := r.handler
	opened := &shareSession{key: r.key, shard: h.Index(), connection: r.connection, epoch: 1,
		byID: map[kafka.TopicPartition]*entry{}}
	opened.charge.Owner = r.raw.Caller.ClientID
	r.connection.sessions = append(r.connection.sessions, opened)
	var replaced *shareSession
	h.shards.On(t, 0, "open a share session", func(_ *task.Task, first *Handler) {
		all := &first.registry
		replaced = all.sessions[opened.key]
		if replaced != nil || len(all.sessions) < first.Node.Share.MaxSessions {
			all.opened++
			opened.holder = &sharepartition.Holder{Member: opened.key.member, Session: all.opened}
			all.sessions[opened.key] = opened
		}
	})
	if opened.holder == nil {
		opened.detach()
		h.World.Log.Warn("share session limit reached", "limit", h.Node.Share.MaxSessions,
			"group", r.key.group, "remedy", "raise group.share.max.share.sessions")
		return kafka.ErrShareSessionLimitReached
	}
	h.World.Trace.Sometimes("a share session replaces another", replaced != nil)
	if replaced != nil {
		h.shards.On(t, replaced.shard, "replace a share session",
			func(*task.Task, *Handler) { replaced.detach() })
	}
	r.session, opened.fetches = opened, opened.holder.Session
	return kafka.None
}

// findSession looks up the session of a request that does not open one.
func (r *request) findSession(epoch int32) kafka.ErrorCode {
	for _, found := range r.connection.sessions {
		if found.key != r.key {
			continue
		}
		if epoch != found.epoch && epoch != finalEpoch {
			return kafka.ErrInvalidShareSessionEpoch
		}
		r.session, found.epoch = found, found.epoch%math.MaxInt32+1
		return kafka.None
	}
	return kafka.ErrShareSessionNotFound
}

// closeSession ends a session, and releases the member's locks unless it has a newer session.
func (h *Handler) closeSession(t *task.Task, closed *shareSession, lost bool) {
	closed.detach()
	current := false
	h.shards.On(t, 0, "close a share session", func(_ *task.Task, first *Handler) {
		if current = first.registry.sessions[closed.key] == closed; current {
			delete(first.registry.sessions, closed.key)
		}
	})
	if !current {
		return
	}
	h.shards.OnAll(t, "release share locks", func(t *task.Task, owner *Handler) {
		for key, p := range owner.loadedFrom(t, closed.key.group) {
			if key.Group != closed.key.group {
				break
			}
			if p.state != nil && p.state.Counts().Acquired > 0 {
				p.refresh()
				released := p.state.EndSession(t.Now(), closed.holder, lost)
				owner.World.Trace.Sometimes("a share session ends with locks", released > 0)
				p.settle()
			}
		}
	})
}

// detach removes the session from its connection and ends its long poll.
func (s *shareSession) detach() {
	c := s.connection
	c.sessions = slices.DeleteFunc(c.sessions, func(other *shareSession) bool { return other == s })
	s.ended = true
	c.handler.sessionMemory.Set(&s.charge, 0)
	c.wake.Notify()
}

// update adds and removes the partitions that a request names. After an error, the session must be
// closed.
func (s *shareSession) update(body *kmsg.ShareFetchRequest) kafka.ErrorCode {
	before := len(s.entries)
	for i := range body.Topics {
		topic := &body.Topics[i]
		for k := range topic.Partitions {
			if id := partitionID(topic.TopicID, topic.Partitions[k].Partition); s.byID[id] == nil {
				s.byID[id] = &entry{id: id, unreported: true}
				s.entries = append(s.entries, s.byID[id])
			}
			if len(s.entries) > sessionPartitionsMax {
				return kafka.ErrInvalidRequest
			}
		}
	}
	if len(s.entries) > before && s.countUnknown() > unknownPartitionsMax {
		return kafka.ErrShareSessionNotFound // retriable, because this node's metadata may lag
	}
	if len(body.ForgottenTopicsData) > 0 && body.ShareSessionEpoch != initialEpoch {
		for _, topic := range body.ForgottenTopicsData {
			for _, partition := range topic.Partitions {
				delete(s.byID, partitionID(topic.TopicID, partition))
			}
		}
		s.entries = slices.DeleteFunc(s.entries, func(e *entry) bool { return s.byID[e.id] == nil })
	}
	if !s.connection.handler.chargeSession(s) {
		return kafka.ErrShareSessionLimitReached
	}
	return kafka.None
}

// countUnknown counts the entries that are not in the metadata and were never served.
func (s *shareSession) countUnknown() (count int) {
	for _, e := range s.entries {
		if e.partition == nil && s.connection.handler.Image.Partition(e.id) == nil {
			count++
		}
	}
	return count
}
