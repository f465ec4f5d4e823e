package worker

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"odradek/connect/internal/task"
)

// thread implements task.Thread with a goroutine.
type thread struct {
	ctx       context.Context
	cancel    context.CancelFunc
	calls     chan task.Call
	results   chan error
	callbacks chan func()
	pending   int // calls whose result has not been received
	timer     *time.Timer
}

// pendingCallsMax is the capacity of the calls and results channels. It holds one regular call plus
// the final call from Stop, so that no send blocks.
const pendingCallsMax = 2

func newThread(ctx context.Context) *thread {
	t := &thread{calls: make(chan task.Call, pendingCallsMax),
		results:   make(chan error, pendingCallsMax),
		callbacks: make(chan func()), timer: time.NewTimer(0)}
	t.ctx, t.cancel = context.WithCancel(ctx)
	go t.serve()
	return t
}

// serve runs the calls. If a call panics or calls Goexit, a new goroutine takes over.
func (t *thread) serve() {
	failure := errors.New("connector called runtime.Goexit")
	defer func() {
		if value := recover(); value != nil {
			failure = fmt.Errorf("connector panicked: %v\n%s", value, debug.Stack())
		}
		if failure != nil {
			t.results <- failure
			go t.serve()
		}
	}()
	for call := range t.calls {
		t.results <- call(t.ctx)
	}
	failure = nil
}

func (t *thread) Start(call task.Call) {
	t.pending++
	t.calls <- call
}

func (t *thread) Wait(timeout time.Duration) (bool, error) {
	t.timer.Reset(timeout)
	select {
	case err := <-t.results:
		t.pending--
		return true, err
	case callback := <-t.callbacks:
		callback()
	case <-t.timer.C:
	}
	return false, nil
}

func (t *thread) OnLoop(f func() error) error {
	result := make(chan error, 1)
	select {
	case t.callbacks <- func() { result <- f() }:
		return <-result
	case <-t.ctx.Done():
		return t.ctx.Err()
	}
}

func (t *thread) Stop(last task.Call, timeout time.Duration) (err error) {
	t.cancel()
	t.Start(last)
	close(t.calls)
	t.timer.Reset(timeout)
	for ; t.pending > 0; t.pending-- {
		select {
		case err = <-t.results:
		case <-t.timer.C:
			return fmt.Errorf("still running %v after its context was cancelled; restart the worker "+
				"if it holds resources", timeout)
		}
	}
	return err
}
