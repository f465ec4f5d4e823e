package simserve

import (
	"context"
	"io"
	"sync"
	"time"
)

// flushTimeout limits the wait for blocked output after a signal or a timeout.
const flushTimeout = 2 * time.Second

// spool writes lines on another goroutine. Events are printed with the cluster's lock held, so a
// reader that stops reading would otherwise stop the cluster.
type spool struct {
	wake chan struct{}
	done chan error

	mu      sync.Mutex
	pending []byte
}

// newSpool returns a spool that calls fail with the first error of to.
func newSpool(to io.Writer, fail func(error)) *spool {
	s := &spool{wake: make(chan struct{}, 1), done: make(chan error, 1)}
	go func() {
		defer close(s.done)
		for range s.wake {
			if _, err := to.Write(s.take()); err != nil {
				fail(err)
				s.done <- err
				return
			}
		}
	}()
	return s
}

func (s *spool) add(line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.pending) == 0 {
		s.wake <- struct{}{} // the previous signal was received before take
	}
	s.pending = append(s.pending, line+"\n"...)
}

func (s *spool) take() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	data := s.pending
	s.pending = nil
	return data
}

// backlog returns the number of bytes that are waiting.
func (s *spool) backlog() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.pending)
}

// close waits until all lines are written, or until shortly after ctx is done.
func (s *spool) close(ctx context.Context) error {
	close(s.wake)
	select {
	case err := <-s.done:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-s.done:
		return err
	case <-time.After(flushTimeout):
		return ctx.Err()
	}
}
