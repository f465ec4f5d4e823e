package objectstore

import (
	"context"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
)

// Run calls main in a task on a new loop that follows the system clock, and returns its result.
// Tasks must make blocking calls through Client.Call. When main returns or ctx is done, Run cancels
// all tasks and runs their deferred functions. In the latter case it returns the context's cause.
func Run(ctx context.Context, s *Store, main func(t *task.Task, objects *Client) error) error {
	start := time.Now()
	now := func() kafka.Instant { return kafka.Instant(time.Since(start)) }
	events, stopped := make(chan func()), make(chan struct{})
	defer close(stopped)
	client := s.Bind(func(event func()) bool {
		select {
		case events <- event:
			return true
		case <-stopped:
			return false
		}
	})

	loop := task.NewLoop(now())
	defer loop.Close()
	var err error
	first := loop.Spawn("main", func(t *task.Task) { err = main(t, client) })
	for ctx.Err() == nil {
		if loop.Turn(now()); !first.Alive() {
			return err
		}
		var due <-chan time.Time
		if next := loop.NextDeadline(); next != kafka.Never {
			due = time.After(next.Since(now()))
		}
		select {
		case event := <-events:
			event()
		case <-due:
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}
