package shard

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/log"
)

// DiskFailed decides what an error of the disk means. A full disk refuses the
// append and nothing else. After any other failure what is in memory and what
// is on the platter may differ, so the node gives up: nothing more is
// acknowledged, and a restart finds out what is there.
func (s *Context) DiskFailed(err error) {
	if s.DiskError != nil || IsFullDisk(err) {
		return
	}
	if s.Stopping && errors.Is(err, log.ErrClosed) {
		return // the stop has closed it, and something was still under way
	}
	s.DiskError = err
	s.World.Trace.Event("disk failed", err.Error(), int64(s.Index()), 0)
	s.World.Halt(fmt.Errorf("%w: %w", ErrLogDirectory, err))
}

// ErrLogDirectory ends a node whose disk has failed.
var ErrLogDirectory = errors.New("the log directory failed")

// IsFullDisk reports whether an error only says that something was not written.
// A journal that failed for want of room has failed all the same.
func IsFullDisk(err error) bool {
	return errors.Is(err, env.ErrNoSpace) && !errors.Is(err, env.ErrIO)
}
