package log

import (
	"errors"
	"slices"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/segment"
	"odradek/core/log/internal/textfile"
	"odradek/core/task"
)

// Switch completes the copy and makes the log use it. After an error the log stays where it was,
// and Copy and Switch may be called again. The leader epoch must not change during the call.
//
// After success, appends stay paused until End. If the source's journal has failed by then, the old
// log may reappear at the next startup, so the caller must first record which copy is current.
func (m *Move) Switch(t *task.Task) error {
	l := m.log
	l.maintenance.Acquire(t, otherMaintenance)
	if err := m.check(); err != nil {
		l.maintenance.Release()
		return err
	}
	l.move.frozen, l.move.paused = true, true
	a := m.newArrival()
	err := m.completeCopy(t)
	l.maintenance.Release() // a commit may have to wait for a checkpoint of this log
	if err == nil {
		err = m.source.Journal.Await(t, m.source.Journal.Appended(), kafka.Never)
	}
	if err == nil {
		err = m.commit(t, a)
	}
	l.move.frozen, l.move.paused = false, err == nil
	l.move.resumed.Broadcast()
	if l.Failed() != nil {
		l.Abandon()
	} else if l.logStartOffset > a.start {
		// finish a DeleteRecords call that arrived while the log was frozen
		l.advanceStart(l.logStartOffset)
	}
	return err
}

// completeCopy makes the copy of a frozen log complete and durable.
func (m *Move) completeCopy(t *task.Task) error {
	l, disk := m.log, m.target.Disk
	if err := m.syncSource(t); err != nil {
		return err
	}
	if err := m.copySegments(t, func(int64) error { return nil }); err != nil {
		return err
	}
	if slices.ContainsFunc(m.copies, func(c *segmentCopy) bool { return !m.isCurrent(c) }) {
		return ErrInterrupted // the scrub has rebuilt an index since it was copied
	}
	err := fileio.Replace(t, disk, m.dir+"/"+filename.LeaderEpochs, l.epochs.Encode())
	if err == nil {
		err = fileio.Replace(t, disk, m.dir+"/"+filename.PartitionMetadata,
			textfile.EncodeMetadata(l.partition.Topic))
	}
	if err == nil && l.HasOffloaded() {
		err = fileio.Replace(t, disk, m.dir+"/"+filename.Offloaded, l.encodeMarker())
	}
	if err == nil {
		err = m.freeName(t)
	}
	for _, dir := range []string{m.dir, ""} {
		if err == nil {
			err = disk.SyncDir(t, dir)
		}
	}
	return m.targetError(err)
}

// freeName moves aside a directory of the target that has the log's name.
func (m *Move) freeName(t *task.Task) error {
	_, err := fileio.List(t, m.target.Disk, m.log.chain.Dir)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	if err == nil {
		_, err = m.log.renameToStray(m.target.Disk)
	}
	return err
}

// arrival holds a log's first State in the target's journal. Until the log has switched, arrival
// acts as the journal.Owner of that State. Afterwards it forwards the journal's calls to the log.
type arrival struct {
	log         *Log
	writer      *journal.Writer
	incarnation uint64
	synced      journal.Sequence
	start       kafka.Offset
	encoded     encodedState
}

func (m *Move) newArrival() *arrival {
	l, j := m.log, m.target.Journal
	a := &arrival{log: l, incarnation: j.Unique(), synced: j.Appended(), start: l.logStartOffset}
	s := l.state()
	s.Incarnation, s.SyncedSequence, s.Durable = a.incarnation, a.synced, l.endPoint()
	s.Deferred, s.Aborted = false, nil
	for i, one := range l.chain.Segments {
		s.Segments[i] = one.State()
	}
	a.encoded, a.writer = l.encode(s), j.NewWriter(l.partition, a)
	return a
}

// Flushed implements journal.Owner.
func (a *arrival) Flushed(end kafka.Offset) {
	if a.log.writer == a.writer {
		a.log.Flushed(end)
	}
}

// Checkpoint implements journal.Owner.
func (a *arrival) Checkpoint(t *task.Task) error {
	if a.log.writer == a.writer {
		return a.log.Checkpoint(t)
	}
	if a.encoded != nil {
		mark := a.writer.Mark()
		a.writer.AppendState(a.encoded, 0)
		a.writer.Retire(mark)
	}
	return nil
}

