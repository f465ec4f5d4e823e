package suite

import (
	"context"
	"time"

	"odradek/netio/wait"
)

// WaitTimeout limits the wait for something that must happen. It only turns a hang into a failure,
// so it allows for the race detector on an overloaded machine. A timeout of the product that must
// not expire during a test should be a multiple of it.
const WaitTimeout = time.Minute

const pollInterval = 10 * time.Millisecond

// Eventually repeats check until it passes. After the timeout, it stops the test with the last
// error. It does not use the test's context, so it also works in a cleanup function.
func Eventually(t T, timeout time.Duration, check func() error) {
	t.Helper()
	NoError(t, wait.For(context.Background(), pollInterval, timeout, check))
}

// Await is like [Eventually], for a condition that has a name instead of an error.
func Await(t T, timeout time.Duration, what string, done func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if !wait.Until(ctx, pollInterval, done) {
		t.Fatalf("timed out after %v waiting for %s", timeout, what)
	}
}
