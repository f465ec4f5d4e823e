package raft

import (
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/dev/testkit/enumerate"

	"pgregory.net/rapid"
)

// The invariants hold despite delays, message loss, crashes and lost state. Once the faults are
// healed, a leader is elected and its records are committed on every node.
//
//soak:random
func TestNothingCommittedIsLost(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		voters := rapid.SampledFrom([]int{3, 3, 3, 1, 2, 2, 4, 5}).Draw(t, "voters")
		observers := rapid.IntRange(0, 2).Draw(t, "observers")
		w := newWorld(voters, observers, rapid.Uint64().Draw(t, "seed"))
		w.fetchRecordsMax = rapid.IntRange(1, 3).Draw(t, "records in an answer")
		steps := rapid.IntRange(0, 300).Draw(t, "steps")
		for range steps {
			w.act(t)
			w.checkState()
			if w.violation != "" {
				t.Fatalf("%s\n%v", w.violation, w)
			}
		}
		w.checkLiveness()
		if w.violation != "" {
			t.Fatalf("%s\n%v", w.violation, w)
		}
	})
}

// act performs a random action, weighted towards the common ones.
func (w *world) act(t *rapid.T) {
	kind := rapid.IntRange(0, 119).Draw(t, "action")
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
		m.start()
	case kind < 118:
		var faults enumerate.Actions
		w.Faults(&faults)
		if len(faults) > 0 {
			fault := faults[rapid.IntRange(0, len(faults)-1).Draw(t, "fault")]
			w.tracef("%v", fault)
			fault.Do()
		}
	default:
		other := w.machines[rapid.IntRange(0, len(w.machines)-1).Draw(t, "other")]
		link := [2]kafka.BrokerID{m.self.ID, other.self.ID}
		w.partitioned[link] = !w.partitioned[link]
	}
}
