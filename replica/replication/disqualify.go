package replication

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// A replica in the ISR or the ELR is eligible for election. If its log is corrupt or missing, it
// must not be elected, and it cannot re-replicate the log while it is eligible. Its shard therefore
// disqualifies it: the shard reports the replica to the controller until the metadata shows that
// the replica is no longer eligible. A starting node does this before it requests unfencing.

// DisqualifyCorrupt starts reporting a topic's corrupt replicas on this shard. The shard's image
// must already include the topic.
func (m *Manager) DisqualifyCorrupt(change image.TopicChange) {
	topic := change.New
	for i := range partitions.Changed(change) {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if !m.mustDisqualify(id, topic.Partition(id.Partition)) || slices.Contains(m.disqualifying, id) {
			continue
		}
		if m.disqualifying = append(m.disqualifying, id); len(m.disqualifying) == 1 {
			m.World.Loop.Spawn("disqualify damaged replicas", m.disqualifyLoop)
		}
	}
}

// mustDisqualify reports whether this broker is electable for a partition although its log is
// corrupt, missing or shortened. p may be nil.
func (m *Manager) mustDisqualify(id kafka.TopicPartition, p *image.Partition) bool {
	if m.Node.Cluster == nil || p == nil || !controller.MayDisqualify(p, m.Node.NodeID) ||
		!m.partitions.HasReplica(id, p) {
		return false
	}
	hosted := m.get(id)
	return m.corruptionOf(id) != nil || (hosted != nil && hosted.health.shortened)
}

// disqualifyLoop reports the partitions in m.disqualifying to the controller until none is left.
func (m *Manager) disqualifyLoop(t *task.Task) {
	for ; ; t.Sleep(alterBackoff) {
		m.disqualifying = slices.DeleteFunc(m.disqualifying, func(id kafka.TopicPartition) bool {
			return m.Stopping || !m.mustDisqualify(id, m.Image.Partition(id))
		})
		if len(m.disqualifying) == 0 {
			return
		}
		q := kmsg.NewPtrAlterPartitionRequest()
		q.Version, q.BrokerID = alterPartitionVersion, int32(m.Node.NodeID)
		q.BrokerEpoch = int64(m.BrokerEpoch())
		for _, id := range m.disqualifying[:min(len(m.disqualifying), m.alterBatchSize(0))] {
			p := m.Image.Partition(id)
			q.Topics = append(q.Topics, kmsg.AlterPartitionRequestTopic{TopicID: id.Topic,
				Partitions: []kmsg.AlterPartitionRequestTopicPartition{{Partition: int32(id.Partition),
					LeaderEpoch: int32(p.LeaderEpoch), PartitionEpoch: int32(p.PartitionEpoch)}}})
		}
		m.World.Trace.Event("not eligible", "", int64(len(q.Topics)), 0)
		// Ignore the response: the next iteration reads the result from the metadata.
		m.cluster.AlterPartition(t, q, alterTimeout)
		if m.cannotDisqualify = m.cluster.ControllerIsKafka(t); m.cannotDisqualify {
			id := m.disqualifying[0]
			m.World.Log.Error("an Apache Kafka controller cannot remove corrupt replicas from the ELR",
				"partitions", len(m.disqualifying), "topic_id", id.Topic, "partition", id.Partition,
				"remedy", "start the other replicas; if this broker is elected, stop it until another leads")
			t.Sleep(unsupportedBackoff)
		}
	}
}

// AwaitDisqualified waits until no shard has a replica left to disqualify. It returns early if the
// controller is Apache Kafka, which cannot disqualify replicas, so that the node can still serve
// its other partitions. If a corrupt replica is then elected, it stays offline.
func (m *Manager) AwaitDisqualified(t *task.Task) {
	m.shards.OnAll(t, "await disqualified replicas", func(t *task.Task, other *Manager) {
		for len(other.disqualifying) > 0 && !other.cannotDisqualify {
			t.Sleep(alterBackoff)
		}
	})
}
