package sim

import (
	"fmt"
	"time"

	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/schedule"
)

const (
	// chasedWithin is how soon a node goes down after it was given something: others may have it by
	// then, or some of them, or nobody.
	chasedWithin = 2 * time.Millisecond
	// chasedNewsMax is after how much of that, at most: followers hear late what the others have.
	chasedNewsMax = 6
	// chasedAnyhow is how long it may live without.
	chasedAnyhow = 300 * time.Millisecond
)

// chase crashes the node that leads most when it has something that others lack, and soon after
// that the one that leads then: so leaders follow each other quickly, and come back. It reports
// whether anybody leads.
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
		m.world.tell(first.name, fault.NodeChase.String(), led, 0, 0)
		m.world.reshard(first)
		first.crash(power)
		if times > 1 {
			m.later(next, times-1, pick)
		}
	}
	news, waits := int(pick.Below(chasedNewsMax)), true
	doom := func() {
		if waits {
			waits, first.hasNews = false, nil
			m.world.later(soon, schedule.Fault, crash)
		}
	}
	first.hasNews = func() {
		if news--; news < 0 {
			doom()
		}
	}
	m.world.later(chasedAnyhow, schedule.Fault, doom)
	return true
}

// later goes on with a chase when somebody leads again.
func (m *nemesis) later(d time.Duration, times int, pick chance.Stream) {
	m.world.later(d, schedule.Fault, func() {
		if !m.stopped && !m.chase(times, pick) {
			m.later(chasedAnyhow, times, pick)
		}
	})
}

// leader is the node that leads most; nil if nobody leads.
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

// HasNews is for the node's program to say that it was just given something that others do not
// have: the worst moment to go down.
func (n *Node) HasNews() {
	if n.hasNews != nil {
		n.hasNews()
	}
}
