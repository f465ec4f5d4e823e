package campaign

import "slices"

// snapshotSlower is how many times slower than usual the link is over which a snapshot is needed:
// one part still comes well within the time that a leader waits for a Fetch.
const snapshotSlower = 4

// needSnapshot has the leader of three static voters depend on one with a new disk, which begins
// with its snapshot, over a slow link: the third one is cut off until then.
func (r *Run) needSnapshot(n *node) {
	leader := r.quorumLeader()
	if leader == nil || leader == n || r.world.Failure() != nil {
		return
	}
	q := leader.Quorum()
	if q.Dynamic() || len(q.Voters()) != 3 || len(r.cluster.all) != 3 {
		return
	}
	third := r.cluster.all[slices.IndexFunc(r.cluster.all,
		func(other *node) bool { return other != n && other != leader })]
	committed := q.HighWatermark()
	lacks := func() bool { return n.Quorum() == nil || n.Quorum().HighWatermark() < committed }
	r.isolate(third)
	r.world.Slow(leader.Node.Node, n.Node.Node, snapshotSlower)
	r.world.RunWhile(r.world.Now().Plus(convergesWithin), lacks)
	if lacks() && r.world.Failure() == nil {
		r.invariants.breaks("RL-CheckQuorum", "A voter that gets a snapshot counts as fetching.", leader,
			"node %d does not get what is committed in %v", n.ID, convergesWithin)
	}
	r.world.Slow(leader.Node.Node, n.Node.Node, 0)
	r.connect(third)
}
