package simserve

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"sync/atomic"
	"time"
)

// limitedWriter keeps output that is not being read from blocking the end of a campaign.
type limitedWriter struct {
	campaign  *campaign
	to        io.Writer
	hurried   <-chan struct{}
	abandoned atomic.Bool
}

// limitWrites returns a writer that waits for at most flushTimeout once hurried is done. After such
// a wait has expired, it discards all data.
func (c *campaign) limitWrites(hurried context.Context, to io.Writer) io.Writer {
	return &limitedWriter{campaign: c, to: to, hurried: hurried.Done()}
}

// Write implements io.Writer.
func (w *limitedWriter) Write(data []byte) (int, error) {
	if w.abandoned.Load() {
		return len(data), nil
	}
	data = bytes.Clone(data) // the write may outlast this call
	done := make(chan error, 1)
	go func() {
		_, err := w.to.Write(data)
		done <- err
	}()
	c := w.campaign
	var stalled <-chan time.Time
	if c.plan != nil {
		stalled = time.After(max(c.plan.Timeout, flushTimeout))
	}
	select {
	case err := <-done:
		return len(data), err
	case <-stalled:
		c.fail(fmt.Errorf("the log has not been read within the --timeout of %v", c.plan.Timeout))
		c.hurry()
	case <-w.hurried:
	}
	select {
	case err := <-done:
		return len(data), err
	case <-time.After(flushTimeout):
		w.abandoned.Store(true)
		return len(data), nil
	}
}
