package harness

import (
	"time"

	"odradek/sim/chance"
	"odradek/sim/fault"
)

// Random faults follow each other too closely to show whether the healthy nodes carry on while
// another is absent. So the fault phase of some cluster runs ends with one lasting fault.
const (
	outageOneIn = 3
	// outageOnset is how long the clients get to notice the fault.
	outageOnset = 500 * time.Millisecond
	// outagePatience covers the default session timeout and quorum fetch timeout.
	outagePatience = 3 * time.Second
)

// RunOutage stops the random faults, and takes one node or link away until settle returns. In some
// runs another node then restarts. Heal must follow.
func (r *Run) RunOutage(settle func(patience time.Duration)) {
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
	first := draw.Below(uint64(len(nodes)))
	absent := nodes[first]
	other := nodes[(first+1+draw.Below(uint64(len(nodes)-1)))%uint64(len(nodes))]
	if leader := r.QuorumLeader(); draw.OneIn(3) && leader != nil && leader != other {
		absent = leader
	}
	switch draw.Below(4) {
	case 0:
		r.WithFaults(func() { r.Isolate(absent) }, fault.NetworkPartition)
		defer r.Reconnect(absent)
	case 1:
		r.WithFaults(func() { r.World.Cut(absent.Node.Node, other.Node.Node) }, fault.NetworkCut)
	case 2:
		r.WithFaults(func() { absent.HoldDown(); absent.Kill() }, fault.NodeKill)
		defer absent.ComeBack()
	default:
		r.WithFaults(func() { absent.HoldDown(); absent.Stop() }, fault.NodeTerminate)
		defer absent.ComeBack()
	}
	r.World.RunFor(outageOnset)
	settle(outagePatience)
	if draw.OneIn(2) && other.StartsWithout(absent) {
		r.WithFaults(other.Stop, fault.NodeTerminate)
		r.World.RunFor(outageOnset)
		settle(outagePatience)
	}
}
