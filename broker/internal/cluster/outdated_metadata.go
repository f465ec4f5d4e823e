package cluster

import (
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// skippedProducerIDs is more than a node can have assigned since a backup of its metadata.
const skippedProducerIDs = 1 << 32

// catchUpWithLogs returns the records that a standalone node needs if its metadata is older than
// its logs, as after a restore of only the metadata directory. Otherwise it would append in leader
// epochs that have ended, and give new producers the IDs of those in the logs.
func (s *Manager) catchUpWithLogs(now *image.Image) (records []record.Record) {
	for topic := range now.Topics() {
		for i, p := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if epoch := s.store.RecoveredEpoch(id); epoch > p.LeaderEpoch {
				records = append(records, &record.PartitionRecord{
					TopicID: id.Topic, PartitionID: id.Partition, Replicas: p.Replicas, ISR: p.ISR,
					RemovingReplicas: p.RemovingReplicas, AddingReplicas: p.AddingReplicas, ELR: p.ELR,
					LastKnownELR: p.LastKnownELR, Directories: p.Directories, Leader: p.Leader,
					RecoveryState: p.RecoveryState, LeaderEpoch: epoch, PartitionEpoch: p.PartitionEpoch + 1})
			}
		}
	}
	if len(records) == 0 {
		return nil
	}
	s.World.Log.Warn("the metadata is older than the logs; advancing leader epochs and producer IDs",
		"partitions", len(records),
		"remedy", "repeat any newer changes of topics, configs, users and ACLs")
	// It comes first, in case only a part of the records is written.
	skip := &record.ProducerIDsRecord{BrokerID: kafka.NoBroker, BrokerEpoch: -1,
		NextProducerID: now.NextProducerID() + skippedProducerIDs}
	return append([]record.Record{skip}, records...)
}
