package log

import (
	"errors"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/producer"
	"odradek/core/task"
)

// loadSnapshot loads the producer state from the newest snapshot at or below end, and returns the
// snapshot's offset. Without one it returns the base offset of the first segment. It skips corrupt
// snapshots, because the state can be rebuilt from the batches.
func (l *Log) loadSnapshot(
	t *task.Task, end kafka.Offset, into *producer.Table,
) (kafka.Offset, error) {
	entries, err := l.home.Disk.List(l.chain.Dir)
	if err != nil {
		return 0, err
	}
	for _, entry := range slices.Backward(entries) {
		offset, ok := filename.Parse(entry.Name, filename.SnapshotSuffix)
		if !ok || offset > end {
			continue
		}
		known, intact, err := l.readSnapshot(t, offset, &l.producers)
		if err != nil {
			return 0, err
		}
		// A snapshot within the segment that contains end is always usable. An earlier snapshot must pass
		// canReplayFrom, because the batches after it may have been compacted.
		own := offset >= l.chain.Segments[l.chain.Find(end)].Base
		if intact && (own || l.canReplayFrom(offset, &known)) {
			*into = known
			return offset, nil
		}
	}
	return l.chain.Segments[0].Base, nil
}

// canReplayFrom reports whether replaying the batches after a snapshot is certain to end the
// transactions that are open in the snapshot. If compaction has removed their markers, they would
// stay open forever.
func (l *Log) canReplayFrom(offset kafka.Offset, known *producer.Table) bool {
	return offset >= l.compaction.firstDirty || known.OpenTransactions() == 0
}

// readSnapshot returns the producers at an offset, if there is an intact snapshot of it that is
// consistent with the current state.
func (l *Log) readSnapshot(
	t *task.Task, offset kafka.Offset, current *producer.Table,
) (known producer.Table, intact bool, err error) {
	known, pending := l.pendingSnapshotAt(offset)
	if !pending {
		name := filename.Of(l.chain.Dir, offset, filename.SnapshotSuffix)
		_, err = l.readSnapshotFile(t, name, &known)
	}
	if errors.Is(err, env.ErrNotExist) || errors.Is(err, ErrSnapshot) {
		return producer.Table{}, false, nil
	}
	if err != nil {
		return producer.Table{}, false, err
	}
	return known, !current.Contradicts(t, &known, offset), nil
}

// readSnapshotFile is producer.ReadSnapshot, except that an unreadable file counts as corrupt.
func (l *Log) readSnapshotFile(t *task.Task, name string, into *producer.Table) (int64, error) {
	var size int64
	err := fileio.Reread(func() (err error) {
		if into != nil {
			into.Clear()
		}
		size, err = producer.ReadSnapshot(t, l.home.Disk, name, into)
		return err
	})
	if errors.Is(err, env.ErrIO) {
		l.home.log.Warn("skipping an unreadable producer snapshot", "file", name, "error", err,
			"remedy", "check the disk; the scrub rebuilds the file")
		return 0, ErrSnapshot
	}
	return size, err
}

// pendingSnapshotAt returns the producers of a snapshot that has not been written yet.
func (l *Log) pendingSnapshotAt(offset kafka.Offset) (known producer.Table, ok bool) {
	for _, pending := range slices.Backward(l.snapshots) {
		if pending.offset == offset {
			known = pending.producers.Clone()
			known.MarkReplicated() // as in a snapshot file
			return known, true
		}
	}
	return producer.Table{}, false
}
