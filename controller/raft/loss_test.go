package raft

import (
	"math"
	"slices"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/internal/testing/suite"

	"pgregory.net/rapid"
)

// corrupt restarts a machine without its log, its vote or both. exact is set if it still knows
// where the log ended.
func (m *machine) corrupt(voters int, log, vote, exact bool) {
	m.crash()
	m.world.inFlight = slices.DeleteFunc(m.world.inFlight,
		func(p *packet) bool { return p.response == nil && p.from == m.self.ID })
	m.world.tracef("%d loses its log (%v, exact end %v) or its vote (%v)", m.self.ID, log, exact, vote)
	if vote {
		m.saved, m.loss.Vote = StateOfNew(), true
	}
	if end := m.log.Durable(); log {
		if !exact && m.loss.Vote {
			end = Position{math.MaxInt32, math.MaxInt64}
		} else if !exact {
			end = Position{m.saved.Epoch, math.MaxInt64}
		}
		if m.log = (memoryLog{}); m.loss.Log.before(end) {
			m.loss.Log = end
		}
	}
	m.start(voters)
}

// No invariant breaks if a voter loses its log or its vote at any time, and the voter recovers.
func TestALossBreaksNoInvariant(t *testing.T) {
	suite.QuickChecks(t, 20)
	rapid.Check(t, func(t *rapid.T) {
		voters := rapid.SampledFrom([]int{3, 3, 5}).Draw(t, "voters")
		w := newWorld(voters, 0, rapid.Uint64().Draw(t, "seed"))
		w.static, w.fetchRecordsMax = true, rapid.IntRange(1, 3).Draw(t, "records in a response")
		m := w.machines[0]
		for range rapid.IntRange(0, 300).Draw(t, "steps") {
			if kind := rapid.IntRange(0, 119).Draw(t, "loss"); kind < 6 {
				m.corrupt(voters, kind%3 != 0, kind%3 != 1, kind < 3)
			} else {
				w.act(t, voters)
			}
		}
		w.heal(voters)
		if w.settle(30 * time.Second); w.violation != "" || m.node.Loss != (Loss{}) {
			t.Fatalf("%s; the loss is %+v\n%v", w.violation, m.node.Loss, w)
		}
	})
}

// The test checks which votes node 2 grants after a loss. It is in epoch 3, and its log ended at
// offset 5 in epoch 2.
func TestVoteAfterALoss(t *testing.T) {
	end := Position{2, 5}
	for name, c := range map[string]struct {
		loss    Loss
		last    Position
		granted bool
	}{
		"a log that reaches the lost one": {Loss{Log: end}, end, true},
		"a shorter log":                   {Loss{Log: end}, Position{2, 4}, false},
		"the end is unknown":              {Loss{Log: Position{3, math.MaxInt64}}, Position{3, 9}, false},
		"the vote is lost":                {Loss{Vote: true}, end, false},
	} {
		for _, pre := range []bool{false, true} {
			n := New(0, Config{Self: Voter{ID: 2}, Voters: []Voter{{ID: 1}, {ID: 2}, {ID: 3}},
				Timing: testTiming, Log: &memoryLog{}, Random: &counter{}, Loss: c.loss,
				State: State{Epoch: 3, Leader: kafka.NoBroker, Voted: NoVoter()}})
			vote := &Vote{Epoch: 4, Candidate: Voter{ID: 3}, Last: c.last, Pre: pre}
			for _, effect := range n.Step(1, &Asked{Request: vote}) {
				if reply, ok := effect.(*Reply); ok && reply.Answer.Granted != c.granted {
					t.Errorf("%s, pre-vote %v: granted is %v", name, pre, reply.Answer.Granted)
				}
			}
			if n.Step(kafka.Instant(time.Hour), nil); n.Role() != Unattached {
				t.Errorf("%s: the node is %v", name, n.Role())
			}
		}
	}
}

// A node that has lost its saved vote cannot recover while another voter is down. It may have voted
// for that voter in an epoch that the running nodes have not seen.
func TestALostVoteNeedsEveryVoter(t *testing.T) {
	w := newWorld(3, 0, 1)
	w.settle(10 * time.Second)
	at := slices.IndexFunc(w.machines, func(m *machine) bool { return m.node.Role() == Leader })
	leader, m, absent := w.machines[at], w.machines[(at+1)%3], w.machines[(at+2)%3]
	absent.crash()
	m.corrupt(3, false, true, true)
	before := len(w.committed)
	leader.propose("x")
	if w.settle(10 * time.Second); len(w.committed) > before || !m.node.Loss.Vote {
		t.Fatalf("the node has helped to commit\n%v", w)
	}
	absent.start(3)
	if w.settle(20 * time.Second); len(w.committed) == before || m.node.Loss.Vote ||
		w.violation != "" {
		t.Fatalf("the node has not recovered: %s\n%v", w.violation, w)
	}
}

// Node 2 has lost its vote, and the log that added voter 3. It voted for 3 in epoch 6, which voter
// 1 has not seen, so the epoch of voter 1 is not enough.
func TestALostVoteNeedsTheCurrentVoterSet(t *testing.T) {
	n := New(0, Config{Self: Voter{ID: 2}, Voters: []Voter{{ID: 1}, {ID: 2}},
		Timing: testTiming, Log: &memoryLog{}, Random: &counter{}, State: StateOfNew(),
		Loss: Loss{Log: Position{5, 9}, Vote: true}})
	n.Step(1, &Answered{From: 1, Request: n.newFetch(),
		Answer: &Answer{Code: kafka.ErrFencedLeaderEpoch, Epoch: 5, Leader: kafka.NoBroker}})
	// A shorter log without a voter set does not show that the quorum is static.
	n.Step(2, &Asked{Request: &Vote{Epoch: 5, Candidate: Voter{ID: 1}, Last: Position{5, 4},
		Pre: true, Static: true}})
	n.Step(3, &Asked{Request: &Vote{Epoch: 6, Candidate: Voter{ID: 1}, Last: Position{5, 9}}})
	if n.State().Voted != NoVoter() {
		t.Errorf("the node has voted again: %+v", n.State())
	}
}
