package invariants

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/replica"
	"odradek/sim/server"
)

// checkReassignments checks the reassignments completed between two images. Old replicas may be
// removed only when the new ones have caught up and the ISR stays large enough (KAFKA-15665).
func (c *Checker) checkReassignments(n *server.Node, before, now *image.Image) {
	for topic := range now.Topics() {
		old := before.TopicByID(topic.ID)
		if old == nil {
			continue
		}
		for i, p := range topic.Partitions() {
			was := old.Partition(kafka.Partition(i))
			if was == nil || p.PartitionEpoch != was.PartitionEpoch+1 {
				continue // check only partitions that changed exactly once
			}
			if fewer := len(p.Replicas) < len(was.Replicas)-len(was.AddingReplicas); fewer &&
				len(p.ISR) == 1 && len(p.Replicas) > 1 && len(was.ISR) > 1 {
				c.violation("IL-WritesAcked", "A reassignment to fewer replicas leaves an ISR large enough "+
					"for writes.",
					n,
					"%s-%d was reassigned to %v with ISR %v (previously %v)", topic.Name, i, p.Replicas, p.ISR,
					was.ISR)
			}
			had := func(id kafka.BrokerID) bool {
				return slices.Contains(was.Replicas, id) && !slices.Contains(was.AddingReplicas, id)
			}
			for _, id := range p.Replicas {
				if slices.Contains(p.RemovingReplicas, id) {
					continue // a new reassignment keeps the last complete replica until it has a successor
				}
				if c.config.Unscripted && slices.Contains(candidates(was), id) {
					continue // it had caught up; an election in the same change may have replaced the ISR
				}
				if !had(id) && !slices.Contains(p.AddingReplicas, id) && !slices.Contains(p.ISR, id) {
					c.violation("I-MovesInSync", "A reassignment completes only when the new replicas are in "+
						"the ISR.", n,
						"%s-%d was reassigned to %v with ISR %v", topic.Name, i, p.Replicas, p.ISR)
				}
			}
		}
	}
}

// checkRemoved checks that a removed replica stops fetching. The replica is about to delete its
// log. If it kept fetching and were added again, the leader would wrongly consider it in sync.
func (c *Checker) checkRemoved(r observedReplica, own *image.Image) {
	if r.Role() != replica.Follower || r.Epoch() == r.past.epoch {
		return
	}
	r.past.epoch = r.Epoch()
	if p := own.Partition(r.id); p.LeaderEpoch == r.Epoch() &&
		!slices.Contains(p.Replicas, r.node.ID) {
		c.violation("I-RemovedIsOffline", "A removed replica stops fetching.", r.node,
			"%s-%d is on %v, and it follows %d", r.Topic, r.id.Partition, p.Replicas, r.Leader())
	}
}
