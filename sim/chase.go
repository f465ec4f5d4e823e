package sim

import (
	"fmt"
	"time"

	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/internal/schedule"
)

const (
	// chasedWithin bounds the delay from Node.HasUnreplicated, which reports unreplicated data, to the
	// crash. Within that time, the new data may reach all, some or none of the peers.
	chasedWithin = 2 * time.Millisecond
	// chasedWritesMax bounds the number of HasUnreplicated calls that are skipped before the crash.
	// Each skipped call delays the crash, which gives followers time to learn of their peers'
	// progress.
	chasedWritesMax = 6
	// chaseTimeout is how long to wait for those HasUnreplicated calls before crashing the leader
	// anyway.
	chaseTimeout = 300 * time.Millisecond
)

// chase crashes the node with the most leaderships at a moment when it has unreplicated data. It
// then repeats this with whichever node has the most leaderships next; times is the total number of
// crashes. Leadership therefore changes quickly, and old leaders return. chase reports whether it
// found a leader.
func (m *nemesis) chase(times int, pick chance.Stream) bool {
	first := m.leader()
	if first == nil || len(m.targets) < 2 {
		return false
	}
	soon, power := time.Duration(pick.Below(uint64(chasedWithin))), pick.OneIn(2)
	next := 20*time.Millisecond + pick.Tail(300*time.Millisecond)
	crash := func() {
		if m.stopped || !first.Up() {
			return
		}
		led := fmt.Sprintf("(leaderships: %d)", first.Leading())
		m.world.alarm(first.name, fault.NodeChase.String(), led, 0, 0)
		m.world.reshard(first)
		first.crash(power)
		if times > 1 {
			m.resumeChase(next, times-1, pick)
		}
	}
	skip, waiting := int(pick.Below(chasedWritesMax)), true
	scheduleCrash := func() {
		if waiting {
			waiting, first.hasUnreplicated = false, nil
			m.world.later(soon, schedule.Fault, crash)
		}
	}
	first.hasUnreplicated = func() {
		if skip--; skip < 0 {
			scheduleCrash()
		}
	}
	m.world.later(chaseTimeout, schedule.Fault, scheduleCrash)
	return true
}

// resumeChase continues a chase after d, retrying until there is a leader.
func (m *nemesis) resumeChase(d time.Duration, times int, pick chance.Stream) {
	m.world.later(d, schedule.Fault, func() {
		if !m.stopped && !m.chase(times, pick) {
			m.resumeChase(chaseTimeout, times, pick)
		}
	})
}

// leader returns the node with the most leaderships, or nil if no node has any.
func (m *nemesis) leader() (first *Node) {
	most := 0
	for _, n := range m.targets {
		if n.Leading == nil || !n.Up() {
			continue
		}
		if leads := n.Leading(); leads > most {
			first, most = n, leads
		}
	}
	return first
}

// HasUnreplicated is called by the node's program when it has just received data that its peers
// lack, which is the worst moment for a crash.
func (n *Node) HasUnreplicated() {
	if n.hasUnreplicated != nil {
		n.hasUnreplicated()
	}
}
