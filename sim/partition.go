package sim

import (
	"fmt"
	"slices"
	"time"

	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/internal/schedule"
)

// Single link cuts seldom produce the topologies in which nodes disagree about which peers are
// alive. A partition cuts several links between the nemesis's targets at once. Clients can still
// reach every node.
//
//	minority    a b | c d e        bridge    a b - c - d e       ring    each node reaches
//	leader      a | b c d e                  c reaches all               only its neighbours

// partition splits the targets for a while. It returns false if there are fewer than three.
func (m *nemesis) partition(pick *chance.Stream) bool {
	nodes := m.shuffled(pick)
	count := len(nodes)
	if count < 3 {
		return false
	}
	few := 1 + int(pick.Below(uint64(count-1)/2))
	shape, apart := "a minority", func(i, j int) bool { return i < few && j >= few }
	switch kind, leader := pick.Below(4), m.leader(); {
	case kind == 0 && leader != nil:
		at := slices.Index(nodes, leader)
		nodes[0], nodes[at] = leader, nodes[0]
		shape, apart = "the busiest leader", func(i, _ int) bool { return i == 0 }
	case kind == 1 && count > 3:
		shape, apart = "a ring", func(i, j int) bool { return j-i > 1 && j-i < count-1 }
	case kind <= 2:
		shape, apart = "a bridge", func(i, j int) bool { return i < count/2 && j > count/2 }
	}
	d := 10*time.Millisecond + pick.Tail(time.Second)
	var names []string
	for i, a := range nodes {
		names = append(names, a.name)
		for j, b := range nodes {
			if i < j && apart(i, j) {
				m.world.PartitionLink(a, b)
				m.world.faultEnds(d, func() { m.world.RepairLink(a, b) })
			}
		}
	}
	m.world.alarm(names[0], fault.NetworkPartition.String(),
		fmt.Sprintf("%s of %v for %v", shape, names, d), 0, 0)
	return true
}

// rollingRestart shuts the targets down cleanly, one after another. The pause between two shutdowns
// is sometimes too short for the previous node to restart. It returns false if there is only one
// target.
func (m *nemesis) rollingRestart(pick *chance.Stream) bool {
	if len(m.targets) < 2 {
		return false
	}
	pause := 50*time.Millisecond + pick.Tail(500*time.Millisecond)
	for i, n := range m.shuffled(pick) {
		m.world.later(time.Duration(i)*pause, schedule.Fault, func() {
			if !m.stopped && n.Up() && n.OnTerminate != nil {
				m.world.alarm(n.name, fault.NodeRollingRestart.String(), "", 0, 0)
				defer m.world.directed().Mute()()
				n.OnTerminate()
			}
		})
	}
	return true
}

// shuffled returns the targets in random order.
func (m *nemesis) shuffled(pick *chance.Stream) []*Node {
	nodes := slices.Clone(m.targets)
	for i := range nodes {
		j := pick.Below(uint64(i + 1))
		nodes[i], nodes[j] = nodes[j], nodes[i]
	}
	return nodes
}
