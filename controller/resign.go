package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// resigns reports whether a request announces that a follower will delete its corrupt log. Such a
// request has an empty ISR and the recovery state RECOVERING. Another broker must be the leader.
//
// The follower must first leave the ISR and the ELR in a new leader epoch, and this request saves
// it from waiting for the next election. An Apache Kafka controller rejects the request, which
// delays the repair.
func resigns(from kafka.BrokerID, p *image.Partition,
	proposed *kmsg.AlterPartitionRequestTopicPartition) bool {
	return len(proposed.NewISR)+len(proposed.NewEpochISR) == 0 &&
		record.LeaderRecoveryState(proposed.LeaderRecoveryState) == record.Recovering &&
		p.Leader != from && p.Leader != kafka.NoBroker && slices.Contains(p.Replicas, from)
}

// resign removes a follower from the ISR and the ELR. It starts a new leader epoch, so that the
// leader discards the follower's fetch position and cannot add it back before it has caught up.
func (c *partitionChange) resign(id kafka.BrokerID) *record.PartitionChangeRecord {
	c.disqualify(id)
	change := c.record()
	if change == nil {
		change = record.NewPartitionChange(c.topic, c.id)
	}
	if change.Leader == record.LeaderUnchanged {
		change.Leader = c.old.Leader
	}
	return change
}
