package kraft

import (
	"fmt"

	"odradek/controller/snapshot"
	"odradek/core/batch"
	"odradek/core/task"
	"odradek/replica/storage"
)

// startIsolated runs the steps of Join that need no peers. The node neither votes nor registers.
func (m *Manager) startIsolated(t *task.Task) (aside []string, err error) {
	loader := m.metadataLoader
	committed := m.Observer.CommittedMetadata()
	err = storage.EachBatch(t, m.MetadataLog(), loader.next, func(b batch.Batch) (err error) {
		if b.LastOffset() <= committed.Provenance().LastOffset {
			_, err = loader.load(b)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", snapshot.ErrMetadataLog, err)
	}
	loader.replace(committed)
	if !m.IsBroker() {
		return nil, nil
	}
	return m.openPartitions(t)
}
