package scenarios

import (
	"slices"

	"odradek/sim/campaign/internal/harness"
)

// snapshotSlower is how many times slower than usual the link is over which a snapshot is needed:
// one part still comes well within the time that a leader waits for a Fetch.
const snapshotSlower = 4

// needSnapshot has the leader of three static voters depend on one with a new disk, which begins
// with its snapshot, over a slow link: the third one is cut off until then.
func needSnapshot(r *harness.Run, n *harness.Node) {
	leader := r.QuorumLeader()
	if leader == nil || leader == n || r.World.Failure() != nil {
		return
	}
	q := leader.Quorum()
	if q.Dynamic() || len(q.Voters()) != 3 || len(r.Cluster.All) != 3 {
		return
	}
	third := r.Cluster.All[slices.IndexFunc(r.Cluster.All,
		func(other *harness.Node) bool { return other != n && other != leader })]
	committed := q.HighWatermark()
	lacks := func() bool { return n.Quorum() == nil || n.Quorum().HighWatermark() < committed }
	r.Isolate(third)
	r.World.Slow(leader.Node.Node, n.Node.Node, snapshotSlower)
	r.World.RunWhile(r.World.Now().Plus(harness.ConvergenceTimeout), lacks)
	if lacks() && r.World.Failure() == nil {
		leader.Violation("RL-CheckQuorum", "A voter that gets a snapshot counts as fetching.",
			"node %d did not receive the committed metadata within %v", n.ID, harness.ConvergenceTimeout)
	}
	r.World.Slow(leader.Node.Node, n.Node.Node, 0)
	r.Reconnect(third)
}
