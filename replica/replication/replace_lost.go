package replication

import (
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/storage"
)

// ReplaceLost makes way for an empty log in each of a topic's partitions that this shard leads
// after an operator has accepted their loss. A log that is corrupt or unconfirmed becomes a stray.
func (m *Manager) ReplaceLost(t *task.Task, next *image.Image, change image.TopicChange) {
	for i, p := range partitions.Changed(change) {
		id := kafka.TopicPartition{Topic: change.New.ID, Partition: kafka.Partition(i)}
		if p.Leader != m.Node.NodeID || !m.partitions.HasReplica(id, p) ||
			!storage.IsLossAccepted(next, id) {
			continue
		}
		if m.corruptionOf(id) == nil && !m.store.IsLost(id) {
			continue
		}
		m.World.Log.Warn("replacing a lost log, because an operator has accepted the loss",
			"topic", change.New.Name, "partition", i)
		if hosted := m.get(id); hosted != nil {
			m.store.Discard(id)
			m.partitions.DropAndKeep(t, hosted.Hosted, "an operator has accepted its loss")
		} else if !m.store.HasLog(id) {
			m.store.Discard(id)
		}
	}
}
