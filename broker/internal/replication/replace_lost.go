package replication

import (
	"odradek/broker/internal/partitions"
	"odradek/broker/internal/storage"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// ReplaceLost makes way for an empty log in each of a topic's partitions that this shard must
// recover from the bucket. A log that is corrupt or unconfirmed becomes a stray.
func (m *Manager) ReplaceLost(t *task.Task, next *image.Image, change image.TopicChange) {
	for i, p := range partitions.Changed(change) {
		id := kafka.TopicPartition{Topic: change.New.ID, Partition: kafka.Partition(i)}
		if p.Leader != m.Node.NodeID || storage.AcceptedEnd(next, id) == 0 {
			continue
		}
		if m.corruptionOf(id) == nil && !m.store.IsLost(id) {
			continue
		}
		if hosted := m.get(id); hosted != nil {
			m.store.Discard(id)
			m.partitions.DropAndKeep(t, hosted.Hosted, "the partition is recovered from the bucket")
		} else if !m.store.HasLog(id) {
			m.store.Discard(id)
		}
	}
}
