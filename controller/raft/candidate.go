package raft

import "odradek/core/kafka"

// candidate has voted for itself in a new epoch and requests the other votes. After losing it still
// waits for the election timeout: candidates that retried at once could split the vote forever
// (KAFKA-18345).
type candidate struct{ poll poll }

func newCandidate(n *Node) *candidate { return &candidate{newPoll(n, false)} }

// becomeCandidate starts an election in a new epoch.
func (n *Node) becomeCandidate() {
	n.leaderless++
	n.save(State{Epoch: n.state.Epoch + 1, Leader: kafka.NoBroker, Voted: n.Self})
	n.become(newCandidate(n), true)
}

func (*candidate) name() Role { return Candidate }

func (*candidate) vote(n *Node, q *Vote) bool { return q.Pre && !q.Last.before(n.Log.Durable()) }

func (c *candidate) onResponse(_ *Node, e *ResponseReceived) { c.poll.count(e) }

func (c *candidate) tick(n *Node) {
	switch {
	case c.poll.won():
		n.becomeLeader()
	case n.now >= c.poll.until:
		n.become(newProspective(n), false)
		n.role.tick(n)
	case !c.poll.lost():
		c.poll.requestVotes(n)
	}
}

func (c *candidate) wake(*Node) kafka.Instant { return c.poll.until }
