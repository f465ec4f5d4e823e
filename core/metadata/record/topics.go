package record

import (
	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// TopicRecord creates a topic without partitions.
type TopicRecord struct {
	Name    string
	TopicID kafka.TopicID
	// Ancestry is opaque, and empty unless the topic was restored from an object store.
	Ancestry string
}

// ancestryTag is a private tag, which Apache Kafka skips.
const ancestryTag = 10_000

// Key is KeyTopic.
func (r *TopicRecord) Key() Key { return KeyTopic }

// Version is 0.
func (r *TopicRecord) Version() int16 { return 0 }

func (r *TopicRecord) fields(c *fields.Coder, _ int16) {
	c.Text(&r.Name)
	fields.UUID(c, &r.TopicID)
	c.Tags(fields.Tag(ancestryTag, r.Ancestry != "", &r.Ancestry, byteString))
}

// byteString encodes or decodes bytes, which unlike text may exceed 32 KB.
func byteString(c *fields.Coder, value *string) {
	bytes := []byte(*value)
	c.Blob(&bytes)
	if !c.Writing() {
		*value = string(bytes)
	}
}

// RemoveTopicRecord deletes a topic with its partitions and configuration.
type RemoveTopicRecord struct {
	TopicID kafka.TopicID
}

// Key is KeyRemoveTopic.
func (r *RemoveTopicRecord) Key() Key { return KeyRemoveTopic }

// Version is 0.
func (r *RemoveTopicRecord) Version() int16 { return 0 }

func (r *RemoveTopicRecord) fields(c *fields.Coder, _ int16) {
	fields.UUID(c, &r.TopicID)
	c.Tags()
}

// LeaderRecoveryState records whether a partition's leader was elected cleanly. Source: KIP-704.
type LeaderRecoveryState int8

// The recovery states.
const (
	// Recovered means that the leader was elected cleanly, or has finished recovering.
	Recovered LeaderRecoveryState = 0
	// Recovering means that the leader is still recovering from an unclean election.
	Recovering LeaderRecoveryState = 1
	// RecoveryUnchanged, in a PartitionChangeRecord, leaves the recovery state as it is.
	RecoveryUnchanged LeaderRecoveryState = -1
)

// PartitionRecord creates a partition, or replaces its whole state.
type PartitionRecord struct {
	PartitionID      kafka.Partition
	TopicID          kafka.TopicID
	Replicas         []kafka.BrokerID
	ISR              []kafka.BrokerID
	RemovingReplicas []kafka.BrokerID
	AddingReplicas   []kafka.BrokerID
	// Leader is NoBroker while there is none.
	Leader         kafka.BrokerID
	RecoveryState  LeaderRecoveryState
	LeaderEpoch    kafka.LeaderEpoch
	PartitionEpoch kafka.PartitionEpoch
	// Directories holds each replica's log directory (added in record version 1, KIP-858).
	Directories []UUID
	// ELR lists the eligible leader replicas, and LastKnownELR the last known members of the ELR. Nil
	// means none. Both were added in record version 2 (KIP-966).
	ELR          []kafka.BrokerID
	LastKnownELR []kafka.BrokerID
}

// Key is KeyPartition.
func (r *PartitionRecord) Key() Key { return KeyPartition }

// Version is 2 if the record has an ELR, and otherwise 1. Version 2 is used only when needed,
// because a cluster may not have enabled the ELR feature.
func (r *PartitionRecord) Version() int16 {
	if r.ELR != nil || r.LastKnownELR != nil {
		return 2
	}
	return 1
}

func (r *PartitionRecord) fields(c *fields.Coder, version int16) {
	fields.Int32(c, &r.PartitionID)
	fields.UUID(c, &r.TopicID)
	brokers(c, &r.Replicas)
	brokers(c, &r.ISR)
	brokers(c, &r.RemovingReplicas)
	brokers(c, &r.AddingReplicas)
	fields.Int32(c, &r.Leader)
	fields.Int32(c, &r.LeaderEpoch)
	fields.Int32(c, &r.PartitionEpoch)
	if version >= 1 {
		directories(c, &r.Directories)
	}
	optional := []fields.Tagged{
		fields.Tag(0, r.RecoveryState != Recovered, &r.RecoveryState, fields.Int8),
	}
	if version >= 2 {
		optional = append(optional,
			fields.Tag(1, r.ELR != nil, &r.ELR, brokersOrNull),
			fields.Tag(2, r.LastKnownELR != nil, &r.LastKnownELR, brokersOrNull))
	}
	c.Tags(optional...)
}

// brokers encodes or decodes a non-nullable array of broker IDs.
func brokers(c *fields.Coder, ids *[]kafka.BrokerID) {
	fields.Array(c, ids, 4, fields.Int32)
}

func brokersOrNull(c *fields.Coder, ids *[]kafka.BrokerID) {
	fields.NullableArray(c, ids, 4, fields.Int32)
}

// LeaderUnchanged, in a PartitionChangeRecord, leaves the leader as it is.
const LeaderUnchanged kafka.BrokerID = -2

// PartitionChangeRecord changes a partition. Nil fields are unchanged. It increments the partition
// epoch, and also the leader epoch if it names a leader. Create one with NewPartitionChange,
// because the zero value would elect broker 0.
type PartitionChangeRecord struct {
	PartitionID kafka.Partition
	TopicID     kafka.TopicID
	ISR         []kafka.BrokerID
	// Leader is the new leader, NoBroker for none, or LeaderUnchanged.
	Leader           kafka.BrokerID
	Replicas         []kafka.BrokerID
	RemovingReplicas []kafka.BrokerID
	AddingReplicas   []kafka.BrokerID
	RecoveryState    LeaderRecoveryState
	Directories      []UUID
	ELR              []kafka.BrokerID
	LastKnownELR     []kafka.BrokerID
}

// NewPartitionChange returns a record that changes nothing yet.
func NewPartitionChange(topic kafka.TopicID, partition kafka.Partition) *PartitionChangeRecord {
	return &PartitionChangeRecord{PartitionID: partition, TopicID: topic,
		Leader: LeaderUnchanged, RecoveryState: RecoveryUnchanged}
}

// Key is KeyPartitionChange.
func (r *PartitionChangeRecord) Key() Key { return KeyPartitionChange }

// Version returns 2 if the record changes the ELR, 1 if it changes the directories, and otherwise
// 0.
func (r *PartitionChangeRecord) Version() int16 {
	switch {
	case r.ELR != nil || r.LastKnownELR != nil:
		return 2
	case r.Directories != nil:
		return 1
	}
	return 0
}

func (r *PartitionChangeRecord) fields(c *fields.Coder, version int16) {
	if !c.Writing() {
		r.Leader, r.RecoveryState = LeaderUnchanged, RecoveryUnchanged
	}
	fields.Int32(c, &r.PartitionID)
	fields.UUID(c, &r.TopicID)
	replicas := func(tag int, ids *[]kafka.BrokerID) fields.Tagged {
		return fields.Tag(tag, *ids != nil, ids, brokersOrNull)
	}
	optional := []fields.Tagged{
		replicas(0, &r.ISR),
		fields.Tag(1, r.Leader != LeaderUnchanged, &r.Leader, fields.Int32),
		replicas(2, &r.Replicas),
		replicas(3, &r.RemovingReplicas),
		replicas(4, &r.AddingReplicas),
		fields.Tag(5, r.RecoveryState != RecoveryUnchanged, &r.RecoveryState, fields.Int8),
	}
	if version >= 2 {
		optional = append(optional, replicas(6, &r.ELR), replicas(7, &r.LastKnownELR))
	}
	if version >= 1 {
		optional = append(optional, fields.Tag(8, r.Directories != nil,
			&r.Directories, directoriesOrNull))
	}
	c.Tags(optional...)
}

// ClearELRRecord clears the ELR of one topic, or of all topics if the name is empty. Source:
// KIP-966.
type ClearELRRecord struct {
	TopicName string
}

// Key is KeyClearELR.
func (r *ClearELRRecord) Key() Key { return KeyClearELR }

// Version is 0.
func (r *ClearELRRecord) Version() int16 { return 0 }

func (r *ClearELRRecord) fields(c *fields.Coder, _ int16) {
	c.Text(&r.TopicName)
	c.Tags()
}
