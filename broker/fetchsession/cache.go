package fetchsession

import (
	"slices"
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// Special session epochs. Source: KIP-227.
const (
	// InitialEpoch requests a full fetch that creates a session.
	InitialEpoch int32 = 0
	// FinalEpoch requests a sessionless full fetch, and closes the given session.
	FinalEpoch int32 = -1
)

// evictAfter is how long a session must be unused before a new session of any size may evict it.
// Source: Kafka, min.incremental.fetch.session.eviction.ms.
const evictAfter = 2 * time.Minute

// presizedMax limits the index that Create allocates in one step.
const presizedMax = 4096

// Cache holds the sessions of one shard.
type Cache struct {
	// OnRemove, if set, is called when a session has been closed or evicted.
	OnRemove func(*Session)

	max      int
	sessions map[int32]*Session
	// ids gives eviction a deterministic order in which to scan the sessions. An LRU list would cost a
	// list operation per fetch, whereas the scan runs only when the cache is full.
	ids []int32
}

// NewCache returns a cache of at most max sessions. Zero disables sessions.
func NewCache(max int) *Cache {
	return &Cache{max: max, sessions: map[int32]*Session{}}
}

// Find returns the session for an incremental fetch and advances its epoch. It fails with
// FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH or FETCH_SESSION_TOPIC_ID_ERROR, after
// which the client starts a new session.
func (c *Cache) Find(
	now kafka.Instant, id, epoch int32, topicIDs bool,
) (*Session, kafka.ErrorCode) {
	s := c.sessions[id]
	switch {
	case s == nil:
		return nil, kafka.ErrFetchSessionIDNotFound
	case s.epoch != epoch:
		return nil, kafka.ErrInvalidFetchSessionEpoch
	case s.topicIDs != topicIDs:
		return nil, kafka.ErrFetchSessionTopicIDError
	}
	s.epoch = nextEpoch(s.epoch)
	s.lastUsed = now
	return s, kafka.None
}

// IsFull reports whether all slots are taken.
func (c *Cache) IsFull() bool { return len(c.sessions) >= c.max }

// Want adds a partition to a session or updates its fetch parameters.
func (c *Cache) Want(s *Session, key Key, wanted Wanted) { s.want(key, wanted) }

// Forget removes a partition from a session.
func (c *Cache) Forget(s *Session, key Key) { s.forget(key) }

// Create returns an empty session, to be filled with Want. It returns nil if the cache is full and
// no session can be evicted; the client then continues with full fetches. size is the number of
// partitions that the session will have, and random generates its ID.
func (c *Cache) Create(now kafka.Instant, topicIDs bool, size int, random func() uint64) *Session {
	if !c.ensureSlot(now, size) {
		return nil
	}
	id := int32(0)
	for id == 0 || c.sessions[id] != nil {
		id = int32(random() & 0x7fffffff)
	}
	index := make(map[Key]*Partition, min(size, presizedMax))
	s := &Session{id: id, epoch: 1, topicIDs: topicIDs, index: index, created: now, lastUsed: now}
	c.sessions[id] = s
	c.ids = append(c.ids, id)
	assert.That(len(c.sessions) <= c.max, "the cache keeps its limit")
	return s
}

// Remove closes a session. It ignores an unknown ID.
func (c *Cache) Remove(id int32) {
	if c.sessions[id] == nil {
		return
	}
	c.sessions[id].removed = true
	c.sessions[id].ActivateAll() // cancels the idle partitions' subscriptions
	if c.OnRemove != nil {
		c.OnRemove(c.sessions[id])
	}
	delete(c.sessions, id)
	for i, other := range c.ids {
		if other == id {
			c.ids = append(c.ids[:i], c.ids[i+1:]...)
			break
		}
	}
}

// RemoveFunc closes the sessions for which remove returns true.
func (c *Cache) RemoveFunc(remove func(*Session) bool) {
	for _, id := range slices.Clone(c.ids) {
		if remove(c.sessions[id]) {
			c.Remove(id)
		}
	}
}

// ensureSlot reports whether a new session fits, evicting one if the cache is full. It evicts a
// session that has been unused for evictAfter, or else one that has fewer partitions than the new
// session and was created at least evictAfter ago.
func (c *Cache) ensureSlot(now kafka.Instant, size int) bool {
	if len(c.sessions) < c.max {
		return true
	}
	var stale, smaller *Session
	for _, id := range c.ids {
		s := c.sessions[id]
		if now.Since(s.lastUsed) >= evictAfter && (stale == nil || s.lastUsed < stale.lastUsed) {
			stale = s
		}
		if now.Since(s.created) >= evictAfter && s.Len() < size &&
			(smaller == nil || s.Len() < smaller.Len()) {
			smaller = s
		}
	}
	switch {
	case stale != nil:
		c.Remove(stale.id)
	case smaller != nil:
		c.Remove(smaller.id)
	default:
		return false
	}
	return true
}
