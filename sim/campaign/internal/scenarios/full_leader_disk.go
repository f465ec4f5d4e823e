package scenarios

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// One node's disk stays full. The node must transfer every leadership that another node can take,
// writes must succeed, and the node must catch up afterwards.
const (
	// Rule IL-FullLeaderHandsOver: A node whose disk stays full hands over every leadership that
	// another node can take.
	fullLeaderRule = "IL-FullLeaderHandsOver"
)

// FillLeaderDisk checks that a node with a full disk hands over its leaderships.
func FillLeaderDisk(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "full leader")
	o := clients.AddTopicOwner(r, "filler", "full-leader")
	o.Do("the topic is created", func(t *task.Task) {
		o.Create(t, false, 2, r.Cluster.Brokers[:3]...)
	})
	o.Await("the ISR is complete", func(p *image.Partition) bool { return len(p.ISR) == 3 })
	if r.AwaitQuorum(); r.World.Failure() != nil {
		return
	}
	n, epoch := r.Cluster.Brokers[0], r.QuorumLeader().Quorum().Epoch()
	if draw.OneIn(2) {
		n = r.QuorumLeader()
	}
	r.AwaitConvergence("a node with a full disk leads nothing that another can lead",
		func() harness.Blocker {
			n.Disk().Squeeze(0) // fill the disk again on every poll: retention may free space
			if left := keepsLeading(n, epoch); left != (harness.Blocker{}) {
				return left
			}
			return r.QuorumBlocker()
		})
	o.Commit("a batch is committed without the full disk", o.NextBatch)
	n.Disk().Unsqueeze()
	r.AwaitReplicas()
	o.Close()
}

// keepsLeading describes a leadership, of the quorum or a partition, that the node still holds
// although another node could take it.
func keepsLeading(n *harness.Node, epoch kafka.LeaderEpoch) harness.Blocker {
	if q := n.Quorum(); q != nil && q.Leads() && q.Epoch() == epoch && n.QuorumCanSpare() {
		return harness.Blocker{Rule: fullLeaderRule, Reason: n.Name() + " still leads the quorum"}
	}
	other := func(id kafka.BrokerID) bool { return id != n.ID }
	for topic := range n.Run.NewestImage().Topics() {
		for i, p := range topic.Partitions() {
			if p.Leader == n.ID && slices.ContainsFunc(p.Replicas, other) {
				return harness.Blockerf(fullLeaderRule, "%s still leads %s-%d, with ISR %v", n.Name(),
					topic.Name, i, p.ISR)
			}
		}
	}
	return harness.Blocker{}
}
