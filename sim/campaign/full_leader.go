package campaign

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// In some cluster runs one node's disk stays full after the other faults have ended. The node must
// hand over all that another can lead, writes must succeed, and it must catch up afterwards.
const (
	fullLeaderOneIn = 6
	fullLeaderRule  = "IL-FullLeaderHandsOver"
)

func (r *Run) fillLeaderDisk() {
	draw := chance.New(r.shape.seed, "full leader")
	if r.shape.nodes < 3 || r.world.Failure() != nil || r.cluster.refused() ||
		!draw.OneIn(fullLeaderOneIn) {
		return
	}
	o := r.addTopicOwner("filler", "full-leader")
	o.does("the topic is created", func(t *task.Task) {
		o.create(t, false, 2, r.cluster.nodes[:3]...)
	})
	o.awaits("the ISR is complete", func(p *image.Partition) bool { return len(p.ISR) == 3 })
	if r.awaitAgreement(); r.world.Failure() != nil {
		return
	}
	n, epoch := r.cluster.nodes[0], r.quorumLeader().Quorum().Epoch()
	if draw.OneIn(2) {
		n = r.quorumLeader()
	}
	r.awaitRest("a node with a full disk leads nothing that another can lead", func() unrest {
		n.Disk().Squeeze(0) // retention may have freed some space
		if left := n.keepsLeading(epoch); left != (unrest{}) {
			return left
		}
		return r.disagreement()
	})
	o.does("a batch is committed without the full disk", func(t *task.Task) {
		for !o.writeOne(t, o.nextBatch(), check.AcksAll) {
			t.Sleep(client.RetryPause)
		}
	})
	n.Disk().Unsqueeze()
	r.awaitReplicas()
	o.end()
}

// keepsLeading names what the node still leads although another could: an epoch of the quorum, or
// a partition.
func (n *node) keepsLeading(epoch kafka.LeaderEpoch) unrest {
	if q := n.Quorum(); q != nil && q.Leads() && q.Epoch() == epoch && n.othersDecide() {
		return unrest{fullLeaderRule, n.Name() + " still leads the quorum"}
	}
	other := func(id kafka.BrokerID) bool { return id != n.ID }
	for topic := range n.run.newestImage().Topics() {
		for i, p := range topic.Partitions() {
			if p.Leader == n.ID && slices.ContainsFunc(p.Replicas, other) {
				return unrestBy(fullLeaderRule, "%s still leads %s-%d, with ISR %v", n.Name(), topic.Name, i,
					p.ISR)
			}
		}
	}
	return unrest{}
}
