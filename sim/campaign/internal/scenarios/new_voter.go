package scenarios

import (
	"slices"

	"odradek/sim/campaign/internal/harness"
)

// needNewVoter waits until n, which has a new disk, is added as one of three voters. It isolates
// the leader when the third node has replicated that change but n has not. The third node then
// needs the vote of n, which still considers itself an observer. Source: KIP-853.
func needNewVoter(r *harness.Run, n *harness.Node) {
	if !r.Shape.DynamicQuorum || len(r.Cluster.All) != 3 || r.World.Failure() != nil {
		return
	}
	within := func(holds func() bool) bool {
		r.Within(electionTimeout, holds)
		return holds()
	}
	if !within(func() bool { return n.IsVoterFor(r.QuorumLeader()) }) || n.Quorum().Votes() {
		return
	}
	leader := r.QuorumLeader()
	third := r.Cluster.All[slices.IndexFunc(r.Cluster.All,
		func(other *harness.Node) bool { return other != n && other != leader })]
	r.World.PartitionLink(leader.Node.Node, n.Node.Node)
	if within(func() bool { return n.IsVoterFor(third) }) && r.QuorumLeader() == leader &&
		len(third.Quorum().Voters()) == 3 {
		r.Isolate(leader)
		r.World.RunFor(isolationTime) // long enough for the old leader to be fenced
		elected := func() bool { now := r.QuorumLeader(); return now != nil && now != leader }
		r.Within(harness.ConvergenceTimeout, elected)
		if !elected() && r.World.Failure() == nil {
			n.Violation("RL-ObserverVotes", "A new voter votes before it knows that it is one.",
				"node %d needs its vote, and is not elected in %v", third.ID, harness.ConvergenceTimeout)
		}
		r.Reconnect(leader)
	}
	r.World.RepairLink(leader.Node.Node, n.Node.Node)
}
