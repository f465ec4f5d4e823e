package raft

import "odradek/core/kafka"

// unattached is a node that knows no leader. It asks the voters for one by turns, by a Fetch: who
// does not lead says who does. A voter stands for election when that has led nowhere.
type unattached struct {
	electionAt kafka.Instant
	// askAt is when it asks the next one.
	askAt kafka.Instant
	next  int
}

func newUnattached(n *Node) *unattached {
	u := &unattached{electionAt: kafka.Never, askAt: n.now}
	if n.stands() {
		u.electionAt = n.between(n.patience())
		if len(n.peers) == 0 {
			u.electionAt = n.now // the only voter needs nobody's vote
		}
	}
	if len(n.peers) > 0 {
		u.next = int(n.Random.Uint64() % uint64(len(n.peers)))
	}
	return u
}

func (*unattached) name() Role { return Unattached }

func (u *unattached) vote(n *Node, q *Vote) bool {
	if q.Pre {
		return !q.Last.before(n.Log.Durable())
	}
	if !n.grant(q) {
		return false
	}
	if n.Loss == (Loss{}) {
		u.electionAt = n.between(n.patience())
	}
	return true
}

// answered: a Fetch was refused, and nobody leads that is known there.
func (*unattached) answered(*Node, *Answered) {}

func (u *unattached) due(n *Node) {
	if n.now >= u.electionAt {
		n.become(newProspective(n), false)
		n.role.due(n)
		return
	}
	if n.now < u.askAt || len(n.peers) == 0 {
		return
	}
	to := n.peers[u.next%len(n.peers)].ID
	u.next, u.askAt = u.next+1, n.now.Plus(n.Timing.Retry)
	n.send(to, n.question())
}

func (u *unattached) wake(n *Node) kafka.Instant {
	if len(n.peers) == 0 {
		return u.electionAt
	}
	return min(u.electionAt, u.askAt)
}
