package log

import (
	"errors"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/producer"
	"odradek/core/task"
)

// loadSnapshot loads the producer state from the newest snapshot at or below end, and returns the
// snapshot's offset. Without one it returns the base offset of the first segment. It skips corrupt
// snapshots, because the state can be rebuilt from the batches. current is the latest state.
func (l *Log) loadSnapshot(
	t *task.Task, end kafka.Offset, current *producer.Table,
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
		known, intact, err := l.readSnapshot(t, offset, current)
		if err != nil {
			return 0, err
		}
		// A snapshot within the segment that contains end is always usable. An earlier snapshot must pass
		// canReplayFrom, because the batches after it may have been compacted.
		own := offset >= l.chain.Segments[l.chain.Find(end)].Base
		if intact && (own || l.canReplayFrom(offset, &known)) {
			l.producers = known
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
	var bytes []byte
	for _, pending := range l.snapshots {
		if pending.offset == offset {
			bytes = pending.bytes
		}
	}
	if bytes == nil {
		name := filename.Of(l.chain.Dir, offset, filename.SnapshotSuffix)
		bytes, err = producer.ReadSnapshot(t, l.home.Disk, name)
	}
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return producer.Table{}, false, err
	}
	intact = known.DecodeSnapshot(bytes) == nil && !current.Contradicts(&known, offset)
	return known, intact, nil
}
