package raft

import (
	"math"
	"slices"
	"testing"
	"time"

	"odradek/core/kafka"
)

// mayCorrupt reports whether the quorum must recover if the machine loses state: no other machine
// has lost any, and there are at least three voters, or two static ones that have committed.
func (m *machine) mayCorrupt() bool {
	w := m.world
	if w.shrunk || (w.corrupted != 0 && w.corrupted != m.self.ID) {
		return false
	}
	if len(w.founders) != 2 {
		return len(w.founders) > 2
	}
	if w.machine(1).isStatic() && w.machine(2).isStatic() {
		return len(w.committed) > 0
	}
	return slices.ContainsFunc(w.committed, func(e entry) bool { return len(votersOf(e)) > 2 })
}

// corrupt restarts a machine without its log, its vote or both.
func (m *machine) corrupt(loss Loss) {
	m.crash()
	m.world.corrupted = m.self.ID
	if loss.Vote {
		m.saved = StateOfNew()
		m.loss.Vote = true
	}
	if loss.Log != (Position{}) {
		m.log = memoryLog{}
	}
	if m.loss.Log.before(loss.Log) {
		m.loss.Log = loss.Log
	}
	m.start()
}

// unknownEnd returns the loss of a log whose end is unknown, and optionally of the vote.
func (m *machine) unknownEnd(vote bool) Loss {
	if vote || m.loss.Vote {
		return Loss{Log: Position{math.MaxInt32, math.MaxInt64}, Vote: vote}
	}
	return Loss{Log: Position{m.saved.Epoch, math.MaxInt64}}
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
			for _, effect := range n.Step(1, &RequestReceived{Request: vote}) {
				if reply, ok := effect.(*Reply); ok && reply.Response.Granted != c.granted {
					t.Errorf("%s, pre-vote %v: granted is %v", name, pre, reply.Response.Granted)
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
	m.corrupt(Loss{Vote: true})
	before := len(w.committed)
	leader.propose("x")
	if w.settle(10 * time.Second); len(w.committed) > before || !m.node.Loss.Vote {
		t.Fatalf("the node has helped to commit\n%v", w)
	}
	absent.start()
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
	n.Step(1, &ResponseReceived{From: 1, Request: n.newFetch(),
		Response: &Response{Code: kafka.ErrFencedLeaderEpoch, Epoch: 5, Leader: kafka.NoBroker}})
	// A shorter log without a voter set does not show that the quorum is static.
	n.Step(2, &RequestReceived{Request: &Vote{Epoch: 5, Candidate: Voter{ID: 1}, Last: Position{5, 4},
		Pre: true, Static: true}})
	n.Step(3, &RequestReceived{Request: &Vote{Epoch: 6, Candidate: Voter{ID: 1},
		Last: Position{5, 9}}})
	if n.State().Voted != NoVoter() {
		t.Errorf("the node has voted again: %+v", n.State())
	}
}

// A Fetch that reported a record before the loss can reach the leader at any later time, and commit
// that record. The voter must not count as recovered while it lacks the record.
func TestALostLogOutlivesItsDelayedFetch(t *testing.T) {
	w := newWorld(3, 0, 1)
	w.fetchRecordsMax = 1
	w.prepare("timeout 1, isolate 3")
	m := w.machine(2)
	w.machine(1).propose("x")
	for m.log.flushed < 2 {
		w.runOnce(w.now)
	}
	w.hold(w.inFlight[len(w.inFlight)-1])
	m.corrupt(m.unknownEnd(false))
	for steps := 0; m.lost() != (Loss{}) && steps < 100; steps++ {
		w.runOnce(w.now)
	}
	w.deliverLate(w.late[0])
	w.checkState()
	if w.violation != "" || len(w.committed) != 2 || m.lost() != (Loss{}) {
		t.Fatalf("%s; the loss is %+v\n%v", w.violation, m.lost(), w)
	}
}

// One of two voters takes the other's log for complete only if that is neither empty nor dynamic.
func TestVoteAfterALossAmongTwo(t *testing.T) {
	for name, c := range map[string]struct {
		vote    Vote
		granted bool
	}{
		"a static log":           {Vote{Last: Position{3, 4}, Static: true}, true},
		"a log with a voter set": {Vote{Last: Position{3, 4}}, false},
		"an empty log":           {Vote{Static: true}, false},
	} {
		n := New(0, Config{Self: Voter{ID: 2}, Voters: []Voter{{ID: 1}, {ID: 2}},
			Timing: testTiming, Log: &memoryLog{}, Random: &counter{},
			Loss:  Loss{Log: Position{3, math.MaxInt64}},
			State: State{Epoch: 3, Leader: kafka.NoBroker, Voted: NoVoter()}})
		c.vote.Epoch = 4
		c.vote.Candidate = Voter{ID: 1}
		n.Step(1, &RequestReceived{Request: &c.vote})
		if granted := n.State().Voted != NoVoter(); granted != c.granted {
			t.Errorf("%s: granted is %v", name, granted)
		}
	}
}

// Voter 1 won epoch 4 in a static pair, added voter 3, and committed up to offset 20 with node 2.
// Its Vote request arrives again after node 2 has lost that log.
func TestADelayedVoteDoesNotReduceALoss(t *testing.T) {
	n := New(0, Config{Self: Voter{ID: 2}, Voters: []Voter{{ID: 1}, {ID: 2}},
		Timing: testTiming, Log: &memoryLog{}, Random: &counter{}, Loss: Loss{Log: Position{4, 20}},
		State: State{Epoch: 4, Leader: 1, Voted: Voter{ID: 1}}})
	n.Step(1, &RequestReceived{Request: &Vote{Epoch: 4, Candidate: Voter{ID: 1}, Last: Position{3, 4},
		Static: true}})
	n.Step(2, &RequestReceived{Request: &Vote{Epoch: 5, Candidate: Voter{ID: 3},
		Last: Position{4, 10}}})
	if n.State().Voted != NoVoter() {
		t.Fatalf("the node votes for a log that lacks committed records; its loss is %+v", n.Loss)
	}
}
