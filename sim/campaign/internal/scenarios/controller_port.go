package scenarios

import (
	"odradek/core/env"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// controllerPorts are where the controller of a node listens that moves now and then.
func controllerPorts() [2]uint16 { return [...]uint16{9093, 9094} }

// mayMove has the last node listen elsewhere for the others than before its end, now and then. The
// voters' addresses stand in the metadata log, so it has to tell the leader of the quorum
// (KIP-853). The first node stays: the others' settings name it.
func mayMove(n *harness.Node) {
	r := n.Run
	if !r.Shape.Traits.MovesController || int(n.ID) != r.Shape.Nodes || !standsWithout(r, n) ||
		n.HaltCauses.Misconfigured {
		return
	}
	draw := chance.New(r.Shape.Seed, "moves")
	life := draw.ForkNumber("life", uint64(n.Incarnations()))
	port := controllerPorts()[life.Below(2)]
	if err := n.MoveController(port); err != nil {
		n.Fail("it cannot listen at port %d: %v", port, err)
	}
}

// standsWithout reports whether all others know that every node votes. Then they are a majority
// without this one, and need not reach it to elect a leader: nobody else could write down where it
// is.
func standsWithout(r *harness.Run, one *harness.Node) bool {
	return !r.Cluster.Any(func(n *harness.Node) bool {
		q := n.Quorum()
		return n != one && (q == nil || len(q.Voters()) < r.Shape.Nodes)
	})
}

// MoveControllers lets a controller change its port at each restart, in runs with that trait.
func MoveControllers(r *harness.Run) {
	r.OnBoot(func(n *harness.Node, w *env.World) {
		if w.Shards.Self() == 0 {
			mayMove(n)
		}
	})
}
