package raft

import "odradek/core/kafka"

// prospective sends pre-votes to learn whether it could win an election (KIP-996). Pre-votes do not
// disrupt the quorum: they leave the epoch unchanged, and followers in contact with a leader reject
// them.
type prospective struct{ poll poll }

func newProspective(n *Node) *prospective { return &prospective{newPoll(n, true)} }

func (*prospective) name() Role { return Prospective }

func (p *prospective) vote(n *Node, q *Vote) bool {
	if q.Pre {
		return !q.Last.before(n.Log.Durable())
	}
	if !n.grant(q) {
		return false
	}
	n.become(newUnattached(n), false)
	return true
}

func (p *prospective) onResponse(_ *Node, e *ResponseReceived) { p.poll.count(e) }

func (p *prospective) tick(n *Node) {
	switch {
	case p.poll.won() || n.Variant.Get().NoPreVote:
		n.becomeCandidate()
		n.role.tick(n)
	case p.poll.lost() || n.now >= p.poll.until:
		if n.state.Leader != kafka.NoBroker {
			n.become(newFollower(n), false)
		} else {
			u := newUnattached(n)
			u.gaveUp = !p.poll.lost()
			n.become(u, false)
		}
		n.role.tick(n)
	default:
		p.poll.requestVotes(n)
	}
}

func (p *prospective) wake(*Node) kafka.Instant { return p.poll.until }
