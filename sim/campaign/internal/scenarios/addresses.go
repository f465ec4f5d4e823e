package scenarios

import (
	"time"

	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// Nodes may change their addresses when they restart, and DNS lags behind. Until DNS is updated, a
// node's name resolves to a different node, or to a machine with no listener.
const staleNamesOneIn = 8

// InjectStaleDNS gives one node a stale address for another node during the fault phase.
func InjectStaleDNS(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "stale names")
	if len(r.Cluster.All) >= 3 && draw.OneIn(staleNamesOneIn) {
		from, of, at := drawThreeNodes(r, &draw)
		r.World.PointName(from.Node.Node, of.Node.Node, at.Node.Node)
	}
}

func drawThreeNodes(r *harness.Run, draw *chance.Stream) (a, b, c *harness.Node) {
	all, count := r.Cluster.All, uint64(len(r.Cluster.All))
	first := draw.Below(count)
	return all[first], all[(first+1)%count], all[(first+2+draw.Below(count-2))%count]
}

// ChangeAddresses restarts two nodes. The first takes the second's address, and the second takes
// the first's or a new one. The cluster must converge once DNS is updated.
func ChangeAddresses(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "addresses")
	r.AwaitReplicas()
	one, _, other := drawThreeNodes(r, &draw)
	a, b := one.Node.Node, other.Node.Node
	atOldB := a
	if draw.OneIn(3) {
		atOldB = r.Actors()[0].Node
	}
	for _, n := range r.Cluster.All {
		r.World.PointName(n.Node.Node, a, b)
		r.World.PointName(n.Node.Node, b, atOldB)
	}
	a.Kill()
	b.Kill()
	r.World.RunFor(draw.Between(time.Second, 4*time.Second))
	for _, n := range r.Cluster.All {
		r.World.PointName(n.Node.Node, a, a)
		r.World.PointName(n.Node.Node, b, b)
	}
	r.AwaitReplicas()
	r.AwaitQuorum()
}
