package log

import (
	"errors"
	"slices"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// loadSnapshot finds the last of the log's leading segments with an intact snapshot that usable
// accepts. It returns that segment's index, and the producers at its base offset. Without one it
// returns the first segment, and what the current state shows of the deleted batches.
// No other local file has more of their producer state.
//
// The snapshot that a shutdown leaves within a segment has no recorded CRC, and is only for Kafka.
//
// The snapshots of an adopted log have none either, until the next scrub. They are used anyway,
// because the batches cannot confirm them: a correct one omits expired producers and includes those
// of deleted batches. Without any snapshot, a producer whose batches are all deleted or truncated
// is unknown, and may continue at any sequence.
func (l *Log) loadSnapshot(
	t *task.Task, segments []*segment.Segment, usable func(kafka.Offset, *producer.Table) bool,
) (int, producer.Table, error) {
	for i, s := range slices.Backward(segments) {
		known, intact, err := l.readSnapshot(t, s)
		if err != nil {
			return 0, producer.Table{}, err
		}
		if intact && usable(s.Base, &known) {
			return i, known, nil
		}
	}
	return 0, l.producers.Below(t, segments[0].Base), nil
}

// canReplayFrom reports whether replaying the batches after a snapshot is certain to end the
// transactions that are open in the snapshot. If compaction has removed their markers, they would
// stay open forever.
func (l *Log) canReplayFrom(offset kafka.Offset, known *producer.Table) bool {
	return offset >= l.compaction.firstDirty || known.OpenTransactions() == 0
}

// acceptsSnapshot reports whether a valid file counts as the snapshot at a segment's base offset.
func (l *Log) acceptsSnapshot(s *segment.Segment, file producer.SnapshotFile) bool {
	switch s.Snapshot {
	case producer.Adopted:
		return true
	case producer.Unrecorded:
		return s.Base <= l.LocalStartOffset() // otherwise the earlier batches can replace it
	}
	return file.Sum == s.Snapshot
}

// recordSnapshot notes the CRC of a snapshot for the next State, if a segment starts at its offset.
func (l *Log) recordSnapshot(offset kafka.Offset, sum producer.SnapshotSum) {
	if s := l.chain.Segments[l.chain.Find(offset)]; s.Base == offset {
		s.Snapshot = sum
	}
}

// readSnapshot returns the producers at a segment's base offset, if there is an intact snapshot of
// it that is consistent with the current state.
func (l *Log) readSnapshot(
	t *task.Task, s *segment.Segment,
) (known producer.Table, intact bool, err error) {
	known, pending := l.pendingSnapshotAt(s.Base)
	if !pending {
		var file producer.SnapshotFile
		file, err = l.readSnapshotFile(t, s.Base, &known)
		if err == nil && !l.acceptsSnapshot(s, file) {
			err = ErrSnapshot
		}
	}
	if errors.Is(err, env.ErrNotExist) || errors.Is(err, ErrSnapshot) {
		return producer.Table{}, false, nil
	}
	if err != nil {
		return producer.Table{}, false, err
	}
	return known, !l.producers.Contradicts(t, &known, s.Base), nil
}

// readSnapshotFile is producer.ReadSnapshot, except that an unreadable file counts as corrupt.
func (l *Log) readSnapshotFile(
	t *task.Task, offset kafka.Offset, into *producer.Table,
) (producer.SnapshotFile, error) {
	name := filename.Of(l.chain.Dir, offset, filename.SnapshotSuffix)
	var file producer.SnapshotFile
	err := fileio.Reread(func() (err error) {
		if into != nil {
			into.Clear()
		}
		file, err = producer.ReadSnapshot(t, l.home.Disk, name, into)
		return err
	})
	if errors.Is(err, env.ErrIO) {
		l.home.log.Warn("skipping an unreadable producer snapshot", "file", name, "error", err,
			"remedy", "check the disk; the scrub rebuilds the file")
		return file, ErrSnapshot
	}
	return file, err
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
