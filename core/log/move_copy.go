package log

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// stepsPerSync is the number of writes between two syncs of a copied file. A large backlog of
// unsynced data would delay the journal commits on the target disk.
const stepsPerSync = 32

// segmentCopy is the copy progress of one segment. The segment's files are append-only as long as
// Segment.Rewrites equals rewrites.
type segmentCopy struct {
	segment  *segment.Segment
	rewrites int
	// For each file in contentsOf, copied is the number of bytes that were copied and synced, and
	// created is set if the copy exists.
	copied  [4]int64
	created [4]bool
	// snapshot identifies the copied producer snapshot, if hasSnapshot is set.
	snapshot    producer.SnapshotSum
	hasSnapshot bool
}

// content is one file of a segment: stored bytes in the file, followed by pending ones in memory.
type content struct {
	name, suffix string
	stored       int64
	pending      []byte
}

func (c content) size() int64 { return c.stored + int64(len(c.pending)) }

func contentsOf(s *segment.Segment) [4]content {
	of := func(x *index.Index, suffix string) content {
		return content{x.Name, suffix, x.StoredBytes(), x.PendingBytes()}
	}
	return [4]content{{name: s.Name, suffix: filename.LogSuffix, stored: s.Size - s.BufferedBytes},
		of(&s.Offsets.Index, filename.IndexSuffix), of(&s.Times.Index, filename.TimeIndexSuffix),
		of(&s.Aborted.Index, filename.TransactionIndexSuffix)}
}

// Copy brings the copy up to date, apart from changes during the call, and syncs it. It reads
// stepBytes at a time, and calls pace after each step. pace may block, or return an error to stop
// Copy.
//
// ErrInterrupted means that the log is being truncated or compacted. Copy may be called again after
// any error.
func (m *Move) Copy(t *task.Task, stepBytes int, pace func(bytes int64) error) error {
	l := m.log
	m.source, l.move.copying = l.home, true
	m.buffer = slices.Grow(m.buffer[:0], stepBytes)[:stepBytes]
	if err := m.check(); err != nil {
		return err
	}
	if err := l.ensureDirectory(); err != nil {
		return l.writeFailed(err)
	}
	if err := m.copySegments(t, pace); err != nil {
		return err
	}
	l.maintenance.Acquire(t, otherMaintenance)
	defer l.maintenance.Release()
	return m.syncSource(t)
}

// check returns an error if the move cannot continue now.
func (m *Move) check() error {
	l := m.log
	err := cmp.Or(l.Failed(), m.target.Journal.Failed())
	if err == nil && (l.compaction.running || l.compaction.forbidden > 0) {
		return ErrInterrupted
	}
	return err
}

// syncSource syncs the source log in order to detect a failed writeback. After such a failure, the
// move may have copied stale bytes from the device. The caller holds the maintenance lock.
func (m *Move) syncSource(t *task.Task) error {
	if err := m.check(); err != nil {
		return err
	}
	err := m.log.chain.Sync(t)
	if errors.Is(err, env.ErrIO) {
		m.source.Journal.Fail(err)
	}
	return err
}

// isCurrent reports whether the log still has the bytes that were copied.
func (m *Move) isCurrent(c *segmentCopy) bool {
	chain, s := &m.log.chain, c.segment
	return s.Rewrites == c.rewrites && chain.Segments[chain.Find(s.Base)] == s
}

func (m *Move) copySegments(t *task.Task, pace func(int64) error) error {
	if err := m.planCopies(); err != nil {
		return err
	}
	for _, c := range m.copies {
		err := m.copySegment(t, c, pace)
		// ignore errors of an outdated copy: its source files may be gone
		if err != nil && m.isCurrent(c) {
			return cmp.Or(m.check(), err)
		}
	}
	return nil
}

// planCopies removes the files of outdated copies, and lists one copy for each segment.
func (m *Move) planCopies() error {
	current := map[*segment.Segment]*segmentCopy{}
	for _, c := range m.copies {
		m.source.sometimes("a copied segment is truncated or deleted", !m.isCurrent(c))
		if m.isCurrent(c) {
			current[c.segment] = c
			continue
		}
		for _, suffix := range []string{filename.LogSuffix, filename.IndexSuffix,
			filename.TimeIndexSuffix, filename.TransactionIndexSuffix, filename.SnapshotSuffix} {
			name := filename.Of(m.dir, c.segment.Base, suffix)
			if err := fileio.RemoveIfExists(m.target.Disk, name); err != nil {
				return m.targetError(err)
			}
		}
	}
	m.copies = nil
	for _, s := range m.log.chain.Segments {
		m.copies = append(m.copies, cmp.Or(current[s], &segmentCopy{segment: s, rewrites: s.Rewrites}))
	}
	return nil
}

