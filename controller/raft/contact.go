package raft

import (
	"time"

	"odradek/core/kafka"
)

// HasLeader reports whether the node leads, or has had a Fetch response from the leader within the
// fetch timeout. State.Leader cannot be used for this, because it still names a leader that has
// died.
func (n *Node) HasLeader(now kafka.Instant) bool {
	if f, follows := n.role.(*follower); follows {
		return now < f.leaderAliveUntil
	}
	return n.Role() == Leader
}

// ExtendTimeouts extends the fetch timeouts of a leader or follower by stall, the time since the
// last Step during which this node could not process messages. Silence during a local stall is no
// evidence that a peer has failed.
func (n *Node) ExtendTimeouts(stall time.Duration) {
	switch role := n.role.(type) {
	case *leader:
		for i := range role.followers {
			role.followers[i].heard = role.followers[i].heard.Plus(stall)
		}
	case *follower:
		role.leaderAliveUntil = role.leaderAliveUntil.Plus(stall)
		if role.until != kafka.Never {
			role.until = role.until.Plus(stall)
		}
	}
}
