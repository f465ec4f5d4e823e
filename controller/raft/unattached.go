package raft

import "odradek/core/kafka"

// unattached knows no leader. It sends a Fetch to each voter in turn, because every response names
// the leader if one is known. A voter that finds none starts an election after a timeout.
type unattached struct {
	electionAt kafka.Instant
	// fetchAt is the time of the next Fetch.
	fetchAt kafka.Instant
	next    int
	// gaveUp is set if this node's pre-vote has just timed out.
	gaveUp bool
}

func newUnattached(n *Node) *unattached {
	u := &unattached{electionAt: kafka.Never, fetchAt: n.now}
	if n.mayCampaign() {
		u.electionAt = n.randomDeadline(n.electionTimeout())
		if len(n.peers) == 0 {
			u.electionAt = n.now // a sole voter needs no other votes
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
		u.electionAt = n.randomDeadline(n.electionTimeout())
	}
	return true
}

// onResponse lengthens the next election if a pre-vote is granted too late. A pre-vote starts no
// epoch, so over a slow link it would otherwise time out forever. If the response had named a
// leader, Node.onResponse would already have made this node a follower.
func (u *unattached) onResponse(n *Node, e *ResponseReceived) {
	if q, ok := e.Request.(*Vote); ok && q.Pre && e.Response.Granted && u.gaveUp {
		u.gaveUp = false
		n.leaderless++
	}
}

func (u *unattached) tick(n *Node) {
	if n.now >= u.electionAt {
		n.become(newProspective(n), false)
		n.role.tick(n)
		return
	}
	if n.now < u.fetchAt || len(n.peers) == 0 {
		return
	}
	to := n.peers[u.next%len(n.peers)].ID
	u.next, u.fetchAt = u.next+1, n.now.Plus(n.Timing.Retry)
	n.send(to, n.newFetch())
}

func (u *unattached) wake(n *Node) kafka.Instant {
	if len(n.peers) == 0 {
		return u.electionAt
	}
	return min(u.electionAt, u.fetchAt)
}
