package raft

import "odradek/core/kafka"

// asked answers a request, or keeps a Fetch for later. A higher epoch counts before anything else
// does, also that of a Vote which is not granted.
func (n *Node) asked(e *Asked) {
	if !plausible(e.Request.epoch(), leaderBy(e.Request)) {
		n.reply(e.Tag, kafka.ErrInvalidRequest)
		return
	}
	if e.Request.epoch() > n.state.Epoch {
		n.enter(e.Request.epoch(), leaderBy(e.Request))
	}
	if e.Request.epoch() < n.state.Epoch {
		n.reply(e.Tag, kafka.ErrFencedLeaderEpoch)
		return
	}
	switch q := e.Request.(type) {
	case *Vote:
		granted := !n.Loss.forbids(q) && n.role.vote(n, q)
		n.do(&Reply{e.Tag, &Answer{Epoch: n.state.Epoch, Leader: n.state.Leader, Granted: granted}})
	case *Begin:
		n.follow(q.Leader)
		n.reply(e.Tag, kafka.None)
	case *End:
		n.follow(q.Leader)
		if f, follows := n.role.(*follower); follows {
			f.released(n, q)
		}
		n.reply(e.Tag, kafka.None)
	case *Fetch:
		if l, leads := n.role.(*leader); leads {
			l.fetch(n, e.Tag, q)
		} else {
			n.reply(e.Tag, kafka.ErrNotLeaderOrFollower)
		}
	}
}

// leaderBy is who leads the epoch of a request, as far as that tells.
func leaderBy(q Request) kafka.BrokerID {
	switch q := q.(type) {
	case *Begin:
		return q.Leader
	case *End:
		return q.Leader
	}
	return kafka.NoBroker
}

// reply answers with what every answer has.
func (n *Node) reply(tag int, code kafka.ErrorCode) {
	n.do(&Reply{tag, &Answer{Code: code, Epoch: n.state.Epoch, Leader: n.state.Leader}})
}

// answered takes in an answer. What it says about epochs and leaders counts, whatever it answers.
func (n *Node) answered(e *Answered) {
	l := n.link(e.From)
	l.busy = false
	if !plausible(e.Answer.Epoch, e.Answer.Leader) {
		l.rests = n.now.Plus(n.Timing.Retry)
		return
	}
	if n.noteProgress(e); e.Answer.Code != kafka.None {
		l.rests = n.now.Plus(n.Timing.Retry)
	}
	if e.Answer.Epoch > n.state.Epoch {
		n.enter(e.Answer.Epoch, e.Answer.Leader)
		return
	}
	if e.Answer.Epoch == n.state.Epoch && n.state.Leader == kafka.NoBroker {
		n.follow(e.Answer.Leader) // else it is hearsay about a leader that does not answer
	}
	if e.Request.epoch() == n.state.Epoch {
		n.role.answered(n, e)
	}
}

// snapshotPart keeps a leader and a follower together while a snapshot is on its way. Else a leader
// that needs this follower for its majority would resign before the end, like each next one.
func (n *Node) snapshotPart(e *SnapshotPart) {
	if e.Epoch != n.state.Epoch {
		return
	}
	switch role := n.role.(type) {
	case *leader:
		for i := range role.followers {
			if f := &role.followers[i]; f.voter.Is(e.Peer) {
				f.heard = n.now
			}
		}
	case *follower:
		if e.Peer.ID == n.state.Leader {
			role.heardUntil = n.now.Plus(n.Timing.Fetch)
			role.hear(n)
		}
	}
}

// mayVote is the rule for a vote of a node without a leader: one in an epoch, and only for a log
// that has all which this one has.
func (n *Node) mayVote(q *Vote) bool {
	if n.state.Leader != kafka.NoBroker {
		return false
	}
	if n.state.Voted != NoVoter() {
		return n.state.Voted.Is(q.Candidate)
	}
	return !q.Last.before(n.Log.Durable())
}

// grant gives a vote that mayVote allows, and reports whether it did.
func (n *Node) grant(q *Vote) bool {
	if !n.mayVote(q) {
		return false
	}
	if n.state.Voted == NoVoter() {
		n.save(State{Epoch: n.state.Epoch, Leader: kafka.NoBroker, Voted: q.Candidate})
	}
	return true
}
