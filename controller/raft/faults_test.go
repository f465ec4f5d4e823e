package raft

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/dev/testkit/enumerate"
)

// The actions in this file are shared by the enumerations and the random tests.

func (m *machine) String() string { return fmt.Sprint(m.self.ID) }

func (p *packet) String() string {
	api, fields := formatRequest(p.request)
	if p.response != nil {
		fields = "response " + formatResponse(p)
	}
	return fmt.Sprintf("%d->%d %s %s", p.from, p.to, api, fields)
}

// Events adds the disk writes, the deliveries and the expired timers.
func (w *world) Events(events *enumerate.Actions) {
	for _, m := range w.machines {
		if m.isWriting() {
			events.Add("complete a write on", m, func() { m.completeWrite() })
		}
	}
	for _, p := range w.inFlight {
		events.Add("deliver", p, func() { w.deliver(p) })
	}
	for _, m := range w.machines {
		if m.node != nil && m.wake <= m.now() {
			events.Add("fire the timer of", m, func() { m.step(nil) })
		}
	}
}

func (m *machine) isWriting() bool {
	return len(m.saving) > 0 || m.log.flushed < len(m.log.entries)
}

// Faults adds the faults, and the operator's requests.
func (w *world) Faults(faults *enumerate.Actions) { w.addFaults(faults, w.inFlight, w.machines) }

func (w *world) addFaults(faults *enumerate.Actions, packets []*packet, machines []*machine) {
	for _, p := range packets {
		faults.Add("lose", p, func() { w.drop(p) })
		faults.Add("hold", p, func() { w.hold(p) })
		if p.response == nil && !p.abandoned {
			faults.Add("time out, but hold", p, func() { w.abandon(p) })
		}
	}
	for _, p := range w.late {
		faults.Add("deliver late", p, func() { w.deliverLate(p) })
	}
	for _, m := range machines {
		if m.node != nil {
			m.addFaults(faults)
		}
	}
}

func (m *machine) addFaults(faults *enumerate.Actions) {
	w := m.world
	faults.Add("restart", m, m.restart)
	faults.Add("expire the timeouts of", m, m.timeOut)
	if int(m.node.HighWatermark()) > m.log.snapshot {
		faults.Add("take a snapshot on", m, m.takeSnapshot)
	}
	if m.mayCorrupt() {
		faults.Add("lose the vote of", m, func() { m.corrupt(Loss{Vote: true}) })
		faults.Add("lose the log of", m, func() { m.corrupt(Loss{Log: m.log.Durable()}) })
		faults.Add("lose the log and its end on", m, func() { m.corrupt(m.unknownEnd(false)) })
		faults.Add("lose everything on", m, func() { m.corrupt(m.unknownEnd(true)) })
	}
	if m.node.Role() != Leader {
		return
	}
	faults.Add("resign", m, func() { m.step(Resign{}) })
	faults.Add("append on", m, func() { m.propose(fmt.Sprint("r", m.log.End())) })
	for _, other := range w.machines {
		faults.Add("add or remove voter", other, func() { m.toggleVoter(other) })
	}
}

func (w *world) hold(p *packet) {
	w.inFlight = without(w.inFlight, p)
	w.late = append(w.late, p)
}

// abandon fails a request at its sender, and holds it.
func (w *world) abandon(p *packet) {
	w.drop(p)
	p.abandoned = true
	w.hold(p)
}

func (w *world) deliverLate(p *packet) {
	w.late = without(w.late, p)
	w.deliver(p)
}

func without(packets []*packet, p *packet) []*packet {
	return slices.DeleteFunc(packets, func(other *packet) bool { return other == p })
}

func (m *machine) restart() {
	m.crash()
	m.start()
}

// timeOut advances the machine's clock beyond its fetch and election timeouts.
func (m *machine) timeOut() {
	m.ahead += 2 * electionMax
	m.step(nil)
}

// toggleVoter asks the machine to remove a voter, or to add a node that is none. A static pair
// becomes dynamic instead, as an operator must arrange first.
func (m *machine) toggleVoter(other *machine) {
	w := m.world
	voters, _ := m.loggedVoters()
	switch {
	case len(voters) == 2 && m.isStatic():
		if w.corrupted == 0 {
			m.propose(votersText(voters))
		}
	case !slices.Contains(voters, other.self):
		m.step(&Change{Tag: -1, Add: other.self})
	case len(voters) > 3 || w.corrupted == 0:
		w.shrunk = w.shrunk || len(voters) <= 3
		m.step(&Change{Tag: -1, Remove: other.self})
	}
}

// checkLiveness ends all faults. A new record must then be committed on every node, and every loss
// must be recovered.
func (w *world) checkLiveness() {
	clear(w.partitioned)
	for _, m := range w.machines {
		if m.node == nil {
			m.start()
		}
	}
	for len(w.late) > 0 {
		w.deliverLate(w.late[0])
		w.checkState()
	}
	isLast := func(e entry) bool { return e.Value == "last" }
	lags := func(m *machine) bool {
		return m.node.HighWatermark() != kafka.Offset(len(w.committed)) || m.lost() != Loss{}
	}
	deadline := w.now.Plus(time.Minute)
	for steps := 0; w.violation == ""; steps++ {
		if slices.ContainsFunc(w.committed, isLast) && !slices.ContainsFunc(w.machines, lags) {
			return
		}
		if w.now >= deadline || steps == 100_000 {
			w.fail("the quorum does not converge after the faults have ended")
		}
		for _, m := range w.machines {
			if !slices.ContainsFunc(m.log.entries, isLast) {
				m.propose("last")
			}
		}
		w.runOnce(deadline)
		w.checkState()
	}
}
