package partitions

import (
	"fmt"
	"slices"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica"
)

// HasReplica reports whether this broker has a replica of a partition, and this shard owns it.
func (tbl *Table) HasReplica(id kafka.TopicPartition, p *image.Partition) bool {
	return OwnerOf(id, tbl.World.Shards.Count()) == tbl.Index() && tbl.IsBroker() &&
		slices.Contains(p.Replicas, tbl.Node.NodeID)
}

// assignmentOf converts partition metadata to a replica assignment. A standalone node is the only
// ISR member, even if the metadata lists former brokers.
func (tbl *Table) assignmentOf(p *image.Partition) replica.Assignment {
	a := replica.Assignment{Leader: p.Leader, Epoch: p.LeaderEpoch, Version: p.PartitionEpoch,
		Replicas: p.Replicas, ISR: p.ISR, ELR: p.ELR}
	if tbl.Node.Cluster == nil {
		a.Replicas = []kafka.BrokerID{tbl.Node.NodeID}
		a.ISR, a.ELR = a.Replicas, nil
	} else if !slices.Contains(p.Replicas, tbl.Node.NodeID) {
		// The replica is about to be deleted and must not fetch. Otherwise, if the partition were
		// reassigned back to this broker, the leader could add the replica to the ISR just before its log
		// is deleted.
		a.Leader = kafka.NoBroker
	}
	return a
}

// SetRoles assigns leader and follower roles to this shard's changed partitions. The shard
// already exposes the new image, so a client that gets NOT_LEADER_OR_FOLLOWER can find the new
// leader.
func (tbl *Table) SetRoles(t *task.Task, change image.TopicChange) {
	topic := change.New
	for i, p := range Changed(change) {
		hosted := tbl.byID[kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}]
		if hosted == nil {
			continue
		}
		tbl.paceChange(t)
		if !tbl.setRole(t, hosted, p) {
			return
		}
	}
}

// AssignRole gives a partition the role that the current image has for it.
func (tbl *Table) AssignRole(t *task.Task, hosted *Hosted) {
	tbl.BeginChange(t)
	defer tbl.EndChange()
	if p := hosted.Metadata(); p != nil && !hosted.Retired && !tbl.Stopping {
		tbl.setRole(t, hosted, p)
		tbl.observer.UpdateFetchers()
	}
}

// setRole applies a partition's metadata. It returns false if it has halted the node.
func (tbl *Table) setRole(t *task.Task, hosted *Hosted, p *image.Partition) bool {
	if !hosted.mayAssign(t) {
		return true
	}
	if err := hosted.checkAssignment(tbl.assignmentOf(p)); err != nil {
		tbl.World.Halt(err)
		return false
	}
	hosted.ReplicaCount = p.ReplicationFactor()
	led := hosted.Leads()
	epoch := hosted.Epoch()
	if tbl.observer.MayLead(hosted, p) {
		hosted.Assign(tbl.World.Loop.Now(), tbl.assignmentOf(p))
		if rule := hosted.Variant.Get().Follow; rule != nil && hosted.Epoch() > epoch {
			hosted.truncateToFollow(t, rule(hosted.HighWatermark(), hosted.Log.LogEndOffset()))
		}
	} else {
		hosted.Suspend()
	}
	if tbl.World.Verifies {
		assert.That(hosted.auditRole(p) == nil, "a replica takes the role that the metadata gives it")
	}
	tbl.sorted.version++
	tbl.observer.AssignmentChanged(hosted)
	if hosted.Leads() == led {
		return true
	}
	tbl.World.Trace.Event(hosted.Role().String(), hosted.Topic, int64(hosted.Partition.Partition),
		int64(p.LeaderEpoch))
	if led {
		tbl.endLeadership(hosted)
	} else {
		tbl.observer.BecameLeader(hosted)
	}
	return true
}

// truncateToFollow applies variant.Rules.Follow.
func (h *Hosted) truncateToFollow(t *task.Task, to kafka.Offset) {
	if h.Role() != replica.Follower || to >= h.Log.LogEndOffset() {
		return
	}
	defer h.BeginTruncation()()
	if err := h.Log.Truncate(t, max(to, h.Log.LocalStartOffset())); err != nil {
		h.ReportReadError(err)
	}
	h.LogTruncated()
}

// checkAssignment returns an error if the metadata contradicts an assignment that the replica has
// already applied. This can happen after the quorum was recovered from an outdated voter.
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
func (tbl *Table) endLeadership(hosted *Hosted) {
	hosted.guards = nil
	hosted.LeadershipsLost++
	tbl.observer.LostLeadership(hosted)
}
