package access

import (
	"maps"
	"net/netip"
	"sync"
	"time"

	"odradek/internal/app/console/proxy"
)

// throttleKeysMax bounds the memory of a throttle. When it is full, new keys must wait.
const throttleKeysMax = 10_000

// throttle is a token bucket per key: burst attempts at once, then one per interval. An attempt is
// charged before it is made, so that concurrent attempts cannot exceed the limit.
type throttle struct {
	burst    int
	interval time.Duration

	mutex sync.Mutex
	// fullAt is when each bucket will have refilled.
	fullAt map[string]time.Time
}

func newThrottle(burst int, interval time.Duration) *throttle {
	return &throttle{burst: burst, interval: interval, fullAt: map[string]time.Time{}}
}

// take charges an attempt and returns 0, or returns the time until one is allowed.
func (t *throttle) take(key string, now time.Time) time.Duration {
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

// refund reverses a successful take.
func (t *throttle) refund(key string) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if fullAt, ok := t.fullAt[key]; ok {
		t.fullAt[key] = fullAt.Add(-t.interval)
	}
}

// prune deletes the full buckets.
func (t *throttle) prune(now time.Time) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	maps.DeleteFunc(t.fullAt, func(_ string, fullAt time.Time) bool { return !fullAt.After(now) })
}

// clientKey identifies a client by its IPv4 address or its IPv6 /64 network.
func clientKey(client string) string {
	address := proxy.IP(client) // invalid addresses share a key
	if address.Is6() {
		return netip.PrefixFrom(address, 64).Masked().String()
	}
	return address.String()
}
