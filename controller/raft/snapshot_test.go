package raft

import (
	"testing"

	"odradek/core/kafka"
)

// Snapshot chunks reset the fetch timeout on both sides. No Fetch is sent during a transfer, which
// may outlast that timeout.
func TestSnapshotChunksResetFetchTimeout(t *testing.T) {
	for _, c := range []struct {
		name       string
		role       Role
		peer       kafka.BrokerID
		epochsLate kafka.LeaderEpoch
		stays      bool
	}{
		{"a leader gives them to a voter", Leader, 2, 0, true},
		{"a leader gives them to an observer", Leader, 9, 0, false},
		{"a leader is asked in an earlier epoch", Leader, 2, 1, false},
		{"a follower gets them from its leader", Follower, 2, 0, true},
		{"a follower gets them from another node", Follower, 3, 0, false},
	} {
		n := New(0, Config{Self: Voter{ID: 1}, Voters: []Voter{{ID: 1}, {ID: 2}, {ID: 3}},
			Timing: testTiming, Log: &memoryLog{}, Random: &counter{},
			State: State{Epoch: 3, Leader: 2, Voted: NoVoter()}})
		if c.role == Leader {
			n.role = &candidate{}
			n.state = State{Epoch: 3, Leader: kafka.NoBroker, Voted: n.Self}
			n.becomeLeader()
		}
		now := kafka.Instant(0)
		stays := true
		for range 10 {
			now = now.Plus(testTiming.Fetch / 2)
			n.Step(now, &SnapshotPart{Peer: Voter{ID: c.peer}, Epoch: 3 - c.epochsLate})
			stays = stays && n.role.name() == c.role
		}
		if stays != c.stays {
			t.Errorf("%s: it keeps its role: %t", c.name, stays)
		}
	}
}
