package sim

import (
	"fmt"
	"time"

	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/disk"
	"odradek/sim/fault"
	"odradek/sim/schedule"
)

// aim is a crash that waits for a disk operation.
type aim struct {
	kind fault.Kind
	// where is the place that it is aimed at, if it is.
	where string
	over  bool
}

// A crash is aimed at one of the next few operations after a while. Time says
// which, as far as it can, so that the crash finds its place again when much
// else was left out of a run.
const (
	aimedWithinOperations = 8
	aimedWithinTime       = 20 * time.Millisecond
)

// aim has the node crash at one of its next disk operations.
func (n *Node) aim(k fault.Kind, value uint64) {
	w := n.world
	if n.diskOf(value).Aimed() || !n.Up() && k != fault.NodeCrashInRecovery {
		w.plan.Void(k)
		return
	}
	pick := chance.New(value, "aim")
	a := &aim{kind: k}
	power := pick.OneIn(2)
	w.aims = append(w.aims, a)
	after := w.Now().Plus(pick.Tail(aimedWithinTime))
	count := 1 + int(pick.Below(aimedWithinOperations))
	n.crashInIO(n.diskOf(value), a, after, count, power)
}

// crashInIO crashes the node at its count-th disk operation after an instant.
func (n *Node) crashInIO(d *disk.Disk, a *aim, after kafka.Instant, count int, power bool) {
	d.AimCrash(after, count, func(in time.Duration) {
		if in == 0 {
			n.hit(a, power)
			return
		}
		n.world.later(in, schedule.Fault, func() { n.hit(a, power) })
	})
}

// aimAtPlace has the node crash when it next comes to a place.
func (n *Node) aimAtPlace(value uint64) {
	n.aimAtOneOf(n.places(), value)
}

// AimAtOneOf has a crash wait for one of some places, also when the faults are over. It reports
// false when node.crash-at-place is off.
func (n *Node) AimAtOneOf(places []disk.Place) bool {
	w := n.world
	w.plan.During(func() {
		if v, aims := w.plan.Draw(fault.NodeCrashAtPlace, n.index); aims {
			n.aimAtOneOf(places, v)
		}
	})
	return w.plan.On(fault.NodeCrashAtPlace)
}

// DropAims gives up the crashes that still wait.
func (w *World) DropAims() {
	for _, n := range w.nodes {
		n.eachDisk((*disk.Disk).DropAims)
	}
	w.void()
}

func (n *Node) aimAtOneOf(places []disk.Place, value uint64) {
	w := n.world
	place, there := drawPlace(places, value)
	if !there {
		w.plan.Void(fault.NodeCrashAtPlace)
		return
	}
	pick := chance.New(value, "moment")
	moment := disk.Before
	if pick.OneIn(2) {
		moment = disk.After
	}
	if place.Verb.Lasts() && pick.OneIn(3) {
		moment = disk.Amid
	}
	a := &aim{kind: fault.NodeCrashAtPlace, where: fmt.Sprintf(" %s %s", moment, place)}
	power := pick.OneIn(2)
	w.aims = append(w.aims, a)
	n.diskOf(value).AimAt(place, moment, func() { n.hit(a, power) })
}

// failAtPlace has an operation fail when the node next comes to a place.
func (n *Node) failAtPlace(value uint64) {
	place, there := drawPlace(n.places(), value)
	if !there {
		n.world.plan.Void(fault.DiskErrorAtPlace)
		return
	}
	n.diskOf(value).FailAt(place, value)
}

// FailAtOneOf has an operation fail at one of some places, also when the faults are over.
func (n *Node) FailAtOneOf(places []disk.Place) {
	w := n.world
	w.plan.During(func() {
		if v, fails := w.plan.Draw(fault.DiskErrorAtPlace, n.index); fails {
			if place, there := drawPlace(places, v); there {
				n.diskOf(v).FailAt(place, v)
				return
			}
			w.plan.Void(fault.DiskErrorAtPlace)
		}
	})
}

// FailNextRead may have the next attempt to open or read a file in a directory fail, also when the
// faults are over.
func (n *Node) FailNextRead(dir string) {
	n.world.plan.During(func() {
		if v, fails := n.world.plan.Draw(fault.DiskErrorAtPlace, n.index); fails {
			n.disk.FailNextRead(dir, v)
		}
	})
}

// FailNextStart has one of the first disk operations of the next start fail, also when the faults
// are over. It reports false when disk.start-error is off.
func (n *Node) FailNextStart() bool {
	n.failsStart = n.world.plan.On(fault.DiskStartError)
	return n.failsStart
}

// aimsAtFirstStart is how many crashes the first start may be given to wait for: much is made
// then, and only then.
const aimsAtFirstStart = 5

// aimAtFirstStart draws which crashes wait for the node from the beginning.
func (n *Node) aimAtFirstStart() {
	for range aimsAtFirstStart {
		if v, aims := n.world.plan.Draw(fault.NodeCrashAtPlace, n.index); aims {
			n.aimAtPlace(v)
		}
	}
}

// places are those that a crash can be aimed at: the ones that the node's program is known to
// come to, or else those that it has come to.
func (n *Node) places() []disk.Place {
	if n.Places != nil {
		return n.Places
	}
	var places []disk.Place
	for _, r := range n.disk.Reached() {
		places = append(places, r.Place)
	}
	return places
}

// drawPlace picks one of some places, each as likely as the others, be it common or rare. The
// same value picks the same place when there are more, unless it picks a new one.
func drawPlace(places []disk.Place, value uint64) (picked disk.Place, there bool) {
	most := uint64(0)
	for _, p := range places {
		if lot := chance.Combine(value, chance.Text(p.String())); lot >= most {
			most, picked, there = lot, p, true
		}
	}
	return picked, there
}

// hit is the crash that was aimed.
func (n *Node) hit(a *aim, power bool) {
	w := n.world
	if a.over {
		return
	}
	a.over = true
	w.plan.Settle(a.kind, n.Up())
	if !n.Up() {
		return
	}
	how := "kill"
	if power {
		how = "power loss"
	}
	w.tell(n.name, a.kind.String(), how+a.where, 0, 0)
	w.reshard(n)
	n.Doom(power)
}

// aimAtRecovery draws whether the start that begins now is cut short, or the disk fails it.
func (n *Node) aimAtRecovery() {
	if v, aims := n.world.plan.Draw(fault.NodeCrashInRecovery, n.index); aims {
		n.aim(fault.NodeCrashInRecovery, v)
	}
	n.dropFailing(fault.DiskStartError)
	fail := func() {
		if v, fails := n.world.plan.Draw(fault.DiskStartError, n.index); fails {
			n.diskOf(v).FailAtStart(v)
		}
	}
	if n.failsStart {
		n.failsStart = false
		n.world.plan.During(fail)
		return
	}
	fail()
}

// void settles the aims that never found an operation.
func (w *World) void() {
	for _, n := range w.nodes {
		n.dropFailing(fault.DiskStartError)
		n.dropFailing(fault.DiskErrorAtPlace)
		n.dropFailing(fault.NodeAfterTransition)
	}
	for _, a := range w.aims {
		if !a.over {
			a.over = true
			w.plan.Void(a.kind)
		}
	}
}

// dropFailing cancels the pending disk errors of a kind.
func (n *Node) dropFailing(by fault.Kind) {
	n.eachDisk(func(d *disk.Disk) { d.DropFailing(by) })
}
