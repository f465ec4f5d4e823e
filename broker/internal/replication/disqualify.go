package replication

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/partitions"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// An eligible replica whose log is corrupt or missing must not be elected, and cannot re-replicate
// while it is eligible. Its shard reports it to the controller until the metadata shows the
// removal. A starting node does this before it requests unfencing.

// DisqualifyCorrupt starts reporting a topic's corrupt replicas on this shard. The shard's image
// must already include the topic.
func (s *Manager) DisqualifyCorrupt(change image.TopicChange) {
	topic := change.New
	for i := range partitions.Changed(change) {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if !s.mustDisqualify(id, topic.Partition(id.Partition)) || slices.Contains(s.disqualifying, id) {
			continue
		}
		if s.disqualifying = append(s.disqualifying, id); len(s.disqualifying) == 1 {
			s.World.Loop.Spawn("disqualify damaged replicas", s.disqualifyLoop)
		}
	}
}

// mustDisqualify reports whether this broker may be elected for a partition, which may be nil, and
// lacks its records.
func (s *Manager) mustDisqualify(id kafka.TopicPartition, p *image.Partition) bool {
	return s.Node.Cluster != nil && p != nil && controller.MayDisqualify(p, s.Node.NodeID) &&
		s.partitions.HasReplica(id, p) && s.corruptionOf(id) != nil
}

// disqualifyLoop runs as long as s.disqualifying has partitions.
func (s *Manager) disqualifyLoop(t *task.Task) {
	for ; ; t.Sleep(alterBackoff) {
		s.disqualifying = slices.DeleteFunc(s.disqualifying, func(id kafka.TopicPartition) bool {
			return s.Stopping || !s.mustDisqualify(id, s.Image.Partition(id))
		})
		if len(s.disqualifying) == 0 {
			return
		}
		q := kmsg.NewPtrAlterPartitionRequest()
		q.Version, q.BrokerID = alterPartitionVersion, int32(s.Node.NodeID)
		q.BrokerEpoch = int64(s.BrokerEpoch())
		for _, id := range s.disqualifying[:min(len(s.disqualifying), s.alterBatchSize(0))] {
			p := s.Image.Partition(id)
			q.Topics = append(q.Topics, kmsg.AlterPartitionRequestTopic{TopicID: id.Topic,
				Partitions: []kmsg.AlterPartitionRequestTopicPartition{{Partition: int32(id.Partition),
					LeaderEpoch: int32(p.LeaderEpoch), PartitionEpoch: int32(p.PartitionEpoch)}}})
		}
		s.World.Trace.Event("not eligible", "", int64(len(q.Topics)), 0)
		// The next iteration reads the result from the metadata.
		s.cluster.AlterPartition(t, q, alterTimeout)
		if s.cannotDisqualify = s.cluster.ControllerIsKafka(t); s.cannotDisqualify {
			id := s.disqualifying[0]
			s.World.Log.Error("an Apache Kafka controller cannot remove corrupt replicas from the ELR",
				"partitions", len(s.disqualifying), "topic_id", id.Topic, "partition", id.Partition,
				"remedy", "start the other replicas; if this broker is elected, stop it until another leads")
			t.Sleep(unsupportedBackoff)
		}
	}
}

// AwaitDisqualified waits until no shard has a replica left to disqualify. It does not wait for a
// Kafka controller: a corrupt replica that is elected stays offline, and the others must be served.
func (s *Manager) AwaitDisqualified(t *task.Task) {
	s.shards.OnAll(t, "await disqualified replicas", func(t *task.Task, other *Manager) {
		for len(other.disqualifying) > 0 && !other.cannotDisqualify {
			t.Sleep(alterBackoff)
		}
	})
}
