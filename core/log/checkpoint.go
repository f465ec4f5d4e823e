package log

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/leaderepoch"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/log/internal/textfile"
	"odradek/core/task"
)

// RequestCheckpoint schedules a checkpoint, which advances SyncedEndOffset. It does not wait.
func (l *Log) RequestCheckpoint() { l.writer.RequestCheckpoint() }

// HasUnsyncedSegments reports whether at least count segments, which must be positive, begin after
// SyncedEndOffset.
func (l *Log) HasUnsyncedSegments(count int) bool {
	first := len(l.chain.Segments) - count
	return first >= 0 && l.chain.Segments[first].Base > l.durable.Offset
}

// Checkpoint implements journal.Owner. It syncs all earlier appends in the log's files and appends
// a State, which makes the log's older journal entries obsolete. Appends continue meanwhile.
func (l *Log) Checkpoint(t *task.Task) error {
	for {
		err := l.checkpoint(t)
		if !errors.Is(err, segment.ErrDeleting) {
			return err
		}
		// The log is being deleted. Yield so that the deletion can finish; the retry then has nothing to
		// do.
		t.Yield()
	}
}

func (l *Log) checkpoint(t *task.Task) error {
	home := l.home
	l.maintenance.Acquire(t, otherMaintenance)
	defer l.maintenance.Release()
	if l.move.departed || l.home != home {
		// the log has moved to another log directory; the old journal has a Delete entry for it
		return nil
	}
	if l.closed {
		return l.writer.RewriteState(t)
	}
	mark := l.writer.Mark()
	var before logstate.State
	if l.config.FlushPolicy == Background {
		// The batches are not journaled, so recovery can get the producer state at the durable point only
		// from a State that is captured now.
		before = l.state()
		before.SyncedSequence, before.Durable = l.home.Journal.Appended(), l.endPoint()
		// Deferred tells recovery that the directory may not be durable. syncFiles is about to make an
		// existing directory durable, so set it only if there is no directory yet.
		before.Deferred = l.chain.Status == segment.DirAbsent
		before.Producers = l.producers.Clone()
		before.Epochs = slices.Clone(before.Epochs)
	}
	if err := l.syncFiles(t); err != nil {
		return fmt.Errorf("checkpoint %s: %w", l.chain.Dir, err)
	}
	var encoded encodedState
	if l.config.FlushPolicy == Background {
		l.updateSnapshotSums(before.Segments)
		encoded = l.encode(before)
	} else {
		encoded = l.encode(l.state())
	}
	waited, err := l.home.Journal.PrepareState(t, encoded.size())
	if err != nil {
		return fmt.Errorf("checkpoint %s: %w", l.chain.Dir, err)
	}
	if l.config.FlushPolicy == Background {
		l.releaseObsolete(before.Durable.Base, l.journalEncoded(encoded))
		if l.logStartOffset > before.LogStartOffset || l.offloadedEnd > before.OffloadedEnd {
			l.journalStart() // the log start offset advanced during the sync
		}
	} else if waited {
		l.journalState(l.state()) // the log may have changed during the wait
	} else {
		l.journalEncoded(encoded)
	}
	l.writer.Retire(mark)
	return nil
}

// updateSnapshotSums adds the snapshots that were written since a State was captured.
func (l *Log) updateSnapshotSums(captured []segment.State) {
	for i := range captured {
		known := &captured[i]
		if s := l.chain.Segments[l.chain.Find(known.Base)]; s.Base == known.Base {
			known.Snapshot = s.Snapshot
		}
	}
}

// syncFiles syncs the files and advances the durable point to the log end offset at the time of the
// call. The caller holds the maintenance lock.
func (l *Log) syncFiles(t *task.Task) error {
	sequence := l.home.Journal.Appended()
	reached := l.endPoint()
	l.home.files.BeginSync(t)
	defer l.home.files.EndSync()
	if err := l.writeSnapshots(t); err != nil {
		return err
	}
	if err := l.writeEpochs(t); err != nil {
		return err
	}
	if err := l.markOffloaded(t); err != nil {
		return err
	}
	if err := l.chain.Sync(t); err != nil {
		return err
	}
	if err := l.syncDeleted(t); err != nil {
		return err
	}
	l.syncedSequence, l.durable = sequence, reached
	l.trimRecentlyAborted(reached.Offset)
	return nil
}

