package image

import (
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// Topic is a topic and its partitions.
type Topic struct {
	Name string
	ID   kafka.TopicID
	// Ancestry is that of the record.TopicRecord.
	Ancestry string
	// partitions is indexed by partition number. Invariant: in an Image, no element is nil.
	partitions []*Partition
}

// Partition returns a partition, or nil if it does not exist.
func (t *Topic) Partition(p kafka.Partition) *Partition {
	if p < 0 || int(p) >= len(t.partitions) {
		return nil
	}
	return t.partitions[p]
}

// Partitions returns all partitions, indexed by partition number.
func (t *Topic) Partitions() []*Partition { return t.partitions }

// PartitionCount returns the number of partitions.
func (t *Topic) PartitionCount() int { return len(t.partitions) }

// Partition is a partition's assignment and leadership, as decided by the controller.
type Partition struct {
	// Replicas lists the assigned brokers, starting with the preferred leader.
	Replicas []kafka.BrokerID
	// ISR is a subset of Replicas. It is empty if all replicas are down and the last ISR members have
	// moved to the ELR. Apache Kafka empties the ISR in this way even for a partition with a single
	// replica.
	ISR              []kafka.BrokerID
	RemovingReplicas []kafka.BrokerID
	AddingReplicas   []kafka.BrokerID
	// ELR and LastKnownELR are nil when empty.
	ELR          []kafka.BrokerID
	LastKnownELR []kafka.BrokerID
	// Directories holds the log directory of each replica, or is empty.
	Directories []record.UUID
	// Invariant: Leader is in the ISR, or is NoBroker.
	Leader         kafka.BrokerID
	RecoveryState  record.LeaderRecoveryState
	LeaderEpoch    kafka.LeaderEpoch
	PartitionEpoch kafka.PartitionEpoch
}

// Directory returns the ID of the log directory that holds a broker's replica, or the zero UUID if
// the metadata has none.
func (p *Partition) Directory(broker kafka.BrokerID) record.UUID {
	i := slices.Index(p.Replicas, broker)
	if i < 0 || i >= len(p.Directories) {
		return record.UUID{}
	}
	return p.Directories[i]
}

// ReplicationFactor returns the number of replicas, without those that a reassignment is adding.
func (p *Partition) ReplicationFactor() int { return len(p.Replicas) - len(p.AddingReplicas) }

// ReplicationFactor returns the lowest replication factor of the topic's partitions.
func (t *Topic) ReplicationFactor() (factor int) {
	for i, p := range t.Partitions() {
		if i == 0 || p.ReplicationFactor() < factor {
			factor = p.ReplicationFactor()
		}
	}
	return factor
}

func newPartition(r *record.PartitionRecord) *Partition {
	return &Partition{
		Replicas:         slices.Clone(r.Replicas),
		ISR:              slices.Clone(r.ISR),
		RemovingReplicas: slices.Clone(r.RemovingReplicas),
		AddingReplicas:   slices.Clone(r.AddingReplicas),
		ELR:              nonEmpty(r.ELR),
		LastKnownELR:     nonEmpty(r.LastKnownELR),
		Directories:      slices.Clone(r.Directories),
		Leader:           r.Leader,
		RecoveryState:    r.RecoveryState,
		LeaderEpoch:      r.LeaderEpoch,
		PartitionEpoch:   r.PartitionEpoch,
	}
}

// changed returns a copy of the partition with a change record applied. Every change increments the
// partition epoch. A record that sets the leader also increments the leader epoch.
func (p *Partition) changed(r *record.PartitionChangeRecord) *Partition {
	next := *p
	replace(&next.Replicas, r.Replicas)
	replace(&next.ISR, r.ISR)
	replace(&next.RemovingReplicas, r.RemovingReplicas)
	replace(&next.AddingReplicas, r.AddingReplicas)
	replace(&next.Directories, r.Directories)
	replace(&next.ELR, r.ELR)
	replace(&next.LastKnownELR, r.LastKnownELR)
	next.ELR, next.LastKnownELR = nonEmpty(next.ELR), nonEmpty(next.LastKnownELR)
	if r.Leader != record.LeaderUnchanged {
		next.Leader = r.Leader
		next.LeaderEpoch++
	}
	if r.RecoveryState != record.RecoveryUnchanged {
		next.RecoveryState = r.RecoveryState
	}
	next.PartitionEpoch++
	return &next
}

func replace[T any](current *[]T, next []T) {
	if next != nil {
		*current = slices.Clone(next)
	}
}

func nonEmpty[T any](values []T) []T {
	if len(values) == 0 {
		return nil
	}
	return slices.Clone(values)
}

// Record returns the record that creates or replaces the partition with this state.
func (p *Partition) Record(topic kafka.TopicID, index int) *record.PartitionRecord {
	return &record.PartitionRecord{
		PartitionID:      kafka.Partition(index),
		TopicID:          topic,
		Replicas:         p.Replicas,
		ISR:              p.ISR,
		RemovingReplicas: p.RemovingReplicas,
		AddingReplicas:   p.AddingReplicas,
		Leader:           p.Leader,
		RecoveryState:    p.RecoveryState,
		LeaderEpoch:      p.LeaderEpoch,
		PartitionEpoch:   p.PartitionEpoch,
		Directories:      p.Directories,
		ELR:              p.ELR,
		LastKnownELR:     p.LastKnownELR,
	}
}

// hasCollisionChars reports whether a topic name contains a dot or an underscore. Metric names do
// not distinguish the two.
func hasCollisionChars(name string) bool { return strings.ContainsAny(name, "._") }

func unifyCollisionChars(name string) string { return strings.ReplaceAll(name, ".", "_") }
