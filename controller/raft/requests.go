package raft

import "odradek/core/kafka"

// onRequest responds to a request, or parks a Fetch. The node first adopts a higher epoch, even
// from a Vote that it then rejects.
func (n *Node) onRequest(e *RequestReceived) {
	if !plausible(e.Request.epoch(), leaderIn(e.Request)) {
		n.reply(e.Tag, kafka.ErrInvalidRequest)
		return
	}
	if e.Request.epoch() > n.state.Epoch {
		n.enterEpoch(e.Request.epoch(), leaderIn(e.Request))
	}
	if e.Request.epoch() < n.state.Epoch {
		n.reply(e.Tag, kafka.ErrFencedLeaderEpoch)
		return
	}
	switch q := e.Request.(type) {
	case *Vote:
		n.noteCandidate(q)
		allowed := !n.Loss.forbids(q) || n.isFromPartner(q)
		granted := allowed && n.role.vote(n, q)
		n.emit(&Reply{e.Tag, &Response{Epoch: n.state.Epoch, Leader: n.state.Leader, Granted: granted}})
	case *Begin:
		n.follow(q.Leader)
		n.reply(e.Tag, kafka.None)
	case *End:
		n.follow(q.Leader)
		if f, follows := n.role.(*follower); follows {
			f.onResignation(n, q)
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

// leaderIn returns the leader that a request names, or NoBroker.
func leaderIn(q Request) kafka.BrokerID {
	switch q := q.(type) {
	case *Begin:
		return q.Leader
	case *End:
		return q.Leader
	}
	return kafka.NoBroker
}

// reply responds with only an error code, the epoch and the leader.
func (n *Node) reply(tag int, code kafka.ErrorCode) {
	n.emit(&Reply{tag, &Response{Code: code, Epoch: n.state.Epoch, Leader: n.state.Leader}})
}

// onResponse handles a response. The node adopts a newer epoch or leader from any response.
func (n *Node) onResponse(e *ResponseReceived) {
	l := n.link(e.From)
	l.busy = false
	if !plausible(e.Response.Epoch, e.Response.Leader) {
		l.retryAt = n.now.Plus(n.Timing.Retry)
		return
	}
	if n.noteProgress(e); e.Response.Code != kafka.None {
		l.retryAt = n.now.Plus(n.Timing.Retry)
	}
	if e.Response.Epoch > n.state.Epoch {
		n.enterEpoch(e.Response.Epoch, e.Response.Leader)
		return
	}
	if e.Response.Epoch == n.state.Epoch && n.state.Leader == kafka.NoBroker {
		// never back to a leader that was already known: this node may have lost contact with it
		n.follow(e.Response.Leader)
	}
	if e.Request.epoch() == n.state.Epoch {
		n.role.onResponse(n, e)
	}
}

// snapshotPart resets the fetch timeouts during a snapshot transfer. Otherwise a leader that needs
// this follower for its majority would resign mid-transfer, and so would each successor.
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
			role.leaderAliveUntil = n.now.Plus(n.Timing.Fetch)
			role.resetTimeout(n)
		}
	}
}

// mayVote reports whether the node may vote for a candidate. It votes at most once per epoch, only
// while it knows no leader, and only for a log at least as up to date as its own.
func (n *Node) mayVote(q *Vote) bool {
	if n.state.Leader != kafka.NoBroker {
		return false
	}
	if n.state.Voted != NoVoter() {
		return n.state.Voted.Is(q.Candidate)
	}
	return !q.Last.before(n.Log.Durable())
}

// grant casts a vote if mayVote allows it, and reports whether it did.
func (n *Node) grant(q *Vote) bool {
	if !n.mayVote(q) {
		return false
	}
	if n.state.Voted == NoVoter() {
		n.save(State{Epoch: n.state.Epoch, Leader: kafka.NoBroker, Voted: q.Candidate})
	}
	return true
}
