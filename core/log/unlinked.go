package log

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// scrubDetached restores the log's detached segments, if the directory listing in entries shows
// any. A segment is detached if its file was deleted or replaced while the log had it open. See
// Segment.Relink. The oldest segments are not restored, because their deletion is meant to free
// disk space; see DeletedEnd.
func (l *Log) scrubDetached(t *task.Task, entries []env.Entry) error {
	if !slices.ContainsFunc(l.chain.Segments,
		func(s *segment.Segment) bool { return s.IsDetached(entries) }) {
		return nil
	}
	if err := l.acquireQuiet(t, l.cursorAt(l.chain.Active())); err != nil {
		return err
	}
	defer l.maintenance.Release()
	return l.restoreDetached(t)
}

// listWritten lists the log's directory. It first writes the buffered appends, because a copy that
// has replaced the active segment's file is recognized by their absence.
func (l *Log) listWritten() ([]env.Entry, error) {
	_ = l.chain.Active().Flush() // they stay buffered, and a later write reports the error
	return l.home.Disk.List(l.chain.Dir)
}

// restoreBeforeClose restores the detached segments. If the log has not changed since it was
// opened, it skips the directory listing that finds them, unless a file is already known to be
// unlinked.
func (l *Log) restoreBeforeClose(t *task.Task) error {
	changed := l.stateSize != 0 || l.durable.Offset < l.logEndOffset
	if !slices.ContainsFunc(l.chain.Segments,
		func(s *segment.Segment) bool { return s.File != nil && (changed || s.IsUnlinked()) }) {
		return nil
	}
	return l.restoreDetached(t)
}

// restoreDetached restores the detached segments. If it cannot, it marks the log directory as
// failed, so that no more appends are acknowledged. The caller holds the maintenance lock.
func (l *Log) restoreDetached(t *task.Task) error {
	err := fileio.Retry(t, func() error {
		if l.chain.Deleting || l.Failed() != nil {
			return nil
		}
		entries, err := l.listWritten()
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
		start := l.deletedEndIn(entries)
		detached := slices.DeleteFunc(slices.Clone(l.chain.Segments),
			func(s *segment.Segment) bool { return s.Base < start || !s.IsDetached(entries) })
		for _, s := range detached {
			s.Acquire()
			defer s.Release()
		}
		if err = nil; len(entries) == 0 {
			err = l.restoreDirectory(t)
		}
		for i := 0; i < len(detached) && err == nil; i++ {
			err = l.restoreSegment(t, detached[i], entries)
		}
		return err
	})
	if err != nil {
		err = fmt.Errorf("check or restore the open segments of %s: %w", l.chain.Dir, err)
		l.home.Journal.Fail(err)
	}
	return err
}

// restoreDirectory recreates the partition's directory. Indexes are rebuilt when they are used.
func (l *Log) restoreDirectory(t *task.Task) error {
	if err := l.home.Disk.MakeDir(l.chain.Dir); err != nil && !errors.Is(err, env.ErrExist) {
		return err
	}
	if err := l.home.Disk.SyncDir(t, ""); err != nil {
		return err
	}
	l.epochs.Dirty = true
	return l.scrubMetadata(t)
}

func (l *Log) restoreSegment(t *task.Task, s *segment.Segment, entries []env.Entry) error {
	live := func() bool { return l.Failed() == nil && slices.Contains(l.chain.Segments, s) }
	return s.Relink(t, entries, live, func() {
		l.cold = coldRange{}
		l.home.noteRebuilt(s.Name)
	})
}
