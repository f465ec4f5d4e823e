package enumerate

import (
	"fmt"
	"runtime/debug"
	"strings"
	"testing"
)

// Case is one execution of a test body. It is a testing.TB whose failures, log and cleanups belong
// to this execution. A panic in the body also fails the case.
type Case struct {
	testing.TB

	// decide returns the option to take at the current position.
	decide func(options, free int) int
	// visited implements Visited. It is nil if states are not merged.
	visited func(fingerprint func() uint64) bool

	position int  // the number of choices made
	taken    path // the choices that did not take the first option
	tracing  bool
	trace    []string
	failures []string
	cleanups []func()
}

// Choose returns the index of one of the options. Any but the first is a deviation.
func (c *Case) Choose(options ...string) int {
	return c.Pick(len(options), 1, func(i int) string { return options[i] })
}

// Any returns the index of one of the options. None of them is a deviation.
func (c *Case) Any(options ...string) int {
	return c.Pick(len(options), len(options), func(i int) string { return options[i] })
}

// Pick returns a number in [0, options). Those in [0, free) are no deviations, and free is at least
// 1. It calls label only while tracing, and leaves an empty label out of the trace.
func (c *Case) Pick(options, free int, label func(option int) string) int {
	if free < 1 || free > options {
		c.Fatalf("enumerate: a choice has %d options, of which %d are free", options, free)
	}
	option := c.decide(options, free)
	if option != 0 {
		c.taken = append(c.taken, turn{c.position, option})
	}
	if c.tracing {
		mark := ' '
		if option >= free {
			mark = '*'
		}
		if text := label(option); text != "" {
			c.trace = append(c.trace, fmt.Sprintf("%4d %c %s", c.position, mark, text))
		}
	}
	c.position++
	return option
}

// Visited reports whether another case has reached the current state with at least as much left of
// its bounds. The body should then return. The fingerprint must cover everything that affects the
// rest of the case, including the checker's memory. It is computed only if it is needed.
func (c *Case) Visited(fingerprint func() uint64) bool {
	return c.visited != nil && c.visited(fingerprint)
}

// Tracing reports whether labels and log lines are kept, which is only when a case is replayed.
func (c *Case) Tracing() bool { return c.tracing }

// Logf adds a line to the trace.
func (c *Case) Logf(format string, args ...any) {
	if c.tracing {
		c.trace = append(c.trace, "         "+fmt.Sprintf(format, args...))
	}
}

// Log adds a line to the trace.
func (c *Case) Log(args ...any) { c.Logf("%s", join(args)) }

// Errorf fails the case, which continues.
func (c *Case) Errorf(format string, args ...any) {
	c.failures = append(c.failures, fmt.Sprintf(format, args...))
}

// Error fails the case, which continues.
func (c *Case) Error(args ...any) { c.Errorf("%s", join(args)) }

// Fail fails the case, which continues.
func (c *Case) Fail() { c.Errorf("failed") }

// Fatalf fails the case and ends it.
func (c *Case) Fatalf(format string, args ...any) {
	c.Errorf(format, args...)
	panic(ended{})
}

// Fatal fails the case and ends it.
func (c *Case) Fatal(args ...any) { c.Fatalf("%s", join(args)) }

// FailNow fails the case and ends it.
func (c *Case) FailNow() { c.Fatalf("failed") }

// Failed reports whether the case has failed.
func (c *Case) Failed() bool { return len(c.failures) > 0 }

// Helper does nothing, because a trace has no line numbers.
func (c *Case) Helper() {}

// Cleanup registers a function to call when the case ends, in reverse order of registration.
func (c *Case) Cleanup(f func()) { c.cleanups = append(c.cleanups, f) }

// ended is the panic value that ends a failed case.
type ended struct{}

func (c *Case) run(body func(*Case)) {
	c.protect(func() { body(c) })
	for i := len(c.cleanups) - 1; i >= 0; i-- {
		c.protect(c.cleanups[i])
	}
}

func (c *Case) protect(f func()) {
	defer func() {
		if value := recover(); value != nil && value != (ended{}) {
			c.Errorf("panic: %v\n%s", value, debug.Stack())
		}
	}()
	f()
}

func join(args []any) string { return strings.TrimSuffix(fmt.Sprintln(args...), "\n") }
