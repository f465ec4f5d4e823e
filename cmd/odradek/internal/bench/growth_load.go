package bench

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/netio/wait"
)

const (
	// scriptConnections is the number of connections over which a script spreads many small requests.
	scriptConnections = 48
	// Polls and retries pause for a tenth of the time so far, within these limits.
	pauseMin = 10 * time.Millisecond
	pauseMax = time.Second
)

// growthLoad is a set of connections that fail together. The first error closes them all. From then
// on, requests return empty responses and waits return at once, so callers need no error handling.
type growthLoad struct {
	ctx     context.Context
	cancel  context.CancelCauseFunc
	address string
	// retried counts the requests that were repeated after a transient error.
	retried atomic.Int64
	// pending describes the first loop that a failure interrupted.
	pending atomic.Pointer[string]
}

func newGrowthLoad(ctx context.Context, address string) *growthLoad {
	l := &growthLoad{address: address}
	l.ctx, l.cancel = context.WithCancelCause(ctx)
	return l
}

func (l *growthLoad) ok() bool { return l.ctx.Err() == nil }

// check fails the load unless err is nil, and reports whether it is.
func (l *growthLoad) check(err error) bool {
	if err != nil {
		l.cancel(err)
	}
	return err == nil
}

// failure returns the first error.
func (l *growthLoad) failure() error {
	err := context.Cause(l.ctx)
	if pending := l.pending.Load(); pending != nil {
		return fmt.Errorf("%w (%s)", err, *pending)
	}
	return err
}

// expect fails the load unless a count is right.
func (l *growthLoad) expect(what string, want, got int) {
	l.check(mismatch(what, want, got))
}

// await polls until a count is right.
func (l *growthLoad) await(what string, want int, count func() int) {
	var last error
	for began := time.Now(); l.ok(); l.backOff(began) {
		got := count()
		if !l.ok() {
			break
		}
		last = mismatch(what, want, got)
		if last == nil {
			return
		}
	}
	l.interrupted(last)
}

// interrupted records how far a loop had come when the load failed.
func (l *growthLoad) interrupted(reason error) {
	if reason != nil {
		l.pending.CompareAndSwap(nil, new(reason.Error()))
	}
}

func mismatch(what string, want, got int) error {
	if got == want {
		return nil
	}
	return fmt.Errorf("expected %s %s, found %s", formatCount(want), what, formatCount(got))
}

func (l *growthLoad) backOff(began time.Time) {
	wait.Sleep(l.ctx, min(max(time.Since(began)/10, pauseMin), pauseMax))
}

// each calls f for 0 to n-1 on a few concurrent connections.
func (l *growthLoad) each(n int, f func(c *conn, i int)) {
	if !l.ok() {
		return
	}
	var next, completed atomic.Int64
	together(min(n, scriptConnections), func(int) {
		c := l.dial()
		defer c.close()
		for l.ok() {
			i := int(next.Add(1)) - 1
			if i >= n {
				return
			}
			f(c, i)
			if l.ok() {
				completed.Add(1)
			}
		}
	})
	if !l.ok() {
		l.interrupted(fmt.Errorf("after %s of %s", formatCount(int(completed.Load())), formatCount(n)))
	}
}

// connect opens n connections, each after the broker has accepted the previous one.
func (l *growthLoad) connect(n int) []*conn {
	conns := make([]*conn, n)
	for i := range conns {
		conns[i] = l.dial()
		conns[i].do(&kmsg.ApiVersionsRequest{})
	}
	return conns
}

// together calls f for 0 to n-1 concurrently.
func together(n int, f func(i int)) {
	var group sync.WaitGroup
	for i := range n {
		group.Go(func() { f(i) })
	}
	group.Wait()
}

// numbered returns n names with a prefix.
func numbered(prefix string, n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("%s-%07d", prefix, i)
	}
	return names
}

// first returns the first item, or the zero value if there is none.
func first[T any](items []T) (item T) {
	if len(items) > 0 {
		return items[0]
	}
	return item
}
