package campaign

import (
	"fmt"

	"odradek/core/metadata/record"
	"odradek/sim/chance"
)

// controllerPorts are where the controller of a node listens that moves now and then.
func controllerPorts() [2]uint16 { return [...]uint16{9093, 9094} }

// mayMove has the last node listen elsewhere for the others than before its end, now and then. The
// voters' addresses stand in the metadata log, so it has to tell the leader of the quorum
// (KIP-853). The first node stays: the others' settings name it.
func (n *node) mayMove() {
	r := n.run
	if !r.shape.traits.movesController || int(n.ID) != r.shape.nodes || !r.standsWithout(n) ||
		n.causes.misconfigured {
		return
	}
	draw := chance.New(r.shape.seed, "moves")
	life := draw.ForkNumber("life", uint64(n.Incarnations()))
	port := controllerPorts()[life.Below(2)]
	if err := n.MoveController(port); err != nil {
		n.fail("it cannot listen at port %d: %v", port, err)
	}
}

// standsWithout reports whether all others know that every node votes. Then they are a majority
// without this one, and need not reach it to elect a leader: nobody else could write down where it
// is.
func (r *Run) standsWithout(one *node) bool {
	return !r.cluster.any(func(n *node) bool {
		q := n.Quorum()
		return n != one && (q == nil || len(q.Voters()) < r.shape.nodes)
	})
}

// misplaced names a voter that the leader of the quorum believes to listen where it does not.
func (r *Run) misplaced() string {
	for _, leader := range r.cluster.all {
		q := leader.Quorum()
		if q == nil || !q.Leads() || !q.Dynamic() {
			continue
		}
		for _, v := range q.Voters() {
			name, host, port := r.cluster.Node(v.ID).Controllers()
			want := record.Endpoint{Name: name, Host: host, Port: port}
			if len(v.Endpoints) != 1 || v.Endpoints[0] != want {
				return fmt.Sprintf("node %d listens at %v, and the log says %v", v.ID, want, v.Endpoints)
			}
		}
	}
	return ""
}
