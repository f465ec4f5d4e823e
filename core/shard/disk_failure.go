package shard

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/log"
)

// DiskFailed handles a disk error. A full disk fails only the write. After any other error, memory
// and disk may disagree, so the node halts without further acknowledgements and recovers at the
// next startup.
func (c *Context) DiskFailed(err error) {
	if c.DiskError != nil || IsFullDisk(err) {
		return
	}
	if c.Stopping && errors.Is(err, log.ErrClosed) {
		return // shutdown closed the log during an operation
	}
	c.DiskError = err
	c.World.Trace.Event("disk failed", err.Error(), int64(c.Index()), 0)
	c.World.Halt(fmt.Errorf("%w: %w", ErrLogDirectory, err))
}

// ErrLogDirectory halts a node whose disk has failed.
var ErrLogDirectory = errors.New("the log directory failed")

// IsFullDisk reports whether err only means that a write was rejected for lack of space. It returns
// false if the lack of space made a journal fail, which counts as an I/O failure.
func IsFullDisk(err error) bool {
	return errors.Is(err, env.ErrNoSpace) && !errors.Is(err, env.ErrIO)
}
