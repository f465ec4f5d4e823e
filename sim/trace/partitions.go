package trace

import (
	"slices"

	"odradek/core/kafka"
)

// partitionEntriesMax limits the samples and epoch entries of a recording, to about 30 MB.
const partitionEntriesMax = 200_000

// Partitions records how each partition's metadata and replicas change during a run.
type Partitions struct {
	// Histories are in the order in which the partitions first appeared.
	Histories []*PartitionHistory
	// Full is set once the size limit is reached. Changes from FullAt on are missing.
	Full   bool
	FullAt kafka.Instant

	byID    map[kafka.TopicPartition]*PartitionHistory
	entries int
	// metadataOffset is the offset of the newest metadata seen.
	metadataOffset kafka.Offset
}

// PartitionHistory lists the changes of one partition. A recreated topic has new histories.
type PartitionHistory struct {
	Topic     string
	Partition kafka.Partition
	// Samples are in time order.
	Samples []PartitionSample

	id         kafka.TopicPartition
	assignment *Assignment
	replicas   map[kafka.BrokerID]*ReplicaState
}

// PartitionSample is the state after a change. Exactly one of Assignment and Replica is set.
type PartitionSample struct {
	At         kafka.Instant
	Assignment *Assignment
	Replica    *ReplicaState
}

// Assignment is a partition's metadata, recorded when the first node applies it.
type Assignment struct {
	Leader             kafka.BrokerID
	LeaderEpoch        kafka.LeaderEpoch
	PartitionEpoch     kafka.PartitionEpoch
	Replicas, ISR, ELR []kafka.BrokerID
	// Deleted is set in the last assignment of a deleted topic.
	Deleted bool
}

// ReplicaStatus indicates whether a replica's log is open, or why it is not.
type ReplicaStatus uint8

const (
	// ReplicaOpen means that the broker is running and has the log open.
	ReplicaOpen ReplicaStatus = iota
	// ReplicaDown means that the broker's process has ended.
	ReplicaDown
	// ReplicaStarting means that the broker has restarted and has not opened the log yet.
	ReplicaStarting
	// ReplicaClosed means that the broker is running, but the log is removed, closed or failed.
	ReplicaClosed
)

// ReplicaState is the state of one broker's replica. If Status is not ReplicaOpen, the offsets and
// epochs are those last observed while the log was open.
type ReplicaState struct {
	Broker kafka.BrokerID
	Status ReplicaStatus
	ReplicaPosition
	// Epochs lists the leader epochs of the records in [LogStartOffset, LogEndOffset). Several samples
	// may share the slice, so it must not be modified.
	Epochs []EpochStart
}

// ReplicaPosition is a replica's offsets and its own view of the leader, which may be stale.
type ReplicaPosition struct {
	Leader      kafka.BrokerID
	LeaderEpoch kafka.LeaderEpoch

	LogStartOffset, HighWatermark, FlushedEndOffset, LogEndOffset kafka.Offset
}

// EpochStart is the first offset of a leader epoch's records in a log.
type EpochStart struct {
	Epoch  kafka.LeaderEpoch
	Offset kafka.Offset
}

// Assign records a partition's metadata, unless the same or a later version is already recorded.
func (p *Partitions) Assign(at kafka.Instant, id kafka.TopicPartition, topic string, a Assignment) {
	h := p.byID[id]
	if h != nil && (h.assignment.Deleted || a.PartitionEpoch <= h.assignment.PartitionEpoch) {
		return
	}
	if !p.reserve(at, 1) {
		return
	}
	if h == nil {
		h = &PartitionHistory{Topic: topic, Partition: id.Partition, id: id,
			replicas: map[kafka.BrokerID]*ReplicaState{}}
		if p.byID == nil {
			p.byID = map[kafka.TopicPartition]*PartitionHistory{}
		}
		p.byID[id], p.Histories = h, append(p.Histories, h)
	}
	h.assignment = new(a)
	h.Samples = append(h.Samples, PartitionSample{At: at, Assignment: h.assignment})
}

// DeleteMissing marks a recorded partition as deleted if exists returns false for it. exists must
// answer from the metadata as of metadataOffset. DeleteMissing does nothing unless that offset is
// the highest seen so far, because a restarting broker's old metadata lacks partitions that still
// exist.
func (p *Partitions) DeleteMissing(at kafka.Instant, metadataOffset kafka.Offset,
	exists func(kafka.TopicPartition) bool) {
	if metadataOffset <= p.metadataOffset {
		return
	}
	p.metadataOffset = metadataOffset
	for _, h := range p.Histories {
		if !exists(h.id) {
			p.Assign(at, h.id, h.Topic, Assignment{Leader: kafka.NoBroker, Deleted: true,
				LeaderEpoch: h.assignment.LeaderEpoch, PartitionEpoch: h.assignment.PartitionEpoch + 1})
		}
	}
}

// Observe records the state of an open replica if it differs from the last sample, and calls epochs
// only then. It ignores a partition for which Assign has not been called.
func (p *Partitions) Observe(at kafka.Instant, id kafka.TopicPartition, broker kafka.BrokerID,
	position ReplicaPosition, epochs func() []EpochStart) {
	h := p.byID[id]
	if h == nil {
		return
	}
	last := h.replicas[broker]
	if last != nil && last.Status == ReplicaOpen && last.ReplicaPosition == position {
		return
	}
	next := ReplicaState{Broker: broker, ReplicaPosition: position, Epochs: epochs()}
	if last != nil && slices.Equal(last.Epochs, next.Epochs) {
		next.Epochs = last.Epochs
	} else if !p.reserve(at, len(next.Epochs)) {
		return
	}
	p.add(at, h, next)
}

// CloseReplica records that a running broker no longer has a partition's log open.
func (p *Partitions) CloseReplica(at kafka.Instant, id kafka.TopicPartition,
	broker kafka.BrokerID) {
	if h := p.byID[id]; h != nil {
		p.setStatus(at, h, broker, ReplicaOpen, ReplicaClosed)
	}
}

// SetStatus changes the status of all of a broker's replicas that have the status from.
func (p *Partitions) SetStatus(at kafka.Instant, broker kafka.BrokerID, from, to ReplicaStatus) {
	for _, h := range p.Histories {
		p.setStatus(at, h, broker, from, to)
	}
}

func (p *Partitions) setStatus(at kafka.Instant, h *PartitionHistory, broker kafka.BrokerID,
	from, to ReplicaStatus) {
	last := h.replicas[broker]
	if last == nil || last.Status != from {
		return
	}
	if from == ReplicaClosed && !slices.Contains(h.assignment.Replicas, broker) {
		return // the partition is no longer assigned to this broker
	}
	next := *last
	next.Status = to
	p.add(at, h, next)
}

func (p *Partitions) add(at kafka.Instant, h *PartitionHistory, state ReplicaState) {
	if p.reserve(at, 1) {
		h.replicas[state.Broker] = &state
		h.Samples = append(h.Samples, PartitionSample{At: at, Replica: &state})
	}
}

// reserve counts entries towards the limit and reports whether they fit.
func (p *Partitions) reserve(at kafka.Instant, entries int) bool {
	if p.entries += entries; p.entries > partitionEntriesMax && !p.Full {
		p.Full, p.FullAt = true, at
	}
	return !p.Full
}
