package broker

import (
	"iter"
	"slices"

	"odradek/broker/coordinators"
	"odradek/controller/quorum"
	"odradek/core/base/budget"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/replica"
)

// These methods let the simulator check invariants across nodes. Callers must not modify the
// results.

// Metadata returns the image that the shard has applied.
func (s *Shard) Metadata() *image.Image { return s.ctx.Image }

// Quorum returns the node's KRaft quorum state. It is nil on a standalone node and on shards other
// than 0.
func (s *Shard) Quorum() *quorum.Quorum { return s.cluster.Quorum() }

// DecidesFrom returns the offset up to which the active controller has loaded the metadata log, or
// false if the shard does not run the active controller.
func (s *Shard) DecidesFrom() (kafka.Offset, bool) {
	if !s.cluster.IsActiveController() {
		return kafka.NoOffset, false
	}
	return s.cluster.Offsets().Loaded, true
}

// ProposedMetadata returns the basis of the active controller's next decision. It returns nil
// during a decision, and if the shard does not run the active controller.
func (s *Shard) ProposedMetadata() *image.Image { return s.cluster.ProposedImage() }

// Replica returns the shard's replica of a partition, or nil.
func (s *Shard) Replica(id kafka.TopicPartition) *replica.Replica {
	if hosted := s.partitions.Get(id); hosted != nil && !hosted.Retired {
		return hosted.Replica
	}
	return nil
}

// LastTurn returns when the event loop last ran, by the shard's clock. The shard's state cannot
// change unless this value does.
func (s *Shard) LastTurn() kafka.Instant { return s.ctx.World.Loop.Now() }

// Moves returns a counter that increases when the shard's partitions or their roles change. The
// result of Replicas changes only if this counter or the metadata image does.
func (s *Shard) Moves() int { return s.partitions.Version() }

// Replicas iterates over the shard's replicas.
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

// LogDirOf returns the path of the log directory that has the shard's replica of a partition.
func (s *Shard) LogDirOf(id kafka.TopicPartition) (path string, ok bool) {
	if d := s.store.DirOf(id); d != nil {
		return d.Path, true
	}
	return "", false
}

// FailedLogDirs returns the paths of the log directories that are offline on this shard.
func (s *Shard) FailedLogDirs() (paths []string) {
	for _, d := range s.store.Dirs {
		if d.Failed() != nil {
			paths = append(paths, d.Path)
		}
	}
	return paths
}

// Coordinators returns the shard's group, transaction and share coordinators.
func (s *Shard) Coordinators() []*coordinators.Coordinator {
	r := s.router
	return slices.Concat(r.CoordinatorsOf(&r.Kinds.Group), r.CoordinatorsOf(&r.Kinds.Transaction),
		r.CoordinatorsOf(&r.Kinds.Share))
}

// ShareUsage counts the share sessions that the shard has registered, and its locked records.
func (s *Shard) ShareUsage() (sessions int, locked int64) { return s.share.Usage() }

// ClientStateBytes returns the shard's part of odradek_client_state_bytes, by the label kind.
func (s *Shard) ClientStateBytes() map[string]int64 {
	used := map[string]int64{}
	for kind := range budget.Kinds {
		used[kind.String()] = s.ctx.Budget.Used(kind)
	}
	return used
}
