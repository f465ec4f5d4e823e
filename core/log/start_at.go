package log

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// StartAt drops all that the log has, and has it go on at an offset. A follower calls it when the
// leader has nothing left of what comes next, or when their logs part before this one begins. It
// waits until that is durable. As with Truncate, nothing may be appended meanwhile. On a full disk
// it is ErrNoSpace and the log is empty, and the same may be asked again.
//
// Source: Kafka's UnifiedLog.truncateFullyAndStartAt.
func (l *Log) StartAt(t *task.Task, offset kafka.Offset) error {
	l.compaction.resets++
	if err := l.Truncate(t, l.logStartOffset); err != nil {
		return err
	}
	l.forbidSwaps(t)
	defer l.allowSwaps()
	l.truncating = true
	defer func() { l.truncating = false }()
	if offset < l.chain.Segments[0].Base {
		if err := l.removeAllDoomed(t); errors.Is(err, env.ErrNoSpace) {
			return err // a checkpoint may be refused, and has forgotten nothing then
		} else if err != nil {
			return l.startFailed(offset, err)
		}
	}
	l.acquireToCut(t, max(offset, l.chain.Segments[0].Base))
	defer l.maintenance.Release()
	if err := l.Failed(); err != nil {
		return err
	}
	if l.chain.Segments[0].Base <= offset && offset < l.logStartOffset {
		// The files still have that offset. Within a batch the log then ends where that begins.
		l.setStart(offset)
		if err := l.truncate(t, offset); err != nil {
			return l.startFailed(offset, err)
		}
	}
	if offset == l.logEndOffset {
		if err := l.AwaitFlushed(t, offset, kafka.Never); err != nil {
			return err
		}
		return l.home.Journal.Await(t, l.home.Journal.Appended(), kafka.Never)
	}
	if err := l.ensureDirectory(); err != nil {
		return l.writeFailed(err)
	}
	s, err := l.chain.AddUnordered(offset)
	if errors.Is(err, env.ErrNoSpace) {
		return err
	}
	if err == nil {
		err = l.startWith(t, s)
	}
	return l.startFailed(offset, err)
}

// startFailed fails the journal, if there is an error.
func (l *Log) startFailed(offset kafka.Offset, err error) error {
	if err != nil && l.Failed() == nil {
		err = fmt.Errorf("reset %s to start at offset %d: %w", l.chain.Dir, offset, err)
		l.home.Journal.Fail(err)
	}
	return err
}

// setStart moves logStartOffset either way. To a recovery it only moves up, so a log whose start
// moves down is another incarnation.
func (l *Log) setStart(offset kafka.Offset) {
	if offset < l.logStartOffset {
		l.incarnation = l.home.Journal.Unique()
	}
	l.logStartOffset, l.flushedStartOffset, l.movedStarts = offset, offset, nil
}

// removeAllDoomed removes at once the files that would go later: new ones may get their names.
func (l *Log) removeAllDoomed(t *task.Task) error {
	for len(l.doomed) > 0 {
		err := l.Failed()
		if err == nil && l.home.Journal.Committed() >= l.doomed[0].after {
			err = l.removeDoomed()
		} else if err == nil {
			if err = l.checkpoint(t); err == nil {
				err = l.home.Journal.Await(t, l.home.Journal.Appended(), kafka.Never)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// startWith gives an empty log another first segment, which was just made. The journal comes after
// the new files and before the old ones go: what a crash leaves is the log before it, or after it.
func (l *Log) startWith(t *task.Task, s *segment.Segment) error {
	s.Created, s.Jitter = l.home.Clock.Wall(), l.drawJitter()
	sync := func() error { return l.chain.Sync(t) }
	if err := fileio.Retry(t, sync); err != nil {
		return err
	}
	before, back := l.chain.Segments[:len(l.chain.Segments)-1], s.Base < l.logEndOffset
	l.chain.Segments = []*segment.Segment{s}
	l.setStart(s.Base)
	l.logEndOffset, l.flushedEndOffset = s.Base, s.Base
	l.notifyChange()
	l.snapshots, l.recentlyAborted = nil, nil
	l.epochs.Entries, l.epochs.Dirty = nil, true
	l.compaction.cut(kafka.NoOffset)
	l.producers.Clear()
	l.tail.Clear()
	l.reads.Clear()
	l.syncedSequence, l.durable = l.home.Journal.Appended(), l.pointNow()
	if err := l.home.Journal.Await(t, l.journalState(l.state()), kafka.Never); err != nil {
		return err
	}
	for _, old := range before {
		if err := errors.Join(old.Retire(), old.Remove()); err != nil {
			return err
		}
	}
	if !back {
		return nil
	}
	// The log will come to those offsets again: their files must not come back after a crash.
	if err := l.dropSnapshots(t, kafka.NoOffset); err != nil {
		return err
	}
	l.chain.DirDirty = true
	return fileio.Retry(t, sync)
}
