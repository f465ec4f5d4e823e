package simtest

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The bubble files run code that was not written for testing/synctest in a bubble. They tolerate
// goroutines that never exit, explain why virtual time is stuck (bubble_watchdog.go), and seed the
// bubble if the program was built by cmd/seededtest.

// exitSeconds is the virtual time in which the remaining goroutines can time out and exit.
const exitSeconds = 120

// runBubble calls fn in a new bubble, and returns its error. Goroutines that do not exit soon
// afterwards are abandoned; their timers never fire again.
//
// After its first call of progress, fn must call it whenever virtual time advances. If that stops
// for the given real time, runBubble abandons fn and returns the cause.
func runBubble(t *testing.T, seed uint64, timeout time.Duration,
	fn func(progress func()) error) error {
	emptyPools()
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
			w.bubble = currentGoroutine().bubble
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

// emptyPools empties every sync.Pool. A pooled channel or timer belongs to the bubble that created
// it, and its use anywhere else crashes the program.
func emptyPools() {
	if isSeeded() {
		return // a seeded bubble bypasses the pools
	}
	runtime.GC()
	runtime.GC() // a pool keeps its items for one more cycle
}

// seededCommand replaces `go test` to build with the seeded runtime.
const seededCommand = "go run odradek/cmd/seededtest"

// seeder has the method that cmd/seededtest adds to runtime.Frames. Unlike a function, a method can
// be detected at run time, so there is no build tag that could disagree with the runtime.
type seeder interface{ SeedBubble(seed uint64) }

var seededRuntime, _ = any(new(runtime.Frames)).(seeder)

// isSeeded reports whether the program has the seeded runtime.
func isSeeded() bool { return seededRuntime != nil }

// setSeed makes the rest of the current bubble repeatable, if the runtime can.
func setSeed(seed uint64) {
	if isSeeded() {
		synctest.Wait()
		seededRuntime.SeedBubble(seed)
	}
}
