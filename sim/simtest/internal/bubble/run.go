package bubble

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// exitSeconds is the virtual time in which the remaining goroutines can time out and exit.
const exitSeconds = 120

// Run calls fn in a new bubble, and returns its error. Goroutines that do not exit soon afterwards
// are abandoned; their timers never fire again.
//
// After its first call of progress, fn must call it whenever virtual time advances. If that stops
// for the given real time, Run abandons fn and returns the cause.
func Run(t *testing.T, seed uint64, timeout time.Duration, fn func(progress func()) error) error {
	EmptyPools()
	// The first call creates a channel. If that were in a bubble, the end of the test would crash.
	t.Context().Done()

	w := &watchdog{timeout: timeout, done: make(chan struct{})}
	result := errors.New("the synctest bubble ended early")
	go func() {
		defer close(w.done)
		defer func() {
			cause := recover()
			if cause != nil && !strings.Contains(fmt.Sprint(cause), "blocked goroutines remain") {
				result = fmt.Errorf("run a synctest bubble: %v", cause)
			}
		}()
		synctest.Test(t, func(*testing.T) {
			w.bubble = current().bubble
			setSeed(seed)
			result = fn(w.progress)
			for range exitSeconds {
				w.progress()
				time.Sleep(time.Second)
			}
		})
	}()
	if err := w.watch(); err != nil {
		return err
	}
	return result
}

// EmptyPools empties every sync.Pool. A pooled channel or timer belongs to the bubble that created
// it, and its use anywhere else crashes the program.
func EmptyPools() {
	if Seeded() {
		return // a seeded bubble bypasses the pools
	}
	runtime.GC()
	runtime.GC() // a pool keeps its items for one more cycle
}
