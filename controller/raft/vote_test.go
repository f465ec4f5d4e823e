package raft

import (
	"testing"
	"time"

	"odradek/core/kafka"
)

// The test covers votes and pre-votes. Node 2 is in epoch 3, and its log ends at 5 in epoch 2.
func TestVote(t *testing.T) {
	ends := func(epoch kafka.LeaderEpoch, end kafka.Offset) Position { return Position{epoch, end} }
	free := State{Epoch: 3, Leader: kafka.NoBroker, Voted: NoVoter()}
	voted := State{Epoch: 3, Leader: kafka.NoBroker, Voted: Voter{ID: 1}}
	follows := State{Epoch: 3, Leader: 1, Voted: NoVoter()}
	for _, c := range []struct {
		name      string
		state     State
		candidate kafka.BrokerID
		epoch     kafka.LeaderEpoch
		last      Position
		pre       bool
		granted   bool
	}{
		{"the same log", free, 3, 3, ends(2, 5), false, true},
		{"a longer log", free, 3, 3, ends(2, 9), false, true},
		{"a newer log, though it is shorter", free, 3, 3, ends(3, 1), false, true},
		{"a shorter log", free, 3, 3, ends(2, 4), false, false},
		{"an older log, though it is longer", free, 3, 3, ends(1, 9), false, false},
		{"voted for another candidate", voted, 3, 3, ends(2, 5), false, false},
		{"the same candidate retries", voted, 1, 3, ends(2, 5), false, true},
		{"a vote counts for one epoch", voted, 3, 4, ends(2, 5), false, true},
		{"an earlier epoch", free, 3, 2, ends(2, 5), false, false},
		{"there is a leader", follows, 3, 3, ends(2, 5), false, false},
		{"pre-vote without contact to the leader", follows, 3, 3, ends(2, 5), true, true},
		{"it would vote again in a later epoch", voted, 3, 3, ends(2, 5), true, true},
		{"it would not vote for a shorter log", voted, 3, 3, ends(2, 4), true, false},
	} {
		log := &memoryLog{entries: make([]entry, 5), flushed: 5}
		for i := range log.entries {
			log.entries[i].Epoch = 2
		}
		n := New(0, Config{Self: Voter{ID: 2}, Voters: []Voter{{ID: 1}, {ID: 2}, {ID: 3}},
			Timing: testTiming, Log: log, Random: &counter{}, State: c.state})
		saves := false
		now := kafka.Instant(time.Millisecond)
		for _, effect := range n.Step(now, &RequestReceived{Tag: 7, Request: &Vote{
			Epoch: c.epoch, Candidate: Voter{ID: c.candidate}, Last: c.last, Pre: c.pre}}) {
			switch e := effect.(type) {
			case *Save:
				saves = saves || e.State.Voted == Voter{ID: c.candidate}
			case *Reply:
				if e.Response.Granted != c.granted {
					t.Errorf("%s: granted is %v", c.name, e.Response.Granted)
				}
				if c.granted && !c.pre && !saves && c.state.Voted.ID != c.candidate {
					t.Errorf("%s: the vote is sent before it is saved", c.name)
				}
			}
		}
	}
}

// A round trip may take longer than the election timeout, which then has to grow. Node 2 knows no
// leader and grants every pre-vote.
func TestPreVoteOverASlowLink(t *testing.T) {
	timing := testTiming
	timing.Election = 10 * time.Millisecond
	for trip := time.Millisecond; trip < 10*timing.Election; trip += time.Millisecond {
		n := New(0, Config{Self: Voter{ID: 1}, Voters: []Voter{{ID: 1}, {ID: 2}},
			Timing: timing, Log: &memoryLog{}, Random: &counter{}, State: StateOfNew()})
		responses := map[kafka.Instant]Event{}
		for now := kafka.Instant(0); n.Role() != Candidate; now = now.Plus(time.Millisecond) {
			if now > kafka.Instant(3*time.Second) {
				t.Errorf("no election starts if a round trip takes %v", trip)
				break
			}
			for _, effect := range n.Step(now, responses[now]) {
				if send, ok := effect.(*Send); ok {
					response := &Response{Leader: kafka.NoBroker, Granted: true}
					if _, isVote := send.Request.(*Vote); !isVote {
						response = &Response{Leader: kafka.NoBroker, Code: kafka.ErrNotLeaderOrFollower}
					}
					responses[now.Plus(trip)] = &ResponseReceived{From: 2, Request: send.Request,
						Response: response}
				}
			}
		}
	}
}
