package harness

import (
	"slices"
	"time"

	"odradek/sim/chance"
	"odradek/sim/fault"
)

// Random faults follow each other too closely to show whether the healthy nodes carry on while
// another is absent. So the fault phase of some cluster runs ends with one lasting fault.
const (
	outageOneIn = 2
	// outageOnset is how long the clients get to notice the fault.
	outageOnset = 500 * time.Millisecond
	// outageTimeout covers the default session timeout and quorum fetch timeout.
	outageTimeout = 3 * time.Second
	// outageRestartMax bounds the wait for a restart, which fails if the quorum has no majority.
	outageRestartMax = 6 * time.Second
)

// RunOutage stops the random faults, and takes one node or link away until settle returns. In some
// runs another node then restarts. Heal must follow.
func (r *Run) RunOutage(settle func(timeout time.Duration)) {
	if r.World.Failure() != nil {
		return // keep the failure at the end of the story
	}
	draw, nodes := chance.New(r.Shape.Seed, "lasting outage"), r.Cluster.All
	if len(nodes) < 3 || !r.pace.active || r.Followed() || r.Shape.Scenario != "" ||
		!draw.OneIn(outageOneIn) {
		return
	}
	r.World.Plan().Suspend(disruptive())
	r.World.DropAims()
	r.World.Relieve()
	r.World.ResetSilentConnections()
	r.pace.inOutage = true
	defer func() { r.pace.inOutage = false }()
	// The quorum leader comes last, so that the cut link is between two other nodes.
	nodes = slices.Clone(nodes)
	for i := range nodes {
		j := draw.Below(uint64(i + 1))
		nodes[i], nodes[j] = nodes[j], nodes[i]
	}
	last := len(nodes) - 1
	if i := slices.Index(nodes, r.QuorumLeader()); i >= 0 {
		nodes[i], nodes[last] = nodes[last], nodes[i]
	}
	other, absent := nodes[0], nodes[1+draw.Below(uint64(last))]
	switch draw.Below(4) {
	case 0:
		r.WithFaults(func() { r.Isolate(absent) }, fault.NetworkPartition)
		defer r.Reconnect(absent)
	case 1:
		r.WithFaults(func() { r.World.PartitionLink(nodes[0].Node.Node, nodes[1].Node.Node) },
			fault.LinkPartition)
	case 2:
		r.keepDown(absent, absent.Kill, fault.NodeKill)
		defer absent.ComeBack()
	default:
		r.keepDown(absent, absent.Stop, fault.NodeTerminate)
		defer absent.ComeBack()
	}
	r.World.RunFor(outageOnset)
	settle(outageTimeout)
	mayRestart := r.World.Failure() == nil && r.Shape.Allows(fault.NodeTerminate)
	if draw.OneIn(2) || !mayRestart || !other.StartsWithout(absent) {
		return
	}
	process := other.Incarnations()
	r.WithFaults(other.Stop, fault.NodeTerminate)
	r.World.RunWhile(r.World.Now().Plus(outageRestartMax),
		func() bool { return other.Incarnations() == process || len(other.Shards()) == 0 })
	r.World.RunFor(outageOnset)
	settle(outageTimeout)
}

// keepDown ends a node's process until ComeBack, unless that kind of fault is disabled.
func (r *Run) keepDown(n *Node, end func(), kind fault.Kind) {
	r.WithFaults(func() {
		n.HoldDown()
		end()
	}, kind)
}
