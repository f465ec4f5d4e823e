package objectstore

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

func TestCallsRunConcurrently(t *testing.T) {
	const count = 4
	var started sync.WaitGroup
	started.Add(count)
	err := Run(t.Context(), openPath(t, t.TempDir()), func(t *task.Task, c *Client) error {
		errs := make([]error, count)
		task.Each(t, "call", count, count, func(t *task.Task, i int) {
			t.Sleep(time.Millisecond)
			errs[i] = c.Call(t, func(context.Context) error {
				started.Done()
				started.Wait()
				return io.EOF
			})
		})
		return errs[count-1]
	})
	if !errors.Is(err, io.EOF) {
		t.Errorf("got %v", err)
	}
}

func TestInterruptCancelsTasksAndCalls(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	unwound, cancelled := false, make(chan struct{})
	err := Run(ctx, openPath(t, t.TempDir()), func(t *task.Task, c *Client) error {
		defer func() { unwound = true }()
		return c.Call(t, func(ctx context.Context) error {
			interrupt()
			<-ctx.Done()
			close(cancelled)
			return nil
		})
	})
	if <-cancelled; !errors.Is(err, context.Canceled) || !unwound {
		t.Errorf("got %v; deferred function ran: %t", err, unwound)
	}
}

// hungBackend ignores cancellation, as a system call on a hung file system does.
type hungBackend struct {
	backend
	calls   atomic.Int32
	release chan struct{}
}

func (b *hungBackend) get(ctx context.Context, q env.GetRequest) (env.Object, error) {
	b.calls.Add(1)
	<-b.release
	return b.backend.get(ctx, q)
}

func TestHungRequestsAreAbandonedAndLimited(t *testing.T) {
	s := openPath(t, t.TempDir())
	hung := &hungBackend{backend: s.backend, release: make(chan struct{})}
	s.backend = hung
	run(t, s, func(main *task.Task, objects env.ObjectStore) {
		for hung.calls.Load() < directoryRequestsMax {
			task.Each(main, "get", 4*directoryRequestsMax, 2*directoryRequestsMax,
				func(get *task.Task, _ int) {
					_, err := objects.Get(get, env.GetRequest{Key: "a", Deadline: soon(get)})
					expect(t, err, env.ErrUnavailable, "no response within")
				})
		}
		if calls := hung.calls.Load(); calls != directoryRequestsMax {
			t.Errorf("%d requests hang", calls)
		}
		close(hung.release)
		_, err := objects.Get(main, env.GetRequest{Key: "a", Deadline: kafka.Never})
		expect(t, err, env.ErrNotExist, "")
	})
}

func soon(t *task.Task) kafka.Instant { return t.Now().Plus(20 * time.Millisecond) }