// syncDeleted syncs the deleted segments of a Background log while a deletion is uncommitted. A
// power loss would undo that deletion, and recovery would end the log at the first batch that they
// lack. It cannot wait for the commit instead, because the journal may be waiting for a checkpoint.
func (l *Log) syncDeleted(t *task.Task) error {
	for _, one := range slices.Clone(l.obsolete) {
		isUnsynced := one.after == afterNextState && one.segment.Next > l.durable.Offset
		if !isUnsynced || len(l.pendingStarts) == 0 {
			continue
		}
		if err := l.chain.SyncSegment(t, one.segment); err != nil {
			return err
		}
	}
	return nil
}

// endPoint returns the current end of the log as a durable point.
func (l *Log) endPoint() logstate.DurablePoint {
	s := l.chain.Active()
	end := logstate.Location{Base: s.Base, Position: s.Size, Offset: l.logEndOffset}
	return logstate.DurablePoint{Location: end, Segment: s.State()}
}

// Producer snapshots, leader-epoch-checkpoint and the indexes can be rebuilt from durable data. If
// the disk is too full to write them, the checkpoint therefore still succeeds, and a later
// checkpoint writes them.

// writeEpochs writes leader-epoch-checkpoint if it is outdated.
func (l *Log) writeEpochs(t *task.Task) error {
	if l.chain.Status == segment.DirAbsent {
		return nil
	}
	if !l.epochs.Dirty && !l.hasEpochs {
		l.hasEpochs, _ = l.epochsAreStored(t) // an unreadable file is replaced
	}
	if !l.epochs.Dirty && l.hasEpochs {
		return nil
	}
	l.epochs.Dirty, l.hasEpochs = false, true
	err := l.replaceDerived(t, l.chain.Dir+"/"+filename.LeaderEpochs, l.epochs.Encode())
	if errors.Is(err, env.ErrNoSpace) {
		l.epochs.Dirty = true
		l.lacksSpace = !fileio.IsTransient(err)
		return nil
	}
	l.chain.DirDirty = true
	return err
}

// epochsAreStored reports whether leader-epoch-checkpoint has every epoch that has a batch. After a
// crash, the newest epochs may have been recovered only from the journal.
func (l *Log) epochsAreStored(t *task.Task) (bool, error) {
	text, err := textfile.Read(t, l.home.Disk, l.chain.Dir+"/"+filename.LeaderEpochs)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return false, err
	}
	entries, ok := leaderepoch.Parse(string(text))
	stored := leaderepoch.Cache{Entries: entries}
	known := leaderepoch.Cache{Entries: slices.Clone(l.epochs.Entries)}
	stored.TruncateFromEnd(l.logEndOffset)
	known.TruncateFromEnd(l.logEndOffset)
	return ok && slices.Equal(stored.Entries, known.Entries), nil
}

// writeSnapshots writes the pending producer snapshots.
func (l *Log) writeSnapshots(t *task.Task) error {
	pending := l.snapshotsNeeded()
	// Take the list, and put the unwritten snapshots back below. No stale snapshot can return that
	// way: only Truncate drops snapshots, and it cannot run while the caller holds the maintenance
	// lock.
	l.snapshots = nil
	var unwritten []pendingSnapshot
	var failed error
	task.Each(t, "write a snapshot", len(pending), segment.ConcurrentSyncsMax,
		func(t *task.Task, i int) {
			var sum producer.SnapshotSum
			err := segment.ErrDeleting
			if !l.chain.Deleting && failed == nil {
				name := filename.Of(l.chain.Dir, pending[i].offset, filename.SnapshotSuffix)
				sum, err = l.writeSnapshot(t, name, &pending[i].producers)
			}
			if err == nil && !l.needsSnapshotAt(pending[i].offset) {
				err = l.removeSnapshot(pending[i].offset) // its segment was removed during the write
			}
			if err == nil {
				l.recordSnapshot(pending[i].offset, sum)
				l.chain.DirDirty, l.snapshotAt = true, max(l.snapshotAt, pending[i].offset)
				return
			}
			unwritten = append(unwritten, pending[i])
			l.lacksSpace = !fileio.IsTransient(err)
			if !errors.Is(err, env.ErrNoSpace) {
				failed = cmp.Or(failed, err)
			}
		})
	slices.SortFunc(unwritten,
		func(a, b pendingSnapshot) int { return cmp.Compare(a.offset, b.offset) })
	l.snapshots = append(unwritten, l.snapshots...)
	return failed
}

// needsSnapshotAt reports whether an offset begins a segment or is in the active one. It is not
// once the segment has been deleted, or merged by compaction.
func (l *Log) needsSnapshotAt(offset kafka.Offset) bool {
	s := l.chain.Segments[l.chain.Find(offset)]
	return offset == s.Base || offset > s.Base && s == l.chain.Active()
}

