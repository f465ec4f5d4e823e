package log

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Another process may delete, rename or replace the file of an open segment. Reads and appends
// still succeed, but the handle is then the only way to the data. The scrub and Close look for such
// segments, and copy each from its handle to a new file of its name.

// restoreStepBytes is how much of a segment is copied at a time.
const restoreStepBytes = 1 << 20

// isUnlinked reports whether the log file is open, and known to have no name.
func (s *segment) isUnlinked() bool {
	file, ok := s.file.(interface{ Unlinked() bool })
	return ok && file.Unlinked()
}

// holdsOnlyCopy reports whether the open log file must stay open until it is restored. That applies
// to at most a quarter of the home's files, so that the queue for descriptors still advances.
func (s *segment) holdsOnlyCopy() bool {
	f := s.disk
	if s.onlyCopy || f.onlyCopies >= f.most/4 || !s.isUnlinked() {
		return s.onlyCopy
	}
	s.onlyCopy = true
	f.onlyCopies++
	return true
}

func (s *segment) forgetOnlyCopy() {
	if s.onlyCopy {
		s.onlyCopy = false
		s.disk.onlyCopies--
	}
}

// isDetached reports whether the open log file is not the one in a listing of its directory.
func (s *segment) isDetached(entries []env.Entry) bool {
	if s.file == nil || s.kept {
		return false
	}
	at, found := slices.BinarySearchFunc(entries, path.Base(s.name),
		func(e env.Entry, name string) int { return cmp.Compare(e.Name, name) })
	// An operator may have replaced a corrupt file with an intact one.
	return !found || entries[at].Size != s.file.Size() || len(s.corrupt) == 0 && s.isUnlinked()
}

// scrubDetached restores the detached segments if a listing suggests that there are any.
func (l *Log) scrubDetached(t *task.Task, entries []env.Entry) error {
	if !slices.ContainsFunc(l.chain.segments, func(s *segment) bool { return s.isDetached(entries) }) {
		return nil
	}
	if err := l.acquireQuiet(t, l.cursorAt(l.chain.active())); err != nil {
		return err
	}
	defer l.maintenance.release()
	return l.restoreDetached(t)
}

// restoreBeforeClose restores the detached segments. It does not list the directory of a log that
// has not changed, unless a file is known to be unlinked.
func (l *Log) restoreBeforeClose(t *task.Task) error {
	changed := l.stateSize != 0 || l.durable.offset < l.logEndOffset
	if !slices.ContainsFunc(l.chain.segments,
		func(s *segment) bool { return s.file != nil && (changed || s.isUnlinked()) }) {
		return nil
	}
	return l.restoreDetached(t)
}

