package raft

import (
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/internal/testing/suite"

	"pgregory.net/rapid"
)

// The invariants hold despite delays, message loss and crashes. Once the faults are healed, a
// leader is elected and its records are committed on every node.
func TestNothingCommittedIsLost(t *testing.T) {
	suite.QuickChecks(t, 20)
	rapid.Check(t, func(t *rapid.T) {
		voters := rapid.SampledFrom([]int{3, 3, 3, 1, 2, 4, 5}).Draw(t, "voters")
		observers := rapid.IntRange(0, 2).Draw(t, "observers")
		w := newWorld(voters, observers, rapid.Uint64().Draw(t, "seed"))
		w.fetchRecordsMax = rapid.IntRange(1, 3).Draw(t, "records in an answer")
		steps := rapid.IntRange(0, 300).Draw(t, "steps")
		for range steps {
			w.act(t, voters)
			if w.violation != "" {
				t.Fatalf("%s\n%v", w.violation, w)
			}
		}
		w.heal(voters)
		w.settle(30 * time.Second)
		before := len(w.committed)
		for _, m := range w.machines {
			m.propose("at last")
		}
		w.settle(5 * time.Second)
		if w.violation != "" || len(w.committed) != before+1 {
			t.Fatalf("after everything healed, nothing is committed: %s\n%v", w.violation, w)
		}
		for _, m := range w.machines {
			if m.node.HighWatermark() != kafka.Offset(len(w.committed)) {
				t.Fatalf("%d is behind\n%v", m.self.ID, w)
			}
		}
	})
}

// act performs a random action, weighted towards the common ones.
func (w *world) act(t *rapid.T, voters int) {
	kind := rapid.IntRange(0, 99).Draw(t, "action")
	m := w.machines[rapid.IntRange(0, len(w.machines)-1).Draw(t, "machine")]
	switch {
	case kind < 45:
		if len(w.inFlight) > 0 {
			w.deliver(w.inFlight[rapid.IntRange(0, min(len(w.inFlight)-1, 5)).Draw(t, "packet")])
		}
	case kind < 70:
		m.completeWrite()
	case kind < 72:
		w.advance(w.now.Plus(time.Second))
	case kind < 73:
		m.takeSnapshot()
	case kind < 74: // a fault-free period, so that the next fault starts from a new state
		w.settle(time.Duration(rapid.IntRange(1, 4).Draw(t, "seconds")) * time.Second)
	case kind < 82:
		m.skipToTimer()
	case kind < 90:
		m.propose("x")
	case kind < 94:
		if len(w.inFlight) > 0 {
			w.drop(w.inFlight[rapid.IntRange(0, len(w.inFlight)-1).Draw(t, "packet")])
		}
	case kind < 95 && m.node != nil:
		w.tracef("%d crashes", m.self.ID)
		m.crash()
	case kind < 97 && m.node == nil:
		w.tracef("%d starts", m.self.ID)
		m.start(voters)
	case kind < 97:
		m.step(Resign{})
	case kind < 99 && !w.static:
		other := w.machines[rapid.IntRange(0, len(w.machines)-1).Draw(t, "voter")].self
		if m.node != nil && rapid.Bool().Draw(t, "add") {
			m.step(&Change{Tag: -1, Add: other})
		} else if m.node != nil {
			m.step(&Change{Tag: -1, Remove: other})
		}
	default:
		other := w.machines[rapid.IntRange(0, len(w.machines)-1).Draw(t, "other")]
		link := [2]kafka.BrokerID{m.self.ID, other.self.ID}
		w.cut[link] = !w.cut[link]
	}
}

// heal removes all network partitions and restarts all crashed nodes.
func (w *world) heal(voters int) {
	clear(w.cut)
	for _, m := range w.machines {
		if m.node == nil {
			m.start(voters)
		}
	}
}
