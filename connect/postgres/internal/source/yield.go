package source

import (
	"context"
	"sync/atomic"
	"time"

	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/netio/wait"
)

// yieldInterval is about the longest time that a blocking snapshot delays another session.
const yieldInterval = 500 * time.Millisecond

// yieldLocks terminates the snapshot's session as soon as another one waits for its locks, because
// all queries of that table then wait too. It runs beside Poll, which backpressure can suspend, and
// returns when ctx ends.
func (s *source) yieldLocks(ctx context.Context, pid uint32, yielded *atomic.Bool) {
	for wait.Sleep(ctx, yieldInterval) && !yielded.Load() {
		if err := s.watchLocks(ctx, pid, yielded); err != nil && ctx.Err() == nil {
			s.logger.Warn("cannot check whether the snapshot blocks another session", "error", err)
			wait.Sleep(ctx, time.Minute)
		}
	}
}

func (s *source) watchLocks(ctx context.Context, pid uint32, yielded *atomic.Bool) error {
	conn, err := s.connect(ctx, false)
	if err != nil {
		return err
	}
	defer connection.Close(conn)
	var waiters []struct{}
	wait.Until(ctx, yieldInterval, func() bool {
		waiters, err = catalog.Query[struct{}](ctx, conn, `SELECT FROM pg_locks WHERE
			CASE WHEN NOT granted AND locktype = 'relation' THEN $1 = ANY (pg_blocking_pids(pid)) END`, pid)
		return err != nil || len(waiters) > 0
	})
	if len(waiters) > 0 {
		yielded.Store(true)
		_, err = catalog.Query[struct{}](ctx, conn, `SELECT pg_terminate_backend(pid)
			FROM pg_stat_activity WHERE pid = $1 AND application_name = $2`, pid, s.application)
	}
	return err
}

// background runs body until stop, which waits for it.
func (s *source) background(body func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(s.lifetime)
	done := make(chan struct{})
	go func() {
		defer close(done)
		body(ctx)
	}()
	return func() {
		cancel()
		<-done
	}
}
