package scenarios

import (
	"slices"

	"odradek/sim/campaign/internal/harness"
)

// snapshotDelay is the extra latency of the link that carries the snapshot, as a multiple of the
// normal latency. A snapshot chunk still arrives well within the fetch timeout.
const snapshotDelay = 4

// needSnapshot runs on a static quorum of three voters, in which n is a follower with a new disk.
// It isolates the other follower while n fetches a snapshot over a slow link, so that the leader
// needs n for a majority.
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
	r.World.AddLatency(leader.Node.Node, n.Node.Node, snapshotDelay*r.World.Latency())
	// Wait until n knows the leader before isolating the third voter. With its empty disk, n counts
	// towards an existing leader's majority, but cannot help elect a new leader.
	r.Within(harness.ConvergenceTimeout,
		func() bool { return n.Quorum() != nil && n.Quorum().HasLeader() })
	if r.QuorumLeader() == leader {
		r.Isolate(third)
	}
	r.World.RunWhile(r.World.Now().Plus(harness.ConvergenceTimeout), lacks)
	if lacks() && r.World.Failure() == nil {
		leader.Violation("RL-CheckQuorum", "A voter that gets a snapshot counts as fetching.",
			"node %d did not receive the committed metadata within %v", n.ID, harness.ConvergenceTimeout)
	}
	r.World.AddLatency(leader.Node.Node, n.Node.Node, 0)
	r.Reconnect(third)
}