func (m *Move) copySegment(t *task.Task, c *segmentCopy, pace func(int64) error) error {
	if err := m.check(); err != nil || !m.isCurrent(c) {
		return err
	}
	for i, from := range contentsOf(c.segment) {
		if from.size() == c.copied[i] &&
			(c.created[i] || from.suffix == filename.TransactionIndexSuffix) {
			continue
		}
		to, err := fileio.OpenOrCreate(m.target.Disk, filename.Of(m.dir, c.segment.Base, from.suffix))
		if err != nil {
			return m.targetError(err)
		}
		err = m.copyContent(t, from, to, &c.copied[i], pace)
		// Sync even after an error: the kernel may drop a writeback error once the file is closed.
		if err = errors.Join(err, m.targetError(errors.Join(to.Sync(t), to.Close()))); err != nil {
			return err
		}
		c.created[i] = true
	}
	return m.copySnapshot(t, c)
}

// copyContent copies a file from position *at to its end, and advances *at.
func (m *Move) copyContent(t *task.Task, from content, to env.File, at *int64,
	pace func(int64) error) error {
	file, err := m.source.Disk.Open(from.name)
	if err == nil {
		defer file.Close()
	} else if *at < from.stored &&
		(from.suffix == filename.LogSuffix || !errors.Is(err, env.ErrNotExist)) {
		return err
	}
	for step := 1; *at < from.size(); step++ {
		data := from.pending[max(*at-from.stored, 0):]
		if *at < from.stored {
			data = m.buffer[:min(int64(len(m.buffer)), from.stored-*at)]
			if err := from.read(t, file, data, *at); err != nil {
				return err
			}
		}
		if m.target.Disk.Full() {
			return env.ErrNoSpace
		}
		err := to.WriteAt(data, kafka.Position(*at))
		if err == nil && step%stepsPerSync == 0 {
			err = to.Sync(t)
		}
		if err != nil {
			return m.targetError(err)
		}
		to.StartWriteback(kafka.Position(*at), int64(len(data)))
		*at += int64(len(data))
		if err := pace(int64(len(data))); err != nil {
			return err
		}
	}
	return nil
}

// read fills data from the file at position at. Bytes missing from an index file are copied as
// zeros, so that the copied index later fails its check and is rebuilt. file is nil if the file is
// missing.
func (c content) read(t *task.Task, file env.File, data []byte, at int64) (err error) {
	n := 0
	if file != nil {
		n, err = file.ReadAt(t, data, kafka.Position(at))
	}
	if err != nil || n < len(data) && c.suffix == filename.LogSuffix {
		return fmt.Errorf("read %s at %d: %w", c.name, at, cmp.Or(err, ErrCorrupt))
	}
	clear(data[n:])
	return nil
}

// copySnapshot copies the producer snapshot at the start of a segment, if there is one.
func (m *Move) copySnapshot(t *task.Task, c *segmentCopy) error {
	recorded := c.segment.Snapshot
	replaced := recorded.IsRecorded() && recorded != c.snapshot
	if c.hasSnapshot && !replaced {
		return nil
	}
	l, base := m.log, c.segment.Base
	name := filename.Of(m.dir, base, filename.SnapshotSuffix)
	if pending, ok := l.pendingSnapshotAt(base); ok {
		sum, err := pending.WriteSnapshot(t, m.target.Disk, name)
		c.snapshot = sum
		c.hasSnapshot = err == nil
		return m.targetError(err)
	}
	file, err := m.source.Disk.Open(filename.Of(l.chain.Dir, base, filename.SnapshotSuffix))
	if errors.Is(err, env.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // it was only read
	var unreadable error
	err = fileio.ReplaceChunked(t, m.target.Disk, name, name+".tmp",
		func(w *fileio.ChunkWriter) error {
			unreadable = fileio.ReadChunked(t, file, w.Append)
			return unreadable
		})
	if unreadable != nil {
		return unreadable
	}
	c.snapshot = recorded
	c.hasSnapshot = err == nil
	return m.targetError(err)
}
