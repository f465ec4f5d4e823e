package raft

import (
	"odradek/core/assert"
	"odradek/core/kafka"
)

// Role is what a node does in an epoch.
type Role uint8

// The roles.
const (
	// Unattached: the node knows no leader. It looks for one, and may vote.
	Unattached Role = iota
	// Prospective: it asks whether it could win an election.
	Prospective
	// Candidate: it has voted for itself, and asks for votes.
	Candidate
	// Leader: it has the votes of a majority.
	Leader
	// Follower: it fetches from the leader.
	Follower
	// Resigned: it has led the epoch, and will not do so again.
	Resigned
	roles
)

// String is the role's name, as Kafka has it.
func (r Role) String() string {
	return [...]string{"unattached", "prospective", "candidate", "leader", "follower",
		"resigned"}[r]
}

// transition is a line of the table of all changes of role.
type transition struct {
	from, to Role
	// higher says whether the epoch rises with it.
	higher bool
	why    string
}

// transitions are all changes of role. Any node may also go to Unattached or Follower when it hears
// of a higher epoch.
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

// become changes the role. It has to be in the table.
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

// enter goes to a higher epoch, whose leader may be known.
func (n *Node) enter(epoch kafka.LeaderEpoch, leader kafka.BrokerID) {
	assert.That(epoch > n.state.Epoch, "the epoch increases")
	if leader == n.Self.ID {
		leader = kafka.NoBroker // it would know
	}
	n.save(State{Epoch: epoch, Leader: leader, Voted: NoVoter()})
	if leader == kafka.NoBroker {
		n.leaderless++
		n.become(newUnattached(n), true)
	} else {
		n.become(newFollower(n), true)
	}
}

// follow takes in who leads the epoch.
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
