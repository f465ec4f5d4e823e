package kraft

import (
	"errors"
	"fmt"

	"odradek/controller/snapshot"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica/storage"
)

// checkOwnSnapshot fails if the newest snapshot of a standalone node contradicts its log. Such a
// node receives no snapshots, so the file is left from another copy of the directory. Loading it
// would skip the log's records up to its offset.
func (m *Manager) checkOwnSnapshot(t *task.Task, l *log.Log, at image.Provenance) error {
	isEmpty := l.LogStartOffset() == l.LogEndOffset()
	if m.Node.Cluster != nil || isEmpty || at.LastOffset < l.LogStartOffset() {
		return nil
	}
	matches := false
	err := storage.EachBatchRead(t, l, l.ReadCold, at.LastOffset,
		min(at.LastOffset+1, l.LogEndOffset()), func(b batch.Batch) error {
			// A snapshot that Apache Kafka has written is loaded without a timestamp.
			hasSameTime := at.Timestamp == kafka.NoTimestamp || b.MaxTimestamp() == at.Timestamp
			matches = b.LeaderEpoch() == at.LeaderEpoch && hasSameTime
			return nil
		})
	if errors.Is(err, log.ErrCorrupt) || errors.Is(err, batch.ErrCorrupt) {
		return nil // the snapshot supersedes the corrupt batch
	}
	if err != nil || matches {
		return err
	}
	id := snapshot.ID{End: at.LastOffset + 1, Epoch: at.LeaderEpoch}
	return fmt.Errorf("%w: the snapshot %s/%s does not match the log, so it is left from another copy"+
		" of the directory; remove it", snapshot.ErrMetadataLog, l.Dir(), id.Name())
}
