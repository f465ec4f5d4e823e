package sim

import (
	"fmt"
	"time"

	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/disk"
	"odradek/sim/fault"
	"odradek/sim/internal/schedule"
)

// pendingCrash is a crash that has been planned but has not happened yet. Most wait for a disk
// operation.
type pendingCrash struct {
	kind fault.Kind
	// where describes the trigger for the event log, such as a disk.Place. It may be empty.
	where string
	over  bool
}

// A scheduled crash waits for a random delay (see crashWithinTime) and then hits one of the next
// crashWithinOperations disk operations. The operation is chosen mainly by time, not by count, so
// that the crash still hits the same operation after Shrink has removed much of the run.
const (
	crashWithinOperations = 8
	crashWithinTime       = 20 * time.Millisecond
)

// scheduleCrash schedules a crash at one of the node's next disk operations.
func (n *Node) scheduleCrash(k fault.Kind, value uint64) {
	w := n.world
	if n.diskOf(value).Aimed() || !n.Up() && k != fault.NodeCrashInRecovery {
		w.plan.Void(k)
		return
	}
	pick := chance.New(value, "aim")
	a := &pendingCrash{kind: k}
	power := pick.OneIn(2)
	w.pendingCrashes = append(w.pendingCrashes, a)
	after := w.Now().Plus(pick.Tail(crashWithinTime))
	count := 1 + int(pick.Below(crashWithinOperations))
	n.crashInIO(n.diskOf(value), a, after, count, power)
}

// crashInIO crashes the node at its count-th disk operation after an instant.
func (n *Node) crashInIO(d *disk.Disk, a *pendingCrash, after kafka.Instant, count int,
	power bool) {
	d.AimCrash(after, count, func(in time.Duration) {
		if in == 0 {
			n.fireCrash(a, power)
			return
		}
		n.world.later(in, schedule.Fault, func() { n.fireCrash(a, power) })
	})
}

// aimAtPlace schedules a crash at a random disk.Place, which is an operation on a kind of file. The
// crash happens when the node next performs that operation.
func (n *Node) aimAtPlace(value uint64) {
	n.aimAtOneOf(n.places(), value)
}

// AimAtOneOf schedules a crash at one of the given places, even after faults have ended. It returns
// false if node.crash-at-place is disabled.
func (n *Node) AimAtOneOf(places []disk.Place) bool {
	w := n.world
	w.plan.During(func() {
		if v, aims := w.plan.Draw(fault.NodeCrashAtPlace, n.index); aims {
			n.aimAtOneOf(places, v)
		}
	})
	return w.plan.On(fault.NodeCrashAtPlace)
}

// DropAims cancels all pending crashes.
func (w *World) DropAims() {
	for _, n := range w.nodes {
		n.eachDisk((*disk.Disk).DropAims)
	}
	w.voidPendingFaults()
}

func (n *Node) aimAtOneOf(places []disk.Place, value uint64) {
	w := n.world
	place, ok := drawPlace(places, value)
	if !ok {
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
	a := &pendingCrash{kind: fault.NodeCrashAtPlace, where: fmt.Sprintf(" %s %s", moment, place)}
	power := pick.OneIn(2)
	w.pendingCrashes = append(w.pendingCrashes, a)
	n.diskOf(value).AimAt(place, moment, func() { n.fireCrash(a, power) })
}

// failAtPlace schedules a disk error at a random disk.Place.
func (n *Node) failAtPlace(value uint64) {
	place, ok := drawPlace(n.places(), value)
	if !ok {
		n.world.plan.Void(fault.DiskErrorAtPlace)
		return
	}
	n.diskOf(value).FailAt(place, value)
}

// FailAtOneOf schedules a disk error at one of the given places, even after faults have ended.
func (n *Node) FailAtOneOf(places []disk.Place) {
	w := n.world
	w.plan.During(func() {
		if v, fails := w.plan.Draw(fault.DiskErrorAtPlace, n.index); fails {
			if place, ok := drawPlace(places, v); ok {
				n.diskOf(v).FailAt(place, v)
				return
			}
			w.plan.Void(fault.DiskErrorAtPlace)
		}
	})
}

// FailNextRead may fail the next open or read of a file in dir, even after faults have ended.
func (n *Node) FailNextRead(dir string) {
	n.world.plan.During(func() {
		if v, fails := n.world.plan.Draw(fault.DiskErrorAtPlace, n.index); fails {
			n.disk.FailNextRead(dir, v)
		}
	})
}

// FailNextStart fails one of the first disk operations of the next startup, even after faults have
// ended. It returns false if disk.start-error is disabled.
func (n *Node) FailNextStart() bool {
	n.failsStart = n.world.plan.On(fault.DiskStartError)
	return n.failsStart
}

// firstStartCrashesMax limits the crashes scheduled for the first startup, which creates many files
// that later startups do not.
const firstStartCrashesMax = 5

// aimAtFirstStart schedules random crashes for the node's first startup.
func (n *Node) aimAtFirstStart() {
	for range firstStartCrashesMax {
		if v, aims := n.world.plan.Draw(fault.NodeCrashAtPlace, n.index); aims {
			n.aimAtPlace(v)
		}
	}
}

// places returns the places that a crash can target: Node.Places if set, and otherwise the places
// reached so far.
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

// drawPlace picks a place uniformly, regardless of how often each is reached. It uses rendezvous
// hashing, so adding places changes the result only if a new place has the highest hash.
func drawPlace(places []disk.Place, value uint64) (picked disk.Place, ok bool) {
	highest := uint64(0)
	for _, p := range places {
		if hash := chance.Combine(value, chance.Text(p.String())); hash >= highest {
			highest, picked, ok = hash, p, true
		}
	}
	return picked, ok
}

// fireCrash carries out a pending crash.
func (n *Node) fireCrash(a *pendingCrash, power bool) {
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
	w.alarm(n.name, a.kind.String(), how+a.where, 0, 0)
	w.reshard(n)
	defer w.directed().Mute()()
	n.Doom(power)
}

// aimAtRecovery decides whether a crash or a disk error interrupts the startup that begins now.
func (n *Node) aimAtRecovery() {
	if v, aims := n.world.plan.Draw(fault.NodeCrashInRecovery, n.index); aims {
		n.scheduleCrash(fault.NodeCrashInRecovery, v)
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

// voidPendingFaults cancels the pending faults and records that they had no effect.
func (w *World) voidPendingFaults() {
	for _, n := range w.nodes {
		n.dropFailing(fault.DiskStartError)
		n.dropFailing(fault.DiskErrorAtPlace)
		n.dropFailing(fault.NodeAfterTransition)
	}
	for _, a := range w.pendingCrashes {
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
