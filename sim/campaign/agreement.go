package campaign

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/chance"
)

// awaitAgreement wants more than awaitReplicas: the quorum has a leader whom all nodes know, all
// that it has written is committed and everywhere, and no leader of a partition waits for an
// answer. Other steps do not wait for that, so that they meet nodes that are behind.
func (r *Run) awaitAgreement() {
	r.awaitRest("all nodes have the same leader and the same metadata", r.disagreement)
}

// noQuorumLeader names a voter that does not know that it is one, if there is any.
func (r *Run) noQuorumLeader() unrest {
	for _, n := range r.cluster.all {
		if q := n.Quorum(); q != nil && !q.Votes() && r.cluster.any(n.isVoterFor) {
			return unrest{"RL-ObserverVotes", "nobody leads the quorum, and " + n.Name() +
				" does not know that it has a vote"}
		}
	}
	return unrest{"RL-LeaderElected", "nobody leads the quorum"}
}

// allHaveFetched reports whether every voter has fetched from the leader, which there must be.
func (r *Run) allHaveFetched() bool {
	for _, f := range r.quorumLeader().Quorum().Followers() {
		if f.End == kafka.NoOffset {
			return false
		}
	}
	return true
}

// quorumLeader is the node that leads in the newest epoch in which any does; nil if none does.
func (r *Run) quorumLeader() (leader *node) {
	for _, n := range r.cluster.all {
		if q := n.Quorum(); q != nil && q.Leads() &&
			(leader == nil || q.Epoch() > leader.Quorum().Epoch()) {
			leader = n
		}
	}
	return leader
}

func (r *Run) disagreement() unrest {
	leader := r.quorumLeader()
	if leader == nil {
		return r.noQuorumLeader()
	}
	led := leader.Quorum()
	end := led.Log.LogEndOffset()
	if led.HighWatermark() < end {
		return unrest{"RL-WritesResolved", leader.Name() + " does not commit what it has written"}
	}
	for _, n := range r.cluster.all {
		if q := n.Quorum(); q == nil || q.Leader() != leader.ID || q.Epoch() != led.Epoch() {
			return unrest{"RL-NotStuckProspective", n.Name() + " does not follow the quorum's leader"}
		}
		for _, shard := range n.Shards() {
			if shard.Metadata().Provenance().LastOffset != end-1 {
				return unrest{"IL-MetadataConverges", n.Name() + " does not have the newest metadata"}
			}
		}
	}
	return r.unanswered()
}

// unanswered names a leader that waits for the controller to change who is in sync.
func (r *Run) unanswered() unrest {
	for id, one := range r.replicas(true) {
		if p := one.Proposed(); p != nil {
			return unrestBy("IL-AlterPartitionResolves", "the leader of %s-%d asks for %v to be in sync",
				one.Topic, id.Partition, p.ISR)
		}
	}
	return unrest{}
}

const (
	// isolatedOneIn is how many runs of several nodes there are for each that isolates a voter.
	isolatedOneIn = 4
	// isolationLasts is enough for two elections with the default times, and for many with short ones.
	isolationLasts = 3 * time.Second
)

// isolateVoter cuts a voter that does not lead off from all other nodes. It must not raise its
// epoch meanwhile, or it would depose the leader when it is back. One rise may have been under way.
func (r *Run) isolateVoter() {
	draw := chance.New(r.shape.seed, "isolated voter")
	if r.shape.nodes < 2 || r.world.Failure() != nil || !draw.OneIn(isolatedOneIn) {
		return
	}
	n := r.cluster.all[draw.Below(uint64(len(r.cluster.all)))]
	q := n.Quorum()
	if q == nil || q.Leads() || !q.Votes() || !n.othersDecide() {
		return
	}
	before := q.Epoch()
	r.isolate(n)
	r.world.RunFor(isolationLasts)
	if q.Epoch() > before+1 {
		r.invariants.breaks("RL-PreVoteNoDisruption", "A voter that is cut off keeps its epoch.", n,
			"it has gone from epoch %d to %d", before, q.Epoch())
	}
	r.connect(n)
	r.awaitReplicas()
}

// isolate cuts a node off from all other nodes, until connect.
func (r *Run) isolate(n *node) {
	for _, other := range r.cluster.all {
		r.world.Cut(n.Node.Node, other.Node.Node)
	}
}

func (r *Run) connect(n *node) {
	for _, other := range r.cluster.all {
		r.world.Mend(n.Node.Node, other.Node.Node)
	}
}
