package httpguard

import (
	"maps"
	"net/netip"
	"sync"
	"time"
)

// throttleKeysMax bounds the memory of a throttle. When it is full, new keys must wait.
const throttleKeysMax = 10_000

// Throttle is a token bucket per key: burst attempts at once, then one per interval. An attempt is
// charged before it is made, so that concurrent attempts cannot exceed the limit.
type Throttle struct {
	burst    int
	interval time.Duration

	mutex sync.Mutex
	// fullAt is when each bucket will have refilled.
	fullAt map[string]time.Time
}

// NewThrottle returns a throttle whose buckets are full.
func NewThrottle(burst int, interval time.Duration) *Throttle {
	return &Throttle{burst: burst, interval: interval, fullAt: map[string]time.Time{}}
}

// Take charges an attempt and returns 0, or returns the time until one is allowed.
func (t *Throttle) Take(key string, now time.Time) time.Duration {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	fullAt, known := t.fullAt[key]
	if !known && len(t.fullAt) >= throttleKeysMax {
		return t.interval
	}
	debt := max(fullAt.Sub(now), 0) + t.interval
	if wait := debt - time.Duration(t.burst)*t.interval; wait > 0 {
		return wait
	}
	t.fullAt[key] = now.Add(debt)
	return 0
}

// Refund reverses a successful Take.
func (t *Throttle) Refund(key string) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if fullAt, ok := t.fullAt[key]; ok {
		t.fullAt[key] = fullAt.Add(-t.interval)
	}
}

// Prune deletes the full buckets.
func (t *Throttle) Prune(now time.Time) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	maps.DeleteFunc(t.fullAt, func(_ string, fullAt time.Time) bool { return !fullAt.After(now) })
}

// ClientKey identifies a client by its IPv4 address or its IPv6 /64 network. Invalid addresses
// share a key.
func ClientKey(address netip.Addr) string {
	if address.Is6() {
		return netip.PrefixFrom(address, 64).Masked().String()
	}
	return address.String()
}
