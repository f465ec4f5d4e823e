package log

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// StartAt deletes all records and restarts the log at an offset. A follower calls it if the leader
// has deleted the records that it needs next, or if the logs diverge before its log start offset.
// It waits until the change is durable. As with Truncate, the caller must not append meanwhile. On
// a full disk it returns env.ErrNoSpace and leaves the log empty, and the call may be retried.
//
// Source: Kafka's UnifiedLog.truncateFullyAndStartAt.
func (l *Log) StartAt(t *task.Task, offset kafka.Offset) error {
	l.prepareStart(t, offset)
	l.compaction.resets++
	if err := l.Truncate(t, l.logStartOffset); err != nil {
		return err
	}
	l.forbidSwaps(t)
	defer l.allowSwaps()
	l.truncating = true
	defer l.endTruncation()
	if offset < l.chain.Segments[0].Base {
		if err := l.removeAllObsolete(t); errors.Is(err, env.ErrNoSpace) {
			return err // a checkpoint that fails on a full disk loses nothing
		} else if err != nil {
			return l.startFailed(offset, err)
		}
	}
	l.acquireToTruncate(t, max(offset, l.chain.Segments[0].Base))
	defer l.maintenance.Release()
	if err := l.Failed(); err != nil {
		return err
	}
	if l.chain.Segments[0].Base <= offset && offset < l.LocalStartOffset() {
		// The segments still contain the offset. If it is within a batch, the log ends at that batch's
		// base offset.
		l.setStart(offset)
		if err := l.truncate(t, offset); err != nil {
			return l.startFailed(offset, err)
		}
		l.observe(observer.LogSettled)
	}
	if offset == l.logEndOffset {
		if l.HasOffloaded() {
			l.advanceStart(offset)
		}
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
		err = l.startWith(t, s, nil)
	}
	return l.startFailed(offset, err)
}

// startFailed takes the log directory offline if err is not nil.
func (l *Log) startFailed(offset kafka.Offset, err error) error {
	if err != nil && l.Failed() == nil {
		err = fmt.Errorf("reset %s to start at offset %d: %w", l.chain.Dir, offset, err)
		l.home.Journal.Fail(err)
	}
	return err
}

// setStart sets the log start offset. Recovery assumes that the offset never decreases within one
// incarnation of a log, so a decrease gives the log a new incarnation number.
func (l *Log) setStart(offset kafka.Offset) {
	l.observe(observer.LogResetting)
	if offset < l.LocalStartOffset() {
		l.incarnation = l.home.Journal.Unique()
	}
	l.logStartOffset, l.flushedStartOffset, l.pendingStarts = offset, offset, nil
	l.offloadedEnd = 0
}

// removeAllObsolete removes the obsolete segments without delay, because new segments may reuse
// their names.
func (l *Log) removeAllObsolete(t *task.Task) error {
	for len(l.obsolete) > 0 {
		err := l.Failed()
		if err == nil && l.home.Journal.Committed() >= l.obsolete[0].after {
			err = l.removeObsolete()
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

// startWith replaces the segments of an empty log by the newly created segment s. It syncs the new
// files, commits a State, and only then removes the old files, so that the change is atomic across
// a crash. install, if not nil, completes the log's state just before that commit.
func (l *Log) startWith(t *task.Task, s *segment.Segment, install func()) error {
	s.Created, s.Jitter = l.home.Clock.Wall(), l.randomJitter()
	l.notifyChange()
	sync := func() error { return l.chain.Sync(t) }
	if err := fileio.Retry(t, sync); err != nil {
		return err
	}
	before, backwards := l.chain.Segments[:len(l.chain.Segments)-1], s.Base < l.logEndOffset
	l.chain.Segments = []*segment.Segment{s}
	l.setStart(s.Base)
	l.logEndOffset, l.flushedEndOffset = s.Base, s.Base
	l.hold.end = 0
	l.snapshots, l.recentlyAborted = nil, nil
	l.epochs.Entries, l.epochs.Dirty = nil, true
	l.compaction.noteTruncation(kafka.NoOffset)
	l.producers.Clear()
	l.tail.Clear()
	l.reads.Clear()
	if install != nil {
		install()
	}
	l.notifyChange()
	l.syncedSequence, l.durable = l.home.Journal.Appended(), l.endPoint()
	if err := l.home.Journal.Await(t, l.journalState(l.state()), kafka.Never); err != nil {
		return err
	}
	l.observe(observer.LogSettled)
	for _, old := range before {
		if err := errors.Join(old.Retire(), old.Remove()); err != nil {
			return err
		}
	}
	if !backwards {
		for _, old := range before {
			if err := l.removeSnapshot(old.Base); err != nil {
				return err
			}
		}
		return nil
	}
	// The log will reuse these offsets, so their old files must not reappear after a crash.
	if err := l.dropSnapshots(t, kafka.NoOffset); err != nil {
		return err
	}
	l.chain.DirDirty = true
	return fileio.Retry(t, sync)
}