// restoreDetached restores the detached segments, or else fails the log directory, so that no more
// appends are acknowledged. The maintenance lock is held.
func (l *Log) restoreDetached(t *task.Task) error {
	err := retry(t, func() error {
		if l.chain.leaving || l.Failed() != nil {
			return nil
		}
		entries, err := l.home.Disk.List(l.chain.dir)
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
		detached := slices.DeleteFunc(slices.Clone(l.chain.segments),
			func(s *segment) bool { return !s.isDetached(entries) })
		for _, s := range detached {
			s.acquire()
			defer s.release()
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
		err = fmt.Errorf("check or restore the open segments of %s: %w", l.chain.dir, err)
		l.home.Journal.Fail(err)
	}
	return err
}

// restoreDirectory recreates the partition's directory. Indexes are rebuilt when they are used.
func (l *Log) restoreDirectory(t *task.Task) error {
	if err := l.home.Disk.MakeDir(l.chain.dir); err != nil && !errors.Is(err, env.ErrExist) {
		return err
	}
	if err := l.home.Disk.SyncDir(t, ""); err != nil {
		return err
	}
	l.epochs.changed = true
	return l.scrubMetadata(t)
}

// restoreSegment copies an acquired segment to a new file, and switches to that. Appends continue.
func (l *Log) restoreSegment(t *task.Task, s *segment, entries []env.Entry) error {
	disk, temporary := s.disk.Disk, s.name+".tmp"
	if err := removeIfThere(disk, temporary); err != nil {
		return err
	}
	file, err := disk.Create(temporary)
	if err != nil {
		return s.disk.noteError(err)
	}
	r := restoration{segment: s, file: file, buffer: make([]byte, restoreStepBytes)}
	if err = r.catchUpAndSync(t); err == nil { // most of the work, while commits can still sync
		err = r.switchOver(t, l)
	}
	if s.file != file {
		_ = file.Close()           // the copy is discarded
		_ = disk.Remove(temporary) // recovery ignores a leftover
	}
	listed := slices.ContainsFunc(entries,
		func(e env.Entry) bool { return e.Name == path.Base(s.name) })
	if errors.Is(err, io.ErrUnexpectedEOF) && listed && !s.isUnlinked() {
		return nil // the file was truncated in place, which is corruption like any other
	}
	return err
}

// restoration is a copy of a segment's log file in progress.
type restoration struct {
	segment *segment
	file    env.File
	buffer  []byte
	// copied and synced are sizes of the copy, which is valid while the segment has these rewrites.
	copied, synced int64
	rewrites       int
}

// catchUp copies until nothing is left. It does not block after it has found that out.
func (r *restoration) catchUp(t *task.Task) error {
	for s := r.segment; ; {
		if r.rewrites != s.rewrites {
			r.copied, r.synced, r.rewrites = 0, -1, s.rewrites
		}
		if err := s.writeOut(); err != nil || r.copied >= s.size {
			return err
		}
		p, at := r.buffer[:min(s.size-r.copied, restoreStepBytes)], kafka.Position(r.copied)
		n, err := s.file.ReadNow(p, at)
		if errors.Is(err, env.ErrCold) {
			n, err = s.file.ReadAt(t, p, at)
		}
		if err == nil && n < len(p) {
			err = fmt.Errorf("read %s at %d: %w", s.name, at, io.ErrUnexpectedEOF)
		}
		if err == nil {
			err = r.file.WriteAt(p, at)
		}
		if err != nil {
			return err
		}
		if r.copied += int64(n); n == restoreStepBytes {
			t.Yield()
		}
	}
}

func (r *restoration) catchUpAndSync(t *task.Task) error {
	if err := r.catchUp(t); err != nil {
		return err
	}
	r.synced = r.copied
	return r.file.Sync(t)
}

// switchOver gives the copy the segment's name. It keeps syncs of the segment out, so that whatever
// was durable in the old file is durable in the new one.
func (r *restoration) switchOver(t *task.Task, l *Log) error {
	s := r.segment
	s.syncing.acquire(t)
	defer s.syncing.release()
	if err := r.catchUpAndSync(t); err != nil {
		return err
	}
	if err := r.catchUp(t); err != nil {
		return err
	}
	if s.kept || l.Failed() != nil || !slices.Contains(l.chain.segments, s) {
		return nil // it was deleted meanwhile
	}
	if err := s.disk.Rename(s.name+".tmp", s.name); err != nil {
		return err
	}
	s.disk.endLoan(s)
	s.forgetOnlyCopy()
	s.detached, s.file = append(s.detached, s.file), r.file
	s.synced, s.written, s.reserved = r.synced, max(r.synced, 0), s.size
	l.cold = coldRange{}
	l.home.noteRebuilt(s.name)
	if err := s.disk.SyncDir(t, l.chain.dir); err != nil {
		s.syncFailed = fmt.Errorf("sync directory %s: %w", l.chain.dir, err)
	}
	return s.syncFailed
}

// closeDetached closes the handles that were replaced, once no task reads them.
func (s *segment) closeDetached() {
	for _, file := range s.detached {
		_ = file.Close() // it was copied
	}
	s.detached = nil
}
