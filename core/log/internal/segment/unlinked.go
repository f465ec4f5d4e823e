package segment

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Another process may delete, rename or replace the file of an open segment. Reads and appends
// still succeed, but the open handle is then the only way to reach the data. The log's scrub,
// RestoreOpenSegments and Close copy each such segment from its handle to a new file with the
// original name.

// restoreStepBytes is how much of a segment is copied at a time.
const restoreStepBytes = 1 << 20

// IsUnlinked reports whether the log file is open and known to be unlinked.
func (s *Segment) IsUnlinked() bool {
	return s.File != nil && s.File.Unlinked()
}

// holdsOnlyCopy reports whether the log file must stay open because it was unlinked, so that
// closing it would lose its data. Such files may use at most a quarter of the pool's limit, so that
// tasks waiting for a descriptor still get one.
func (s *Segment) holdsOnlyCopy() bool {
	f := s.Pool
	if s.onlyCopy || f.onlyCopies >= f.limit/4 || !s.IsUnlinked() {
		return s.onlyCopy
	}
	s.onlyCopy = true
	f.onlyCopies++
	return true
}

func (s *Segment) dropOnlyCopy() {
	if s.onlyCopy {
		s.onlyCopy = false
		s.Pool.onlyCopies--
	}
}

// IsDetached reports whether the open log file has been removed or replaced. entries is a sorted
// listing of its directory.
func (s *Segment) IsDetached(entries []env.Entry) bool {
	if s.File == nil || s.kept {
		return false
	}
	at, found := slices.BinarySearchFunc(entries, path.Base(s.Name),
		func(e env.Entry, name string) int { return cmp.Compare(e.Name, name) })
	// A corrupt segment whose file was replaced by one of the same size does not count as detached: an
	// operator may have put an intact copy there, which Relink would overwrite.
	return !found || entries[at].Size != s.File.Size() || !s.IsCorrupt() && s.IsUnlinked()
}

// Relink copies the segment from its open handle to a new file with the same name, and switches to
// that file. Appends continue meanwhile. The caller must have acquired the segment. entries is the
// listing of its directory.
//
// Relink calls live just before the switch, and discards the copy if live returns false. It calls
// switched right after the switch.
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
	if err = r.catchUpAndSync(t); err == nil { // copy most data before switchOver blocks other syncs
		err = r.switchOver(t, live, switched)
	}
	if s.File != file {
		_ = file.Close()           // the copy is discarded
		_ = disk.Remove(temporary) // if this fails, recovery ignores the .tmp file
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
	// copied is the number of bytes copied so far, and synced the number that are durable. rewrites is
	// the segment's Rewrites when copying began; if that changes, copying starts over.
	copied, synced int64
	rewrites       int
}

// catchUp copies until the copy has all of the segment's bytes. It does not block after its last
// check, so the copy is still complete when it returns.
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
	s.syncing.Acquire(t, runningSync)
	defer s.syncing.Release()
	if err := r.catchUpAndSync(t); err != nil {
		return err
	}
	if err := r.catchUp(t); err != nil {
		return err
	}
	if s.kept || !live() {
		return nil // the segment was deleted or replaced meanwhile
	}
	if err := s.Pool.Rename(s.Name+".tmp", s.Name); err != nil {
		return err
	}
	s.Pool.endLoan(s)
	s.dropOnlyCopy()
	s.detached, s.File = append(s.detached, s.File), r.file
	s.synced, s.written, s.reserved = r.synced, max(r.synced, 0), s.Size
	s.reads = verifiedReads{}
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
		_ = file.Close() // the data is in the new file, so a close error does not matter
	}
	s.detached = nil
}
