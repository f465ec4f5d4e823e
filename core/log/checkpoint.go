package log

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/leaderepoch"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/segment"
	"odradek/core/log/internal/textfile"
	"odradek/core/task"
)

// RequestCheckpoint schedules a checkpoint, which advances SyncedEndOffset. It does not wait.
func (l *Log) RequestCheckpoint() { l.writer.RequestCheckpoint() }

// Checkpoint implements journal.Owner: it makes durable what was appended
// before the call, in the files, and appends a State, so that the journal's
// older entries are not needed any more. Appends go on meanwhile.
func (l *Log) Checkpoint(t *task.Task) error {
	for {
		err := l.checkpoint(t)
		if !errors.Is(err, segment.ErrDeleting) {
			return err
		}
		// Whoever removes the log goes first; then there is nothing left to do here.
		t.Yield()
	}
}

func (l *Log) checkpoint(t *task.Task) error {
	home := l.home
	l.maintenance.Acquire(t)
	defer l.maintenance.Release()
	if l.move.departed || l.home != home {
		return nil // the journal that asked has the log's Delete entry
	}
	if l.closed {
		return l.writer.SayAgain(t)
	}
	mark := l.writer.Mark()
	before := l.state()
	var encoded []byte
	if l.config.FlushPolicy == Background {
		// Without entries in the journal, nothing would tell what the producers
		// were at the durable point but a State of that very moment.
		before.SyncedSequence, before.Durable = l.home.Journal.Appended(), l.pointNow()
		before.Deferred = l.chain.Status == segment.DirAbsent // syncFiles makes any other durable
		encoded = before.Encode(make([]byte, 0, l.stateSize))
	}
	if err := l.syncFiles(t); err != nil {
		return fmt.Errorf("checkpoint %s: %w", l.chain.Dir, err)
	}
	if l.config.FlushPolicy != Background {
		now := l.state()
		encoded = now.Encode(make([]byte, 0, l.stateSize))
	}
	waited, err := l.home.Journal.PrepareState(t, len(encoded))
	if err != nil {
		return fmt.Errorf("checkpoint %s: %w", l.chain.Dir, err)
	}
	if l.config.FlushPolicy == Background {
		l.freeDoomed(before.Durable.Base, l.journalEncoded(encoded))
		if l.logStartOffset > before.LogStartOffset {
			l.journalStart() // it has moved meanwhile
		}
	} else if waited {
		l.journalState(l.state()) // appends have gone on
	} else {
		l.journalEncoded(encoded)
	}
	l.writer.Forget(mark)
	return nil
}

// syncFiles makes the files durable as far as they go now. The maintenance lock
// is held.
func (l *Log) syncFiles(t *task.Task) error {
	sequence := l.home.Journal.Appended()
	reached := l.pointNow()
	l.home.files.BeginSync(t)
	defer l.home.files.EndSync()
	if err := l.writeSnapshots(t); err != nil {
		return err
	}
	if err := l.writeEpochs(t); err != nil {
		return err
	}
	if err := l.chain.Sync(t); err != nil {
		return err
	}
	l.syncedSequence, l.durable = sequence, reached
	l.forgetAborted(reached.Offset)
	return nil
}

// pointNow is where the files end.
func (l *Log) pointNow() logstate.DurablePoint {
	s := l.chain.Active()
	return logstate.DurablePoint{Location: logstate.Location{Base: s.Base, Position: s.Size,
		Offset: l.logEndOffset}, Segment: s.State()}
}

// Snapshots, leader-epoch-checkpoint and the indexes can be made again from what
// is durable elsewhere. So a disk too full for them is no failure: they are
// written at the next checkpoint that finds room.

// writeEpochs writes leader-epoch-checkpoint if it is behind.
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
		return nil
	}
	l.chain.DirDirty = true
	return err
}

// epochsAreStored looks whether leader-epoch-checkpoint has all epochs of which there is a batch. A
// crash may have come before it was written, and then only the journal knew them.
func (l *Log) epochsAreStored(t *task.Task) (bool, error) {
	text, err := textfile.Read(t, l.home.Disk, l.chain.Dir+"/"+filename.LeaderEpochs)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return false, err
	}
	entries, ok := leaderepoch.Parse(string(text))
	stored, known := leaderepoch.Cache{Entries: entries},
		leaderepoch.Cache{Entries: slices.Clone(l.epochs.Entries)}
	stored.TruncateFromEnd(l.logEndOffset)
	known.TruncateFromEnd(l.logEndOffset)
	return ok && slices.Equal(stored.Entries, known.Entries), nil
}

