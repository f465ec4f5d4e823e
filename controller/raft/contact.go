package raft

import "odradek/core/kafka"

// HasLeader reports whether the node leads, or has had a Fetch response from the leader within the
// fetch timeout. State alone does not tell: it names the epoch's leader even if that is dead.
func (n *Node) HasLeader(now kafka.Instant) bool {
	if f, follows := n.role.(*follower); follows {
		return now < f.heardUntil
	}
	return n.Role() == Leader
}
