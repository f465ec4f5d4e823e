package checks

import (
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/sim/internal/disturbance"
)

func at(ms int) kafka.Instant { return kafka.Instant(ms) * kafka.Instant(time.Millisecond) }

// TestExplained checks how much of a request from 5000 ms to 6000 ms each disturbance explains.
func TestExplained(t *testing.T) {
	for _, c := range []struct {
		name         string
		kind         disturbance.Kind
		from, to, ms int
		peers        bool
	}{
		{"a spike and its backlog", disturbance.Delay, 5100, 5120, 40, false},
		{"an earlier spike", disturbance.Delay, 4900, 4920, 0, false},
		{"the backlog of an earlier pause", disturbance.Paused, 4600, 4900, 200, false},
		{"a retry after a disk error", disturbance.DiskError, 4000, 4000, 500, false},
		{"a reset of another client connection", disturbance.Reset, 5100, 5100, 0, false},
		{"a reset between replicas", disturbance.Reset, 5100, 5100, 900, true},
		{"a replica that rejoins", disturbance.Down, 2000, 3000, 500, true},
		{"a clock jump", disturbance.ClockJump, 5100, 5100, 0, true},
	} {
		found := disturbance.Entries{{Kind: c.kind, From: at(c.from), To: at(c.to)}}
		got := explained(found, at(5000), at(6000), c.peers).Duration()
		if want := time.Duration(c.ms) * time.Millisecond; got != want {
			t.Errorf("%s: explains %v, want %v", c.name, got, want)
		}
	}
}

func TestASlowSenderExplainsOnlyAWaitForMemory(t *testing.T) {
	const broker, otherBroker, sender, nodes = 0, 1, 2, 3
	ledger := disturbance.New(func() kafka.Instant { return at(1000) })
	ledger.Add(disturbance.Link(sender, broker), disturbance.Delay, 300*time.Millisecond)
	ledger.Add(disturbance.Link(sender, otherBroker), disturbance.Delay, time.Second)

	if found := slowSenders(ledger, nil, broker, nodes); len(found) > 0 {
		t.Errorf("without a wait, it explains %v", found.Duration())
	}
	waits := disturbance.Entries{{From: at(1100), To: at(2000)}}
	if got := slowSenders(ledger, waits, broker, nodes).Duration(); got != 200*time.Millisecond {
		t.Errorf("it explains %v, want the overlap of 200ms", got)
	}
}