// writeSnapshots writes the producer snapshots that wait.
func (l *Log) writeSnapshots(t *task.Task) error {
	waiting := l.snapshotsNeeded()
	// Only Truncate drops snapshots, and it keeps out while this waits.
	l.snapshots = nil
	var left []pendingSnapshot
	var failed error
	task.Each(t, "write a snapshot", len(waiting), segment.ConcurrentSyncsMax,
		func(t *task.Task, i int) {
			err := segment.ErrDeleting
			if !l.chain.Deleting && failed == nil {
				name := filename.Of(l.chain.Dir, waiting[i].offset, filename.SnapshotSuffix)
				err = l.replaceDerived(t, name, waiting[i].bytes)
			}
			if err == nil {
				l.chain.DirDirty, l.snapshotAt = true, max(l.snapshotAt, waiting[i].offset)
				return
			}
			left = append(left, waiting[i])
			if !errors.Is(err, env.ErrNoSpace) {
				failed = cmp.Or(failed, err)
			}
		})
	slices.SortFunc(left, func(a, b pendingSnapshot) int { return cmp.Compare(a.offset, b.offset) })
	l.snapshots = append(left, l.snapshots...)
	return failed
}

// snapshotsNeeded are those that wait, but for those of segments that are gone, which nobody asks
// for, and those with a later one of the same name.
func (l *Log) snapshotsNeeded() []pendingSnapshot {
	var needed []pendingSnapshot
	for i, one := range l.snapshots {
		again := i+1 < len(l.snapshots) && l.snapshots[i+1].offset == one.offset
		if one.offset >= l.chain.Segments[0].Base && !again {
			needed = append(needed, one)
		}
	}
	return needed
}

// Close makes everything durable, writes the files that Kafka reads at a clean
// start, and gives the log up. It is called once nobody appends any more.
func (l *Log) Close(t *task.Task) error {
	l.forbidSwaps(t)
	defer l.allowSwaps()
	l.dropMade()
	last, err := l.finish(t)
	if err != nil || last == 0 {
		return err
	}
	// The lock is free: the commit may have to wait for a file that is given up only
	// after all checkpoints.
	if err := l.home.Journal.Await(t, last, kafka.Never); err != nil {
		return fmt.Errorf("close %s: %w", l.chain.Dir, err)
	}
	l.flushed.Broadcast()
	return l.chain.Close()
}

// finish makes everything durable but the log's last State, which it appends. The
// sequence is 0 when there is nothing to wait for.
func (l *Log) finish(t *task.Task) (journal.Sequence, error) {
	l.maintenance.Acquire(t)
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
	if s := l.chain.Active(); s.HasReservation() {
		l.awaitFile(t, s) // seal opens it to release that space
	}
	if err := l.restoreBeforeClose(t); err != nil {
		return 0, err
	}
	opened := l.durable
	for first := true; first || l.durable.Offset < l.logEndOffset; first = false {
		// Who had begun to append may come while the files are synced.
		if l.snapshotAt != l.logEndOffset {
			last := pendingSnapshot{l.logEndOffset, l.producers.EncodeSnapshot()}
			l.snapshots = append(l.snapshots, last)
		}
		l.chain.Active().Seal()
		if err := fileio.Retry(t, func() error { return l.syncFiles(t) }); err != nil {
			l.home.Journal.Fail(err)
			return 0, fmt.Errorf("close %s: %w", l.chain.Dir, err)
		}
	}
	final := l.state()
	encoded := final.Encode(make([]byte, 0, l.stateSize))
	// The State in the run's base still describes a log that has not changed.
	unchanged := l.stateSize == 0 && l.durable == opened && l.flushedStartOffset == l.logStartOffset
	l.home.sometimes("an unchanged log is closed without a State", unchanged)
	var sequence journal.Sequence
	if !unchanged {
		sequence = l.journalEncoded(encoded)
	}
	// From here on the journal asks nothing of the log any more.
	l.closed, l.failed = true, ErrClosed
	l.lastState = encoded
	l.writer.Rest(encoded)
	if unchanged {
		return 0, l.chain.Close()
	}
	return sequence, nil
}
