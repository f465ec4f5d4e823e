package scenarios

import (
	"slices"
	"time"

	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/disk"
	"odradek/sim/invariants"
)

// A vote is persisted by renaming a new file. A kill right after the rename leaves a vote that the
// next process can read but a power loss would undo. This scenario scripts such a kill,
// followed by a power loss.
const (
	// voteCrashes is the number of repetitions.
	voteCrashes = 2
	// electionTimeout limits the wait for an election to begin or a node to restart.
	electionTimeout = 5 * time.Second
)

// CrashInVote kills the quorum leader, kills another node as it votes, and cuts that node's power
// once it has reloaded the vote. The invariants check that the vote survives.
func CrashInVote(r *harness.Run, checker *invariants.Checker) {
	draw := chance.New(r.Shape.Seed, "cut votes")
	nodes := slices.DeleteFunc(slices.Clone(r.Cluster.All),
		func(n *harness.Node) bool { return !n.IsController() })
	leads := func(n *harness.Node) bool { return n.Quorum() != nil && n.Quorum().Leads() }
	for range voteCrashes {
		at := slices.IndexFunc(nodes, leads)
		if at < 0 || r.World.Failure() != nil {
			return
		}
		n := nodes[(at+1+int(draw.Below(uint64(len(nodes)-1))))%len(nodes)]
		before := n.Incarnations()
		back := func() bool { return n.Incarnations() > before && n.Quorum() != nil }
		n.Disk().AimAt(disk.Place{Verb: disk.Rename, File: shape.QuorumState}, disk.After,
			func() { n.Doom(false) })
		nodes[at].Kill()
		r.Within(electionTimeout, back)
		if n.Disk().DropAims(); back() {
			checker.Check()
			r.World.Plan().During(n.PowerLoss)
		}
		r.AwaitReplicas()
	}
}
