package raft

import (
	"odradek/core/assert"
	"odradek/core/kafka"
)

// Role is a node's role in an epoch.
type Role uint8

// The roles.
const (
	// Unattached knows no leader. It looks for one, and may vote.
	Unattached Role = iota
	// Prospective sends pre-votes.
	Prospective
	// Candidate has voted for itself and requests votes.
	Candidate
	// Leader has won the votes of a majority.
	Leader
	// Follower fetches from the leader.
	Follower
	// Resigned was the epoch's leader, and will not lead that epoch again.
	Resigned
)

// String returns Kafka's name for the role.
func (r Role) String() string {
	return [...]string{"unattached", "prospective", "candidate", "leader", "follower",
		"resigned"}[r]
}

// transition is one allowed change of role.
type transition struct {
	from, to Role
	// higher is set if the transition increases the epoch.
	higher bool
	reason string
}

// transitions lists the allowed changes of role. In addition, any node becomes Unattached or
// Follower when it sees a higher epoch.
//
//tidy:allow package-variable a read-only table
var transitions = [...]transition{
	{Unattached, Prospective, false, "the election timeout expires"},
	{Follower, Prospective, false, "the leader does not respond"},
	{Candidate, Prospective, false, "the election fails"},
	{Prospective, Candidate, true, "a majority grants the pre-vote"},
	{Prospective, Unattached, false, "the pre-vote fails and no leader is known"},
	{Prospective, Follower, false, "the pre-vote fails with a known leader, or one appears"},
	{Candidate, Leader, false, "a majority grants the vote"},
	{Candidate, Follower, false, "another node wins the election"},
	{Unattached, Follower, false, "the node discovers the leader"},
	{Leader, Resigned, false, "a majority stops fetching, or the node shuts down"},
	{Resigned, Unattached, true, "the election timeout expires"},
}

// become changes the role, and asserts that the transition is allowed.
func (n *Node) become(next role, higher bool) {
	from, to := n.role.name(), next.name()
	known := higher && (to == Unattached || to == Follower)
	for _, t := range &transitions {
		known = known || t.from == from && t.to == to && t.higher == higher
	}
	assert.That(known, "the role transition is valid")
	if l, led := n.role.(*leader); led {
		l.cede(n)
	}
	n.role = next
}

// enterEpoch moves to a higher epoch. leader is NoBroker if it is unknown.
func (n *Node) enterEpoch(epoch kafka.LeaderEpoch, leader kafka.BrokerID) {
	assert.That(epoch > n.state.Epoch, "the epoch increases")
	if leader == n.Self.ID {
		leader = kafka.NoBroker // ignore the claim: a node that had won this epoch would already be in it
	}
	n.save(State{Epoch: epoch, Leader: leader, Voted: NoVoter()})
	if leader == kafka.NoBroker {
		n.leaderless++
		n.become(newUnattached(n), true)
	} else {
		n.become(newFollower(n), true)
	}
}

// follow makes the node a follower of the current epoch's leader.
func (n *Node) follow(leader kafka.BrokerID) {
	if n.state.Leader == leader && n.Role() == Follower || leader == kafka.NoBroker ||
		leader == n.Self.ID {
		return
	}
	switch n.Role() {
	case Unattached, Prospective, Candidate:
		n.save(State{Epoch: n.state.Epoch, Leader: leader, Voted: n.state.Voted})
		n.become(newFollower(n), false)
	}
}
