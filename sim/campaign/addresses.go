package campaign

import (
	"time"

	"odradek/sim/chance"
)

// Nodes change their addresses when they restart, and DNS follows later. Until then a name leads
// other nodes to a third one, or to a machine on which nothing listens.
const (
	staleNamesOneIn    = 8
	changeAddressOneIn = 6
)

// misdirect gives one node a stale address of another for as long as faults fire.
func (r *Run) misdirect() {
	draw := chance.New(r.shape.seed, "stale names")
	if len(r.cluster.all) >= 3 && draw.OneIn(staleNamesOneIn) {
		from, of, at := r.drawThreeNodes(&draw)
		r.world.PointName(from.Node.Node, of.Node.Node, at.Node.Node)
	}
}

func (r *Run) drawThreeNodes(draw *chance.Stream) (a, b, c *node) {
	all, count := r.cluster.all, uint64(len(r.cluster.all))
	first := draw.Below(count)
	return all[first], all[(first+1)%count], all[(first+2+draw.Below(count-2))%count]
}

// changeAddresses restarts two nodes. One takes the other's address, and that one takes the first's
// or a new one. The cluster has to converge once the names are right.
func (r *Run) changeAddresses() {
	draw := chance.New(r.shape.seed, "addresses")
	if len(r.cluster.all) < 3 || !draw.OneIn(changeAddressOneIn) || r.world.Failure() != nil {
		return
	}
	r.awaitReplicas()
	one, _, other := r.drawThreeNodes(&draw)
	a, b := one.Node.Node, other.Node.Node
	atOldB := a
	if draw.OneIn(3) {
		atOldB = r.actors[0].node
	}
	for _, n := range r.cluster.all {
		r.world.PointName(n.Node.Node, a, b)
		r.world.PointName(n.Node.Node, b, atOldB)
	}
	a.Kill()
	b.Kill()
	r.world.RunFor(draw.Between(time.Second, 4*time.Second))
	for _, n := range r.cluster.all {
		r.world.PointName(n.Node.Node, a, a)
		r.world.PointName(n.Node.Node, b, b)
	}
	r.awaitReplicas()
	r.awaitAgreement()
}