// snapshotsNeeded returns the pending snapshots that are still needed, except those that a later
// one at the same offset supersedes.
func (l *Log) snapshotsNeeded() []pendingSnapshot {
	var needed []pendingSnapshot
	for i, one := range l.snapshots {
		superseded := i+1 < len(l.snapshots) && l.snapshots[i+1].offset == one.offset
		if l.needsSnapshotAt(one.offset) && !superseded {
			needed = append(needed, one)
		}
	}
	return needed
}

// Close syncs the log, writes the files that Kafka reads after a clean shutdown, and closes all
// files. The caller must have stopped appending.
func (l *Log) Close(t *task.Task) error {
	l.forbidSwaps(t)
	defer l.allowSwaps()
	l.discardOutput()
	last, err := l.finish(t)
	if err != nil || last == 0 {
		return err
	}
	// Wait without the lock: the commit may need a journal file that is recycled only after all logs
	// were checkpointed.
	if err := l.home.Journal.Await(t, last, kafka.Never); err != nil {
		return fmt.Errorf("close %s: %w", l.chain.Dir, err)
	}
	l.flushed.Broadcast()
	return l.chain.Close()
}

// finish syncs the files and appends the log's final State. It returns the sequence to wait for, or
// 0 if there is none.
func (l *Log) finish(t *task.Task) (journal.Sequence, error) {
	l.maintenance.Acquire(t, otherMaintenance)
	defer l.maintenance.Release()
	if l.closed {
		return 0, nil
	}
	if l.failed != nil {
		l.writer.Detach()
		l.closed = true
		return 0, nil
	}
	if err := l.Failed(); err != nil {
		return 0, err
	}
	l.keepSnapshotAtEnd(t)
	if s := l.chain.Active(); s.HasReservation() {
		l.awaitFile(t, s) // Seal, below, must open the file to release its reserved disk space
	}
	if err := l.restoreBeforeClose(t); err != nil {
		return 0, err
	}
	opened := l.durable
	for pass := 0; pass == 0 || l.syncsAgainToClose(t, pass); pass++ {
		// An append that was already in progress may arrive during the sync.
		if l.snapshotAt != l.logEndOffset {
			last := pendingSnapshot{l.logEndOffset, l.producers.Clone()}
			l.snapshots = append(l.snapshots, last)
		}
		_ = l.chain.Active().Flush() // so that Seal can free the reservation; syncFiles reports errors
		l.chain.Active().Seal()
		l.lacksSpace = false
		if err := fileio.Retry(t, func() error { return l.syncFiles(t) }); err != nil {
			l.home.Journal.Fail(err)
			return 0, fmt.Errorf("close %s: %w", l.chain.Dir, err)
		}
	}
	final := l.state()
	final.Producers = l.producers.Clone()
	final.Epochs = slices.Clone(final.Epochs)
	encoded := l.encode(final)
	// A log that has not changed since it was opened needs no new State: the one that the journal
	// wrote at startup still describes it.
	unchanged := l.stateSize == 0 && l.durable == opened && l.flushedStartOffset == l.logStartOffset
	l.home.sometimes("an unchanged log is closed without a State", unchanged)
	var sequence journal.Sequence
	if !unchanged {
		sequence = l.journalEncoded(encoded)
	}
	// After Rest, the journal rewrites the final State itself and no longer calls l.Checkpoint.
	l.closed, l.failed = true, ErrClosed
	l.lastState = &final
	l.writer.Rest(encoded)
	if unchanged {
		return 0, l.chain.Close()
	}
	return sequence, nil
}

// keepSnapshotAtEnd keeps Close from replacing the recorded snapshot of an empty active segment.
// Producers may have expired, and after a crash the new file would differ from the last State.
func (l *Log) keepSnapshotAtEnd(t *task.Task) {
	s := l.chain.Active()
	if s.Base != l.logEndOffset || s.Base == l.snapshotAt || !s.Snapshot.IsRecorded() {
		return
	}
	file, err := l.readSnapshotFile(t, s.Base, nil)
	if err == nil && file.Sum == s.Snapshot {
		l.snapshotAt = s.Base
	}
}

// closePassesMax limits the attempts of Close to write the files that a clean shutdown requires.
const closePassesMax = 50

// syncsAgainToClose reports whether Close needs another pass, and waits until that is due. A pass
// leaves a derived file outdated if the log changes meanwhile, if a slow call is abandoned, or if
// descriptors run out. Unlike a full disk, none of these should make the shutdown unclean.
func (l *Log) syncsAgainToClose(t *task.Task, passes int) bool {
	if l.durable.Offset < l.logEndOffset {
		return true
	}
	if l.hasDerivedFiles() || l.lacksSpace || passes >= closePassesMax {
		return false
	}
	t.Sleep(fileio.RetryInterval)
	return true
}
