package raft

import (
	"time"

	"odradek/core/kafka"
)

// HasLeader reports whether the node leads, or has had a Fetch response from the leader within the
// fetch timeout. State is not enough, because it names the epoch's leader even if that node is
// dead.
func (n *Node) HasLeader(now kafka.Instant) bool {
	if f, follows := n.role.(*follower); follows {
		return now < f.leaderAliveUntil
	}
	return n.Role() == Leader
}

// Excuse extends the fetch timeouts of a leader or follower by a period since the last Step in
// which this node could not process messages. Silence during a local stall is no evidence that a
// peer has failed.
func (n *Node) Excuse(stall time.Duration) {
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
