package simtest

import (
	"slices"
	"sync/atomic"
	"time"
)

// gapMax is the longest time between two clock readings that counts as time on a CPU.
const gapMax = time.Millisecond

// watchdog observes a bubble from outside, on real time.
type watchdog struct {
	timeout time.Duration
	// done is closed when the bubble has ended.
	done chan struct{}
	// bubble is the ID in goroutine dumps. It is set before the first step.
	bubble string
	steps  atomic.Uint64
}

func (w *watchdog) progress() { w.steps.Add(1) }

// watch returns nil when the bubble has ended, or the reason why it is stuck.
func (w *watchdog) watch() error {
	for {
		steps := w.steps.Load()
		select {
		case <-w.done:
			return nil
		case <-time.After(w.timeout / 2):
		}
		if steps == 0 || !w.staysAt(steps) {
			continue
		}
		members := slices.DeleteFunc(dumpGoroutines(true), func(g goroutine) bool {
			return g.bubble != w.bubble
		})
		if err := diagnoseStuckTime(members); err != nil && w.isAt(steps) {
			return err
		}
	}
}

// staysAt reports whether the bubble makes no progress while this goroutine spins on a CPU for half
// of the timeout. The bubble has the same chance to run, so neither an overloaded machine nor a
// suspended process makes it appear stuck.
func (w *watchdog) staysAt(steps uint64) bool {
	last := time.Now()
	for spent := time.Duration(0); spent < w.timeout/2; {
		if !w.isAt(steps) {
			return false
		}
		now := time.Now()
		spent += min(now.Sub(last), gapMax)
		last = now
	}
	return true
}

func (w *watchdog) isAt(steps uint64) bool {
	select {
	case <-w.done:
		return false
	default:
		return w.steps.Load() == steps
	}
}
