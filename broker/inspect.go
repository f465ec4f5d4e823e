package broker

import (
	"iter"

	"odradek/broker/quorum"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/replica"
)

// What follows is for who looks at all nodes of a cluster at the same time: the simulator. Nothing
// may be changed by it.

// Metadata are those that the shard goes by.
func (s *Shard) Metadata() *image.Image { return s.ctx.Image }

// Quorum is the node's part in the quorum; nil for a node that is alone, and on shards but the
// first.
func (s *Shard) Quorum() *quorum.Quorum { return s.cluster.Quorum() }

// DecidesFrom is up to which offset the active controller has read the metadata log; false if the
// shard is not the active controller.
func (s *Shard) DecidesFrom() (kafka.Offset, bool) {
	if !s.cluster.IsActiveController() {
		return kafka.NoOffset, false
	}
	return s.cluster.Offsets().Loaded, true
}

// Replica is the shard's replica of a partition, or nil.
func (s *Shard) Replica(id kafka.TopicPartition) *replica.Replica {
	if hosted := s.partitions.Get(id); hosted != nil && !hosted.Retired {
		return hosted.Replica
	}
	return nil
}

// LastTurn is when the shard's loop has last run, by its own clock: while that stays the same, so
// does all that the shard has.
func (s *Shard) LastTurn() kafka.Instant { return s.ctx.World.Loop.Now() }

// Moves counts the changes of which partitions the shard has: while it and Metadata stay the same,
// so do Replicas.
func (s *Shard) Moves() int { return s.partitions.Version() }

// Replicas are the partitions that the shard has, and their numbers.
func (s *Shard) Replicas() iter.Seq2[kafka.TopicPartition, *replica.Replica] {
	return func(yield func(kafka.TopicPartition, *replica.Replica) bool) {
		for topic := range s.ctx.Image.Topics() {
			for i := range topic.Partitions() {
				id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
				if r := s.Replica(id); r != nil && !yield(id, r) {
					return
				}
			}
		}
	}
}
