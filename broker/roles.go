package broker

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica"
)

// hasReplica reports whether this broker has a replica of a partition, and this shard owns it.
func (s *Shard) hasReplica(id kafka.TopicPartition, p *image.Partition) bool {
	return ownerOf(id, s.world.Shards.Count()) == s.index() && s.isBroker() &&
		slices.Contains(p.Replicas, s.node.NodeID)
}

// assignmentOf is what the metadata say of a partition to its replica here. A node that is its
// cluster is alone in sync, whatever they say of brokers that are gone.
func (s *Shard) assignmentOf(p *image.Partition) replica.Assignment {
	a := replica.Assignment{Leader: p.Leader, Epoch: p.LeaderEpoch, Version: p.PartitionEpoch,
		Replicas: p.Replicas, ISR: p.ISR, ELR: p.ELR}
	if s.node.Cluster == nil {
		a.Replicas = []kafka.BrokerID{s.node.NodeID}
		a.ISR, a.ELR = a.Replicas, nil
	} else if !slices.Contains(p.Replicas, s.node.NodeID) {
		// It is about to be dropped, and must not fetch: if it is added again meanwhile, the leader
		// would take it for in sync.
		a.Leader = kafka.NoBroker
	}
	return a
}

// setRoles gives a topic's partitions on this shard the roles that the metadata say. The shard
// shows these metadata already: who is told that this broker does not lead can find who does.
func (s *Shard) setRoles(t *task.Task, topic *image.Topic) {
	for i, p := range topic.Partitions() {
		host := s.hosts[kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}]
		if host == nil {
			continue
		}
		host.awaitCut(t)
		if err := host.checkAssignment(s.assignmentOf(p)); err != nil {
			s.world.Halt(err)
			return
		}
		host.replicas = len(p.Replicas)
		led := host.Leads()
		host.Assign(s.world.Loop.Now(), s.assignmentOf(p))
		s.hostOrder.moves++
		if host.Leads() == led {
			continue
		}
		s.world.Trace.Event(host.Role().String(), host.Topic, int64(i), int64(p.LeaderEpoch))
		if led {
			s.leaderEnds(host)
		} else {
			s.leaderBegins(host)
		}
	}
}

// checkAssignment fails if the metadata contradicts what this replica has acted on. A snapshot of a
// quorum that was recovered from an outdated voter can do so.
func (h *partition) checkAssignment(a replica.Assignment) error {
	if a.Epoch > h.Epoch() || a.Epoch == h.Epoch() && a.Leader == h.Leader() {
		return nil
	}
	return fmt.Errorf("the quorum's metadata has diverged from this node's: %s-%d has leader %d in "+
		"epoch %d after leader %d in epoch %d; restart this node with an empty log directory",
		h.Topic, h.Partition.Partition, a.Leader, a.Epoch, h.Leader(), h.Epoch())
}
