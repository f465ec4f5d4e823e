//go:build !portable

package netio

import (
	"testing"
	"time"
)

func TestSleepHonoursTimeoutWithAndWithoutPwait2(t *testing.T) {
	p, err := newPoller()
	if err != nil {
		t.Fatal(err)
	}
	defer p.close()
	for _, p.millisOnly = range []bool{false, true} {
		for _, timeout := range []time.Duration{1, time.Microsecond, time.Millisecond + 1} {
			if !sleepsFor(t, p, timeout) {
				t.Errorf("sleeps end before %v are over", timeout)
			}
		}
	}
}

// sleepsFor reports whether any of several sleeps lasts the full timeout. Signals, such as those of
// the Go runtime, may interrupt some of them.
func sleepsFor(t *testing.T, p *poller, timeout time.Duration) bool {
	for range 10 {
		begun := time.Now()
		if n := p.sleep(timeout); n != 0 {
			t.Errorf("%d events out of nothing", n)
		}
		if time.Since(begun) >= timeout {
			return true
		}
	}
	return false
}
