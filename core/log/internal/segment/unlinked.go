package segment

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
	"odradek/core/task"
)

// Another process may delete, rename or replace the file of an open segment. Reads and appends
// still succeed, but the handle is then the only way to the data. The log's scrub and Close check
// for such segments, and copy each from its handle to a new file with the original name.

// restoreStepBytes is how much of a segment is copied at a time.
const restoreStepBytes = 1 << 20

// IsUnlinked reports whether the log file is open and known to be unlinked.
func (s *Segment) IsUnlinked() bool {
	file, ok := s.File.(interface{ Unlinked() bool })
	return ok && file.Unlinked()
}

// holdsOnlyCopy reports whether the open log file must stay open until it is restored. That applies
// to at most a quarter of the pool's files, so that the queue for descriptors still advances.
func (s *Segment) holdsOnlyCopy() bool {
	f := s.Pool
	if s.onlyCopy || f.onlyCopies >= f.limit/4 || !s.IsUnlinked() {
		return s.onlyCopy
	}
	s.onlyCopy = true
	f.onlyCopies++
	return true
}

func (s *Segment) forgetOnlyCopy() {
	if s.onlyCopy {
		s.onlyCopy = false
		s.Pool.onlyCopies--
	}
}

// IsDetached reports whether the open log file is not the one in a listing of its directory.
func (s *Segment) IsDetached(entries []env.Entry) bool {
	if s.File == nil || s.kept {
		return false
	}
	at, found := slices.BinarySearchFunc(entries, path.Base(s.Name),
		func(e env.Entry, name string) int { return cmp.Compare(e.Name, name) })
	// An operator may have replaced a corrupt file with an intact one.
	return !found || entries[at].Size != s.File.Size() || !s.IsCorrupt() && s.IsUnlinked()
}

// Relink copies the segment from its open handle to a new file with the same name, and switches to
// that file. Appends continue meanwhile. The caller must have acquired the segment. entries is the
// listing of its directory. Relink skips the switch if live returns false, and otherwise calls
// switched right after it.
func (s *Segment) Relink(t *task.Task, entries []env.Entry, live func() bool,
	switched func()) error {
	disk, temporary := s.Pool.Disk, s.Name+".tmp"
	if err := fileio.RemoveIfExists(disk, temporary); err != nil {
		return err
	}
	file, err := disk.Create(temporary)
	if err != nil {
		return s.Pool.noteError(err)
	}
	r := restoration{segment: s, file: file, buffer: make([]byte, restoreStepBytes)}
	if err = r.catchUpAndSync(t); err == nil { // most of the work, while commits can still sync
		err = r.switchOver(t, live, switched)
	}
	if s.File != file {
		_ = file.Close()           // the copy is discarded
		_ = disk.Remove(temporary) // recovery ignores a leftover
	}
	listed := slices.ContainsFunc(entries,
		func(e env.Entry) bool { return e.Name == path.Base(s.Name) })
	if errors.Is(err, io.ErrUnexpectedEOF) && listed && !s.IsUnlinked() {
		return nil // the file was truncated in place, which is corruption like any other
	}
	return err
}

// restoration is a copy of a segment's log file in progress.
type restoration struct {
	segment *Segment
	file    env.File
	buffer  []byte
	// copied and synced are sizes of the copy. The copy is valid while the segment's Rewrites equals
	// rewrites.
	copied, synced int64
	rewrites       int
}

// catchUp copies until the copy is complete, and returns without blocking again.
func (r *restoration) catchUp(t *task.Task) error {
	for s := r.segment; ; {
		if r.rewrites != s.Rewrites {
			r.copied, r.synced, r.rewrites = 0, -1, s.Rewrites
		}
		if err := s.Flush(); err != nil || r.copied >= s.Size {
			return err
		}
		p, at := r.buffer[:min(s.Size-r.copied, restoreStepBytes)], kafka.Position(r.copied)
		n, err := s.File.ReadNow(p, at)
		if errors.Is(err, env.ErrCold) {
			n, err = s.File.ReadAt(t, p, at)
		}
		if err == nil && n < len(p) {
			err = fmt.Errorf("read %s at %d: %w", s.Name, at, io.ErrUnexpectedEOF)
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

// switchOver renames the copy to the segment's name. It excludes concurrent syncs of the segment,
// so that all data that was durable in the old file is durable in the new one.
func (r *restoration) switchOver(t *task.Task, live func() bool, switched func()) error {
	s := r.segment
	s.syncing.Acquire(t)
	defer s.syncing.Release()
	if err := r.catchUpAndSync(t); err != nil {
		return err
	}
	if err := r.catchUp(t); err != nil {
		return err
	}
	if s.kept || !live() {
		return nil // it was deleted meanwhile
	}
	if err := s.Pool.Rename(s.Name+".tmp", s.Name); err != nil {
		return err
	}
	s.Pool.endLoan(s)
	s.forgetOnlyCopy()
	s.detached, s.File = append(s.detached, s.File), r.file
	s.synced, s.written, s.reserved = r.synced, max(r.synced, 0), s.Size
	switched()
	dir := path.Dir(s.Name)
	if err := s.Pool.SyncDir(t, dir); err != nil {
		s.syncFailed = fmt.Errorf("sync directory %s: %w", dir, err)
	}
	return s.syncFailed
}

// closeDetached closes the handles that were replaced, once no task reads them.
func (s *Segment) closeDetached() {
	for _, file := range s.detached {
		_ = file.Close() // it was copied
	}
	s.detached = nil
}
