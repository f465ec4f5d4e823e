package scenarios

import (
	"odradek/core/env"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// controllerPorts lists the ports between which a controller may switch.
func controllerPorts() [2]uint16 { return [...]uint16{9093, 9094} }

// maybeChangePort sometimes changes the last node's controller port at a restart. Voter addresses
// are in the metadata log, so the node must notify the quorum leader (KIP-853). The first node
// keeps its port, because that port appears in the other nodes' settings.
func maybeChangePort(n *harness.Node) {
	r := n.Run
	if !r.Shape.Traits.MovesController || int(n.ID) != r.Shape.Nodes || !hasQuorumWithout(r, n) ||
		n.HaltCauses.Misconfigured {
		return
	}
	draw := chance.New(r.Shape.Seed, "moves")
	restart := draw.ForkNumber("life", uint64(n.Incarnations()))
	port := controllerPorts()[restart.Below(2)]
	if err := n.MoveController(port); err != nil {
		n.Fail("it cannot listen at port %d: %v", port, err)
	}
}

// hasQuorumWithout reports whether every node other than the given one knows the full voter set, so
// that they can elect a leader without it. A leader is needed to record the given node's new
// address.
func hasQuorumWithout(r *harness.Run, one *harness.Node) bool {
	return !r.Cluster.Any(func(n *harness.Node) bool {
		q := n.Quorum()
		return n != one && (q == nil || len(q.Voters()) < r.Shape.Nodes)
	})
}

// MoveControllers lets a controller change its port at each restart, in runs with the
// MovesController trait.
func MoveControllers(r *harness.Run) {
	r.OnBoot(func(n *harness.Node, w *env.World) {
		if w.Shards.Self() == 0 {
			maybeChangePort(n)
		}
	})
}