// appendDelete appends the Delete entry of a log.
func appendDelete(w *journal.Writer, incarnation uint64) journal.Sequence {
	deletion := w.Append(journal.Delete, kafka.Offset(incarnation), 0, nil, 0)
	w.Bury(kafka.Offset(incarnation))
	return deletion
}

// commit creates the log in the target, and then deletes it in the source.
func (m *Move) commit(t *task.Task, a *arrival) error {
	l, target := m.log, m.target
	if err := target.Journal.AwaitReadyForSwap(t, a.encoded.size()); err != nil {
		return err
	}
	err := target.Journal.Await(t, a.writer.AppendState(a.encoded, 0), kafka.Never)
	if err == nil {
		err = m.targetError(target.Disk.Rename(m.dir, l.chain.Dir))
	}
	if err != nil {
		a.encoded = nil
		appendDelete(a.writer, a.incarnation)
		return err
	}
	if err := target.Disk.SyncDir(t, ""); err != nil {
		target.Journal.Fail(err)
	}
	// wait for a running checkpoint, so that its State cannot follow the Delete entry
	l.maintenance.Acquire(t, otherMaintenance)
	l.maintenance.Release()
	if err := target.Journal.Failed(); err != nil {
		return err
	}
	l.move.departed = true
	deletion := appendDelete(l.writer, l.incarnation)
	// if this fails, the old log may reappear; see Switch
	_ = m.source.Journal.Await(t, deletion, kafka.Never)
	obsolete := l.uniqueName(filename.DeleteSuffix)
	buried := l.writer
	m.switchSegments()
	m.switchJournal(a)
	m.removeSource(obsolete, buried)
	m.dir, m.copies, l.move.departed = "", nil, false
	return nil
}

// switchSegments replaces the segments by their copies. Current readers keep the old files open.
func (m *Move) switchSegments() {
	l := m.log
	next := segment.NewChain(m.target.files, l.chain.Dir)
	for i, old := range l.chain.Segments {
		assert.That(m.copies[i].copied[0] == old.Size, "a log switches to a complete copy")
		s := segment.New(m.target.files, next.Dir, old.Base)
		s.Restore(old.State())
		if m.copies[i].hasSnapshot {
			s.Snapshot = m.copies[i].snapshot
		}
		s.Jitter = old.Jitter
		s.TakeCorruptions(old)
		next.Segments = append(next.Segments, s)
	}
	_ = l.chain.Close() // the files are obsolete
	for i, one := range l.obsolete {
		_ = one.segment.Retire() // its files are obsolete too
		l.obsolete[i] = obsoleteSegment{segment: one.segment, replaced: true}
	}
	l.chain, l.cold = next, coldRange{}
	l.snapshots, l.snapshotAt, l.recentlyAborted = nil, kafka.NoOffset, nil
}

// switchJournal replaces everything that refers to the source's journal.
func (m *Move) switchJournal(a *arrival) {
	l, dirty := m.log, &m.source.dirty
	dirty.logs = slices.DeleteFunc(dirty.logs, func(other *Log) bool { return other == l })
	l.home, l.writer, l.incarnation, l.listedDirty = m.target, a.writer, a.incarnation, false
	l.syncedSequence, l.durable = a.synced, l.endPoint()
	l.bypass, l.stateSize, a.encoded = bypass{base: l.durable.Base}, a.encoded.size(), nil
	assert.That(len(l.pendingStarts) == 0, "a log switches after its entries are committed")
}

// removeSource renames the old directory, and removes it in the background.
func (m *Move) removeSource(obsolete string, buried *journal.Writer) {
	source := m.source
	if source.Journal.Failed() != nil {
		return
	}
	if err := source.Disk.Rename(m.log.chain.Dir, obsolete); err != nil {
		source.Journal.Fail(err)
		return
	}
	source.Loop.Spawn("remove "+obsolete, func(t *task.Task) {
		err := source.Disk.SyncDir(t, "")
		if err == nil {
			buried.Release(source.mayBeInBase(m.log.partition))
			err = RemoveLeftover(t, source.Disk, obsolete)
		}
		if errors.Is(err, env.ErrIO) {
			source.Journal.Fail(err)
		}
	})
}
