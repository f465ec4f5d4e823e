package raft

import (
	"math"
	"testing"
	"time"
)

// A quorum elects a leader, commits its records, and elects a new leader after a crash.
func TestElect(t *testing.T) {
	for voters := 1; voters <= 5; voters++ {
		w := newWorld(voters, 1, uint64(voters))
		w.settle(10 * time.Second)
		var first *machine
		for _, m := range w.machines {
			if m.propose("a") {
				first = m
			}
		}
		w.settle(2 * time.Second)
		if w.violation != "" || first == nil || len(w.committed) != 2 {
			t.Fatalf("%d voters: %s\n%v", voters, w.violation, w)
		}
		if voters < 3 {
			continue
		}
		first.crash()
		w.settle(10 * time.Second)
		if len(w.committed) != 3 {
			t.Errorf("%d voters, the leader is gone: %s\n%v", voters, w.violation, w)
		}
	}
}

// Kafka before 4.1 does not send its high watermark in a Fetch. The leader responds to the first
// such Fetch at once, to report the current high watermark, and parks the second.
func TestFetchWithoutAHighWatermarkIsParked(t *testing.T) {
	w := newWorld(1, 0, 1)
	w.settle(time.Second)
	n := w.machine(1).node
	for tag, want := range []int{1, 0} {
		effects := n.Step(n.now, &RequestReceived{Tag: tag, Request: &Fetch{Epoch: n.State().Epoch,
			From: Voter{ID: 9}, Last: n.Log.Durable(), HighWatermark: math.MaxInt64, MaxWait: longPoll}})
		if len(effects) != want {
			t.Errorf("fetch %d: %d responses, want %d", tag, len(effects), want)
		}
	}
}

// A rolling restart that raises the fetch timeout gives the followers a longer one than the leader.
// If the leader held their Fetches for as long as they ask, it would fail its own CheckQuorum.
func TestLeaderWithAShorterFetchTimeoutKeepsLeading(t *testing.T) {
	w := newWorld(3, 0, 1)
	w.settle(10 * time.Second)
	epoch := w.machine(1).node.State().Epoch
	leader := w.machine(w.leaders[epoch])
	leader.node.Timing.Fetch = longPoll / 2
	leader.node.ExtendTimeouts(longPoll) // the parked Fetches date from before the change
	leader.propose("a")
	w.settle(10 * time.Second)
	if got := leader.node.State().Epoch; got != epoch || w.violation != "" {
		t.Errorf("epoch %d, want %d: %s\n%v", got, epoch, w.violation, w)
	}
}
