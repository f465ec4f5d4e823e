package sim

import (
	"time"

	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/internal/schedule"
)

const (
	// lostWithin bounds the delay from a write to the node's crash or isolation. Half of the time the
	// bound is lostSoonWithin instead, so that the fault comes before the write is durable.
	lostWithin     = 3 * time.Millisecond
	lostSoonWithin = 100 * time.Microsecond
	// unreplicatedFor is the delay from the write to the fault if the node is first cut off from its
	// peers. It is long enough for the node to acknowledge a write that no follower will ever receive.
	unreplicatedFor = 10 * time.Millisecond
)

// HasWritten is called by the node's program after a write that peers act on as soon as they
// receive it. A fault at this point may leave only some peers aware of the write.
func (n *Node) HasWritten() {
	w := n.world
	if w.nemesis == nil {
		return
	}
	value, happens := w.plan.Draw(fault.NodeLostAtWrite, n.index)
	if !happens {
		return
	}
	pick := chance.New(value, "lost")
	within := lostWithin
	if pick.OneIn(2) {
		within = lostSoonWithin
	}
	a := &pendingCrash{kind: fault.NodeLostAtWrite}
	w.pendingCrashes = append(w.pendingCrashes, a)
	delay := time.Duration(pick.Below(uint64(within)))
	if len(w.nemesis.targets) > 2 && pick.OneIn(2) {
		delay = unreplicatedFor
		n.isolate(delay + lostSoonWithin)
	}
	w.later(delay, schedule.Fault, func() {
		if !a.over {
			a.over = true
			w.plan.Settle(a.kind, n.lose(&pick))
		}
	})
}

// lose crashes the node or isolates it for a while. It returns false if the node is already down.
func (n *Node) lose(pick *chance.Stream) bool {
	w := n.world
	if !n.Up() {
		return false
	}
	power, cut := pick.OneIn(2), pick.OneIn(2)
	d := 10*time.Millisecond + pick.Tail(time.Second)
	if cut && n.isolate(d) {
		w.alarm(n.name, fault.NodeLostAtWrite.String(), "isolated for "+d.String(), 0, 0)
		return true
	}
	how := "kill"
	if power {
		how = "power loss"
	}
	w.alarm(n.name, fault.NodeLostAtWrite.String(), how, 0, 0)
	w.reshard(n)
	n.crash(power)
	return true
}

// isolate isolates the node from the other fault targets for d. It returns false if there is no
// other target.
func (n *Node) isolate(d time.Duration) (fired bool) {
	defer n.world.directed().Mute()()
	w := n.world
	for _, other := range w.nemesis.targets {
		if other != n {
			w.PartitionLink(n, other)
			w.faultEnds(d, func() { w.RepairLink(n, other) })
			fired = true
		}
	}
	return fired
}
