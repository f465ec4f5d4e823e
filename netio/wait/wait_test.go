package wait

import (
	"context"
	"errors"
	"fmt"
	"math"
	"testing"
	"testing/synctest"
	"time"
)

func TestWaits(t *testing.T) {
	const s = time.Second
	busy, broken := errors.New("busy"), errors.New("broken")
	isBusy := func(err error) bool { return err == busy }
	// failing returns busy n times, and then last.
	failing := func(n int, last error) func() error {
		return func() error {
			if n--; n >= 0 {
				return busy
			}
			return last
		}
	}
	type call = func(context.Context) any
	sleep := func(d time.Duration) call {
		return func(ctx context.Context) any { return Sleep(ctx, d) }
	}
	until := func(f func() error) call {
		return func(ctx context.Context) any { return Until(ctx, s, func() bool { return f() == nil }) }
	}
	retry := func(timeout time.Duration, f func() error) call {
		return func(ctx context.Context) any { return Retry(ctx, s, timeout, isBusy, f) }
	}
	waitFor := func(timeout time.Duration, f func() error) call {
		return func(ctx context.Context) any { return For(ctx, s, timeout, f) }
	}
	for _, c := range []struct {
		call call
		want string // the context expires after 9.5 s
	}{
		{sleep(0), "0s true"},
		{sleep(s), "1s true"},
		{sleep(time.Hour), "9.5s false"},
		{until(failing(0, nil)), "0s true"},
		{until(failing(3, nil)), "3s true"},
		{until(failing(99, nil)), "9.5s false"},
		{retry(5*s, failing(2, nil)), "2s <nil>"},
		{retry(5*s, failing(2, broken)), "2s broken"},
		{retry(5*s, failing(99, nil)), "6s busy"},
		{retry(time.Hour, failing(99, nil)), "9.5s busy"},
		{waitFor(5*s, failing(2, nil)), "2s <nil>"},
		{waitFor(5*s, failing(2, broken)), "6s after 5s: broken"},
		{waitFor(time.Hour, failing(99, nil)), "9.5s context deadline exceeded: busy"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 9*s+s/2)
			defer cancel()
			start := time.Now()
			result := c.call(ctx)
			if got := fmt.Sprint(time.Since(start), result); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestBackoff(t *testing.T) {
	for failures, want := range map[int]time.Duration{
		0: 10, 1: 10, 2: 20, 3: 40, 4: 75, 64: 75, math.MaxInt: 75} {
		if got := Backoff(failures, 10, 75); got != want {
			t.Errorf("after %d failures: got %d, want %d", failures, got, want)
		}
	}
}
