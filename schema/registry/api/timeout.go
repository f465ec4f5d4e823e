package api

import (
	"context"
	"sync"
	"time"
)

// lazyTimeout is context.WithDeadline, except that the timer starts when the context is first used.
// A lookup from memory never waits, so it needs no timer.
type lazyTimeout struct {
	parent   context.Context
	deadline time.Time

	once   sync.Once
	inner  context.Context
	cancel context.CancelFunc
}

// canceled stands in for a context that is stopped before its first use.
var canceled = func() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}()

func (c *lazyTimeout) started() context.Context {
	c.once.Do(func() { c.inner, c.cancel = context.WithDeadline(c.parent, c.deadline) })
	return c.inner
}

// stop cancels the context.
func (c *lazyTimeout) stop() {
	c.once.Do(func() { c.inner, c.cancel = canceled, func() {} })
	c.cancel()
}

func (c *lazyTimeout) Deadline() (time.Time, bool) { return c.started().Deadline() }
func (c *lazyTimeout) Done() <-chan struct{}       { return c.started().Done() }
func (c *lazyTimeout) Err() error                  { return c.started().Err() }
func (c *lazyTimeout) Value(key any) any           { return c.started().Value(key) }
