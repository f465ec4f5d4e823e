package kerberos

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"odradek/core/sasl"
)

const (
	// replaysMax limits the remembered authenticators and their clients. The authenticators take about
	// 12 MB, and last for 700 authentications per second at the default clock skew.
	replaysMax = 1 << 18
	// sweepInterval is the time between removals of expired authenticators. They are kept that much
	// longer, because the callers' times are not in order.
	sweepInterval = 30 * time.Second
)

// authenticator is a verified authenticator.
type authenticator struct {
	client string
	cipher []byte
	// sent is the time on the client's clock.
	sent time.Time
	// challenged is set if the client must also use a new subkey, which a replay cannot.
	challenged bool
}

// replayCache remembers authenticators for as long as their time is within the clock skew. It fails
// closed: it rejects an authenticator that it may have forgotten, because the node has restarted or
// the cache was full. Source: RFC 4120, 3.2.3.
type replayCache struct {
	// started has a monotonic reading, so a correction of the clock does not lock clients out.
	started time.Time
	limit   int

	mu      sync.Mutex
	clients map[string]*replayHistory
	// size counts the clients and their authenticators. Invariant: size <= limit.
	size  int
	swept time.Time
}

// replayHistory holds the authenticators of one client. Times are Unix microseconds on its clock.
type replayHistory struct {
	seen map[[16]byte]int64
	// evicted is the latest time of an authenticator that was removed before it expired.
	evicted int64
}

func newReplayCache(limit int) *replayCache {
	return &replayCache{started: time.Now(), limit: limit, clients: map[string]*replayHistory{}}
}

// admit records an authenticator, unless it may be a replay. As in Kafka, the client may retry.
func (c *replayCache) admit(a authenticator, now time.Time, skew time.Duration) error {
	sum := sha256.Sum256(a.cipher)
	id, sent := [16]byte(sum[:]), a.sent.UnixMicro()
	c.mu.Lock()
	defer c.mu.Unlock()
	if now.Sub(c.swept).Abs() >= sweepInterval {
		c.swept = now
		c.sweep(now.Add(-skew - sweepInterval).UnixMicro())
	}
	h, known := c.clients[a.client]
	if !known {
		h = &replayHistory{seen: map[[16]byte]int64{}}
	}
	var cause string
	switch _, replayed := h.seen[id]; {
	case replayed:
		cause = "the authenticator is a replay"
	case !a.challenged && a.sent.Before(now.Add(-time.Since(c.started))):
		cause = "the authenticator is older than this process and may be a replay; check the clocks"
	case !a.challenged && sent <= h.evicted:
		cause = "the replay cache is full, and the authenticator may be a replay"
	case c.size+2 > c.limit && !c.evict():
		cause = "the replay cache is full"
	}
	if cause != "" {
		return fmt.Errorf("%s; %w", cause, sasl.ErrRetriable)
	}
	if !known {
		c.clients[a.client] = h
		c.size++
	}
	h.seen[id] = sent
	c.size++
	return nil
}

// sweep removes what is older than the given time.
func (c *replayCache) sweep(before int64) {
	for name, h := range c.clients {
		c.remove(h, before-1)
		if len(h.seen) == 0 && h.evicted < before {
			delete(c.clients, name)
			c.size--
		}
	}
}

// evict removes the older half of the busiest client's authenticators, so that one client cannot
// lock out the others. It returns false if no client has enough.
func (c *replayCache) evict() bool {
	busiest := &replayHistory{}
	for _, h := range c.clients {
		if len(h.seen) > len(busiest.seen) {
			busiest = h
		}
	}
	if len(busiest.seen) < 2 {
		return false
	}
	median := slices.Sorted(maps.Values(busiest.seen))[len(busiest.seen)/2]
	busiest.evicted = max(busiest.evicted, median)
	c.remove(busiest, median)
	return true
}

// remove removes a client's authenticators up to and including a time. It replaces the map, because
// a map never shrinks.
func (c *replayCache) remove(h *replayHistory, until int64) {
	kept := map[[16]byte]int64{}
	for id, sent := range h.seen {
		if sent > until {
			kept[id] = sent
		}
	}
	c.size -= len(h.seen) - len(kept)
	h.seen = kept
}
