package campaign

import (
	"slices"
	"time"

	"odradek/sim/chance"
	"odradek/sim/disk"
)

// A vote is written to a new file, which then gets the name of the old one. A process that is
// killed right there leaves a vote that the next process can read, and that a loss of power would
// take back. That takes two faults, each at its moment: the workload Replication brings them about.
const (
	// votesCutMax is how often a run does at most.
	votesCutMax = 2
	// electionLasts is how long an election may take to begin, and a node to start again.
	electionLasts = 5 * time.Second
)

// cutVotes has the quorum's leader die, another node be killed as it votes, and that one lose power
// as soon as it knows of its vote again. The invariants tell whether it remembers.
func (r *Run) cutVotes() {
	draw := chance.New(r.shape.seed, "cut votes")
	nodes := slices.DeleteFunc(slices.Clone(r.cluster.all),
		func(n *node) bool { return !n.IsController() })
	leads := func(n *node) bool { return n.Quorum() != nil && n.Quorum().Leads() }
	for range draw.Below(votesCutMax + 1) {
		at := slices.IndexFunc(nodes, leads)
		if r.shape.workload != Replication || at < 0 || len(nodes) < 3 || r.world.Failure() != nil {
			return
		}
		n := nodes[(at+1+int(draw.Below(uint64(len(nodes)-1))))%len(nodes)]
		before := n.Incarnations()
		back := func() bool { return n.Incarnations() > before && n.Quorum() != nil }
		n.Disk().AimAt(disk.Place{Verb: disk.Rename, File: quorumState}, disk.After,
			func() { n.Doom(false) })
		nodes[at].Kill()
		r.world.RunWhile(r.world.Now().Plus(electionLasts), func() bool { return !back() })
		if n.Disk().DropAims(); back() {
			r.invariants.look()
			r.world.Plan().During(n.PowerLoss)
		}
		r.awaitReplicas()
	}
}
