package log

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/log/internal/textfile"
	"odradek/core/task"
)

// scrubTextFiles compares partition.metadata and leader-epoch-checkpoint with the log's State, and
// rewrites them if they differ.
func (l *Log) scrubTextFiles(t *task.Task) error {
	if err := l.acquireQuiet(t, l.cursorAt(l.chain.Active())); err != nil {
		return err
	}
	defer l.maintenance.Release()
	if l.chain.Status != segment.DirDurable {
		return nil
	}
	stored, err := l.epochsAreStored(t)
	if err == nil && !stored {
		// Report corruption only if the file should have been up to date. Rewrite it in either case.
		if l.hasEpochs && !l.epochs.Dirty {
			l.home.noteRebuilt(l.chain.Dir + "/" + filename.LeaderEpochs)
		}
		l.epochs.Dirty = true
		l.writer.RequestCheckpoint()
	}
	return cmp.Or(err, l.scrubMetadata(t))
}

func (l *Log) scrubMetadata(t *task.Task) error {
	disk, name := l.home.Disk, l.chain.Dir+"/"+filename.PartitionMetadata
	text, err := textfile.Read(t, disk, name)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	want := textfile.EncodeMetadata(l.partition.Topic)
	if bytes.Equal(text, want) || bytes.Equal(text, want[:len(want)-1]) { // Kafka writes no newline
		return nil
	}
	if err := fileio.Replace(t, disk, name, want); err != nil {
		return l.rebuildFailed(name, err)
	}
	l.chain.DirDirty = true
	l.writer.RequestCheckpoint()
	l.home.noteRebuilt(name)
	return nil
}

// scrubSnapshot rebuilds the producer snapshot at an offset if it is corrupt or not accepted, and
// otherwise records its CRC. A missing one is not an error: recovery writes none for the segments
// that it restores.
func (l *Log) scrubSnapshot(t *task.Task, offset kafka.Offset) error {
	s := l.chain.Segments[l.chain.Find(offset)]
	name := filename.Of(l.chain.Dir, offset, filename.SnapshotSuffix)
	at := l.cursorAt(s)
	recorded := s.Snapshot
	file, err := l.readSnapshotFile(t, offset, nil)
	l.integrity.scanned += file.Size
	corrupt := errors.Is(err, ErrSnapshot)
	switch {
	case errors.Is(err, env.ErrNotExist):
		return nil
	case corrupt:
	case err != nil || offset != s.Base:
		return err
	case l.acceptsSnapshot(s, file):
		if s.Base <= l.durable.Base { // otherwise a checkpoint is about to replace the file
			s.Snapshot = file.Sum
		}
		return nil
	}
	var known producer.Table
	if offset == s.Base {
		if known, err = l.producersAtStart(t, s, l.canReplayFrom); err != nil {
			return err
		}
	}
	if err := l.acquireQuiet(t, at); err != nil {
		return err
	}
	defer l.maintenance.Release()
	if s.Snapshot != recorded {
		return nil // a checkpoint has written the file meanwhile
	}
	if offset == l.logEndOffset {
		known = l.producers.Clone()
	}
	var sum producer.SnapshotSum
	if offset == s.Base || offset == l.logEndOffset {
		sum, err = known.WriteSnapshot(t, l.home.Disk, name)
	} else {
		// This snapshot was written by an earlier shutdown and is no longer needed, so just remove it.
		err = fileio.RemoveIfExists(l.home.Disk, name)
	}
	if err != nil {
		return l.rebuildFailed(name, err)
	}
	l.recordSnapshot(offset, sum)
	l.chain.DirDirty = true
	l.writer.RequestCheckpoint()
	if corrupt || recorded.IsRecorded() {
		l.home.noteRebuilt(name)
	}
	return nil
}

// snapshotsFrom lists the offsets of the snapshot files from an offset on.
func snapshotsFrom(entries []env.Entry, from kafka.Offset) (offsets []kafka.Offset) {
	for _, entry := range entries {
		if offset, ok := filename.Parse(entry.Name, filename.SnapshotSuffix); ok && offset >= from {
			offsets = append(offsets, offset)
		}
	}
	return offsets
}

// scrubFiles checks partition.metadata and leader-epoch-checkpoint, and the producer snapshots and
// transaction indexes below end. It also checks that the files of open segments were not unlinked.
// Errors are logged and not returned, because they do not affect the batches.
func (sc *Scrub) scrubFiles(t *task.Task, end kafka.Offset) {
	l := sc.log
	if !sc.started {
		sc.started = true
		sc.filesFrom = l.chain.Segments[l.chain.Find(sc.filesFrom)].Base
		entries, err := l.listWritten()
		sc.snapshots = snapshotsFrom(entries, sc.filesFrom)
		if err == nil || errors.Is(err, env.ErrNotExist) {
			err = l.scrubDetached(t, entries)
		}
		l.warnNotRebuilt(cmp.Or(err, l.scrubTextFiles(t)))
	}
	for len(sc.snapshots) > 0 && sc.snapshots[0] < end && l.Failed() == nil {
		l.warnNotRebuilt(l.scrubSnapshot(t, sc.snapshots[0]))
		sc.snapshots = sc.snapshots[1:]
	}
	if sc.filesFrom >= end {
		return
	}
	first, last := l.chain.Find(sc.filesFrom), l.chain.Find(end-1)
	for _, s := range slices.Clone(l.chain.Segments[first : last+1]) {
		if s.Base >= sc.filesFrom && s.Aborted.Count() > 0 {
			l.integrity.scanned += s.Aborted.StoredBytes()
			l.warnNotRebuilt(l.verifyTransactionIndex(t, s))
		}
	}
	sc.filesFrom = end
}
