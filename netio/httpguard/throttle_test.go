package httpguard

import (
	"fmt"
	"net/netip"
	"testing"
	"time"
)

func TestThrottleIsBounded(t *testing.T) {
	now, limit := time.Now(), NewThrottle(1, time.Minute)
	for i := range throttleKeysMax {
		limit.Take(fmt.Sprint(i), now)
	}
	if limit.Take("new", now) == 0 {
		t.Error("a full throttle admitted a new key")
	}
	if limit.Prune(now.Add(time.Minute)); len(limit.fullAt) != 0 {
		t.Errorf("%d keys remain", len(limit.fullAt))
	}
	if ClientKey(netip.MustParseAddr("2001:db8::1")) != ClientKey(netip.MustParseAddr("2001:db8::2")) {
		t.Error("addresses of one IPv6 network have separate limits")
	}
}
