package log

import (
	"errors"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// flushHold is the state of HoldFlush.
type flushHold struct {
	// count is the number of unreleased holds.
	count int
	// end is the offset that the flushed end offset would have reached without them, or 0.
	end kafka.Offset
}

// HoldFlush keeps FlushedEndOffset from advancing until release is called, once. Appends continue.
// The caller can thus make a fact about the log durable before more records are acknowledged.
func (l *Log) HoldFlush() (release func()) {
	l.hold.count++
	return func() {
		l.hold.count--
		if l.hold.count > 0 {
			return
		}
		end := l.hold.end
		l.hold.end = 0
		if l.Failed() == nil {
			l.advanceFlushed(end)
		}
		l.flushed.Broadcast()
	}
}

// holdUntilCheckpoint holds the flushed end offset until a durable State lists the active segment.
func (l *Log) holdUntilCheckpoint() {
	release := l.HoldFlush()
	l.home.Loop.Spawn("checkpoint a held log", func(t *task.Task) {
		defer release()
		for l.Failed() == nil {
			j := l.home.Journal
			err := l.Checkpoint(t)
			switch {
			case err == nil:
				_ = j.Await(t, j.Appended(), kafka.Never) // fails only if the journal has
				return
			case errors.Is(err, env.ErrNoSpace) && !errors.Is(err, env.ErrIO):
				t.Sleep(segment.SpaceRetryInterval)
			default:
				j.Fail(err)
			}
		}
	})
}

// announceRecords is called before the log end offset rises.
func (l *Log) announceRecords() {
	if l.logEndOffset == 0 && l.home.OnFirstRecords != nil {
		l.home.OnFirstRecords(l, l.partition)
	}
}

// prepareStart waits until the log may restart at an offset, which counts as flushed at once.
func (l *Log) prepareStart(t *task.Task, offset kafka.Offset) {
	if offset > 0 && l.Failed() == nil {
		l.announceRecords()
	}
	for l.hold.count > 0 && l.Failed() == nil {
		_ = l.flushed.Wait(t, kafka.Never, "a held log") // cannot fail without a deadline
	}
}
