package partitions

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica"
)

// HasReplica reports whether this broker has a replica of a partition, and this shard owns it.
func (s *Table) HasReplica(id kafka.TopicPartition, p *image.Partition) bool {
	return OwnerOf(id, s.World.Shards.Count()) == s.Index() && s.IsBroker() &&
		slices.Contains(p.Replicas, s.Node.NodeID)
}

// assignmentOf converts partition metadata to a replica assignment. A standalone node is the only
// ISR member, even if the metadata lists former brokers.
func (s *Table) assignmentOf(p *image.Partition) replica.Assignment {
	a := replica.Assignment{Leader: p.Leader, Epoch: p.LeaderEpoch, Version: p.PartitionEpoch,
		Replicas: p.Replicas, ISR: p.ISR, ELR: p.ELR}
	if s.Node.Cluster == nil {
		a.Replicas = []kafka.BrokerID{s.Node.NodeID}
		a.ISR, a.ELR = a.Replicas, nil
	} else if !slices.Contains(p.Replicas, s.Node.NodeID) {
		// The replica is about to be deleted and must not fetch. If it were reassigned here again, the
		// leader could add it to the ISR.
		a.Leader = kafka.NoBroker
	}
	return a
}

// SetRoles assigns leader and follower roles to this shard's changed partitions. The shard
// already exposes the new image, so a client that gets NOT_LEADER_OR_FOLLOWER can find the new
// leader.
func (s *Table) SetRoles(t *task.Task, change image.TopicChange) {
	topic := change.New
	for i, p := range Changed(change) {
		hosted := s.byID[kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}]
		if hosted == nil {
			continue
		}
		s.paceChange(t)
		if !hosted.mayAssign(t) {
			continue
		}
		if err := hosted.checkAssignment(s.assignmentOf(p)); err != nil {
			s.World.Halt(err)
			return
		}
		hosted.ReplicaCount = len(p.Replicas)
		led := hosted.Leads()
		hosted.Assign(s.World.Loop.Now(), s.assignmentOf(p))
		s.sorted.version++
		s.observer.AssignmentChanged(hosted)
		if hosted.Leads() == led {
			continue
		}
		s.World.Trace.Event(hosted.Role().String(), hosted.Topic, int64(i), int64(p.LeaderEpoch))
		if led {
			s.endLeadership(hosted)
		} else {
			s.observer.BecameLeader(hosted)
		}
	}
}

// checkAssignment fails if the metadata contradicts what this replica has acted on. A snapshot of a
// quorum that was recovered from an outdated voter can do so.
func (h *Hosted) checkAssignment(a replica.Assignment) error {
	if a.Epoch > h.Epoch() || a.Epoch == h.Epoch() && a.Leader == h.Leader() {
		return nil
	}
	return fmt.Errorf("the quorum's metadata has diverged from this node's: %s-%d has leader %d in "+
		"epoch %d after leader %d in epoch %d; restart this node with an empty log directory, and "+
		"keep the old one, which may have the only replica of a partition",
		h.Topic, h.Partition.Partition, a.Leader, a.Epoch, h.Leader(), h.Epoch())
}

// endLeadership cancels the transaction verifications and the coordinator of a partition.
func (s *Table) endLeadership(hosted *Hosted) {
	hosted.verifications = nil
	hosted.LeadershipsLost++
	s.observer.LostLeadership(hosted)
}
