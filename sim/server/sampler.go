package server

import (
	"slices"

	"odradek/broker"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/sim"
	"odradek/sim/trace"
)

// sampler copies the state of one shard's partitions into the recording after each turn. It must
// only read state: scheduling an event, setting a timer or drawing a random number would change the
// run.
type sampler struct {
	world      *sim.World
	node       *Node
	shard      *broker.Shard
	partitions *trace.Partitions
	// hosted lists every partition that the shard has hosted. It is updated when shard.Metadata() or
	// shard.Moves() returns a new value. The fields metadata and moves hold the values that those
	// methods last returned.
	hosted   []kafka.TopicPartition
	metadata *image.Image
	moves    int
	// starting is set on shard 0 until the broker serves.
	starting bool
}

// samplePartitions samples a shard until its process ends, if the run is being recorded.
func (n *Node) samplePartitions(w *sim.World, index int, shard *broker.Shard) {
	recording := w.Trace().Recording
	if recording == nil || shard == nil {
		return
	}
	p := &recording.Partitions
	s := &sampler{world: w, node: n, shard: shard, partitions: p, starting: index == 0}
	n.AfterTurn(index, s.sample)
	p.SetStatus(w.Now(), n.ID, trace.ReplicaDown, trace.ReplicaStarting)
	n.OnEnd = func() {
		p.SetStatus(w.Now(), n.ID, trace.ReplicaOpen, trace.ReplicaDown)
		p.SetStatus(w.Now(), n.ID, trace.ReplicaStarting, trace.ReplicaDown)
		p.SetStatus(w.Now(), n.ID, trace.ReplicaClosed, trace.ReplicaDown)
	}
}

func (s *sampler) sample() {
	metadata := s.shard.Metadata()
	if metadata == nil || s.partitions.Full || s.node.Doomed() {
		return
	}
	if metadata != s.metadata || s.shard.Moves() != s.moves {
		s.sampleMetadata(metadata)
		s.metadata, s.moves = metadata, s.shard.Moves()
		for id := range s.shard.Replicas() {
			if !slices.Contains(s.hosted, id) {
				s.hosted = append(s.hosted, id)
			}
		}
	}
	s.sampleReplicas()
	if s.starting && s.node.serves {
		s.starting = false
		s.partitions.SetStatus(s.world.Now(), s.node.ID, trace.ReplicaStarting, trace.ReplicaClosed)
	}
}

func (s *sampler) sampleMetadata(next *image.Image) {
	s.partitions.DeleteMissing(s.world.Now(), next.Provenance().LastOffset,
		func(id kafka.TopicPartition) bool { return next.Partition(id) != nil })
	for topic := range next.Topics() {
		for i, p := range topic.Partitions() {
			if p == nil {
				continue
			}
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			// Images are immutable, so the recording can share their slices.
			s.partitions.Assign(s.world.Now(), id, topic.Name, trace.Assignment{Leader: p.Leader,
				LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch,
				Replicas: p.Replicas, ISR: p.ISR, ELR: p.ELR})
		}
	}
}

func (s *sampler) sampleReplicas() {
	for _, id := range s.hosted {
		r := s.shard.Replica(id)
		if r == nil || r.Log.Failed() != nil {
			s.partitions.CloseReplica(s.world.Now(), id, s.node.ID)
			continue
		}
		s.partitions.Observe(s.world.Now(), id, s.node.ID, trace.ReplicaPosition{
			Leader: r.Leader(), LeaderEpoch: r.Epoch(), HighWatermark: r.HighWatermark(),
			LogStartOffset: r.Log.LogStartOffset(), LogEndOffset: r.Log.LogEndOffset(),
			FlushedEndOffset: r.Log.FlushedEndOffset(),
		}, func() []trace.EpochStart { return epochsOf(r.Log) })
	}
}

// epochsOf lists the leader epochs of a log's records. Epochs increase with the offset, so a binary
// search finds the end of each.
func epochsOf(l *log.Log) (epochs []trace.EpochStart) {
	for offset := l.LogStartOffset(); offset < l.LogEndOffset(); {
		epoch := l.EpochAt(offset)
		epochs = append(epochs, trace.EpochStart{Epoch: epoch, Offset: offset})
		for end := l.LogEndOffset(); offset < end; {
			if middle := offset + (end-offset)/2; l.EpochAt(middle) == epoch {
				offset = middle + 1
			} else {
				end = middle
			}
		}
	}
	return epochs
}
