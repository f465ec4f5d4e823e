package wait

import (
	"context"
	"fmt"
	"time"
)

// Sleep waits for d or until ctx is done, and reports whether ctx is still active.
func Sleep(ctx context.Context, d time.Duration) bool {
	if d > 0 {
		select {
		case <-ctx.Done():
		case <-time.After(d):
		}
	}
	return ctx.Err() == nil
}

// Until calls the function done, at least once, until it returns true. It sleeps for interval
// between calls, and returns false if ctx ends first.
func Until(ctx context.Context, interval time.Duration, done func() bool) bool {
	for !done() {
		if !Sleep(ctx, interval) {
			return false
		}
	}
	return true
}

// Retry repeats attempt until it succeeds, its error is not retriable, the timeout has expired or
// ctx is done. It returns the last error unchanged. The timeout does not interrupt an attempt.
func Retry(ctx context.Context, interval, timeout time.Duration, retriable func(error) bool,
	attempt func() error) error {
	for start := time.Now(); ; {
		err := attempt()
		if err == nil || !retriable(err) || time.Since(start) > timeout || !Sleep(ctx, interval) {
			return err
		}
	}
}

// For repeats check until it passes. If the timeout expires or ctx is done first, it returns an
// error that says so and wraps the last error of check.
func For(ctx context.Context, interval, timeout time.Duration, check func() error) error {
	err := Retry(ctx, interval, timeout, func(error) bool { return true }, check)
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("%w: %w", ctx.Err(), err)
	}
	return fmt.Errorf("after %v: %w", timeout, err)
}

// Backoff returns the delay after a number of consecutive failures. It starts at first and doubles
// with each further failure, up to limit.
func Backoff(failures int, first, limit time.Duration) time.Duration {
	doublings := max(failures-1, 0)
	if first > limit>>doublings {
		return limit
	}
	return first << doublings
}
