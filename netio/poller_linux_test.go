//go:build !portable

package netio

import (
	"testing"
	"time"
)

func TestSleepEndsWithItsSpanOnOldKernelsToo(t *testing.T) {
	p, err := newPoller()
	if err != nil {
		t.Fatal(err)
	}
	defer p.close()
	for _, p.millisOnly = range []bool{false, true} {
		for _, span := range []time.Duration{1, time.Microsecond, time.Millisecond + 1} {
			if !sleepsFor(t, p, span) {
				t.Errorf("sleeps end before %v are over", span)
			}
		}
	}
}

// sleepsFor reports whether one of a few sleeps lasts its span: a signal may end
// one early, and Go's runtime sends some.
func sleepsFor(t *testing.T, p *poller, span time.Duration) bool {
	for range 10 {
		begun := time.Now()
		if n := p.sleep(span); n != 0 {
			t.Errorf("%d events out of nothing", n)
		}
		if time.Since(begun) >= span {
			return true
		}
	}
	return false
}
