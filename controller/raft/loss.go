package raft

import (
	"math"
	"slices"

	"odradek/core/kafka"
)

// Loss describes the durable state that a node has lost to corruption. The other voters still rely
// on the node's earlier votes and acknowledgements, so it does not become a candidate until it has
// recovered. The caller must persist a Loss across restarts until Step has cleared it.
// Node.isFromPartner is the only exception to the restrictions on votes.
type Loss struct {
	// Log is a position at or after the end of the lost log, or zero if the log is intact. The node
	// votes only for candidates whose logs reach this position. Its own log is recovered once it
	// reaches the position, or has had all records of a leader.
	Log Position
	// Vote is set if the saved epoch and vote are lost. Before the loss, the node may have voted for
	// any other voter in that voter's current epoch. It therefore grants no vote until it has learnt
	// the epoch of every other voter. Meanwhile it fetches without its node ID, so that a deposed
	// leader cannot count it towards a majority.
	Vote bool
}

// lossRecovery is the progress of recovering from a Loss.
type lossRecovery struct {
	// heard lists the nodes that have reported their epoch to this process.
	heard []kafka.BrokerID
	// target is the position that this node's log must reach to count as caught up: the end of a
	// leader's log, from logEndQuery. The high watermark is not enough. A Fetch from before the loss
	// can still reach that leader, and commit any record that it had then.
	target Position
	// isStatic is set once a log that reaches Loss.Log is known to have no voter set.
	isStatic bool
}

// Fetcher returns the replica identity for the node's Fetch requests.
func (n *Node) Fetcher() Voter {
	if n.Loss.Vote {
		return Voter{ID: kafka.NoBroker, Directory: n.Self.Directory}
	}
	return n.Self
}

// forbids reports whether the loss rules out a vote.
func (l Loss) forbids(q *Vote) bool { return l.Vote || q.Last.before(l.Log) }

// isFromPartner reports whether a candidate is the other one of two static voters, and has a log.
// No Loss rules out that vote. Two voters elect and commit nothing without each other, and gain a
// third only after committing a voter set. The candidate therefore has every committed record, and
// no rival in its epoch.
//
// That holds only for this request, which may be old, so it must not reduce the Loss.
//
// A partner that was restored from an older backup is not detected.
func (n *Node) isFromPartner(q *Vote) bool {
	isStaticPair := q.Static && len(n.Sets) == 0 && n.isVoter() && len(n.peers) == 1
	return isStaticPair && n.peers[0].ID == q.Candidate.ID && q.Last.End > 0
}

// noteCandidate updates n.recovery from a Vote request. The settings cannot show that a quorum is
// still static, and there may be no leader to show it.
func (n *Node) noteCandidate(q *Vote) {
	if n.Loss.Vote && q.Static && !q.Last.before(n.Loss.Log) {
		n.recovery.isStatic = true
	}
}

// noteProgress updates n.recovery from a Fetch response, if the node is recovering from a Loss.
func (n *Node) noteProgress(e *ResponseReceived) {
	q, fetched := e.Request.(*Fetch)
	if !fetched || n.Loss == (Loss{}) {
		return
	}
	r, a := &n.recovery, e.Response
	if a.Epoch >= 0 && !slices.Contains(r.heard, e.From) {
		r.heard = append(r.heard, e.From)
	}
	hasLogEnd := q.Last.End == math.MaxInt64 && a.Code == kafka.None && a.Diverging != nil
	if hasLogEnd && a.Epoch > r.target.Epoch {
		r.target = Position{Epoch: a.Epoch, End: a.Diverging.End}
	}
}

// seeksLogEnd reports whether a lost log has reached the leader's epoch, and needs a target.
func (n *Node) seeksLogEnd() bool {
	return n.Loss.Log != Position{} && n.recovery.target.Epoch < n.state.Epoch &&
		n.Log.Durable().Epoch == n.state.Epoch
}

// logEndQuery returns an anonymous Fetch beyond the end of any log. Every leader, Apache Kafka
// included, responds that the logs diverge at the end of its own. Ordinary responses would show
// that end only by being empty, which a busy leader's never are.
func (n *Node) logEndQuery() *Fetch {
	return &Fetch{Epoch: n.state.Epoch, From: Voter{ID: kafka.NoBroker, Directory: n.Self.Directory},
		Last: Position{Epoch: n.state.Epoch, End: math.MaxInt64}, HighWatermark: n.highWatermark}
}

// recoverFromLoss clears the parts of the Loss that the node has recovered.
func (n *Node) recoverFromLoss() {
	if n.Loss == (Loss{}) {
		return
	}
	r, durable := &n.recovery, n.Log.Durable()
	caughtUp := r.target.End > 0 && r.target.Epoch == n.state.Epoch && !durable.before(r.target)
	if !durable.before(n.Loss.Log) || caughtUp && !n.Loss.Vote {
		n.Loss.Log = Position{}
	}
	// Clearing Loss.Vote requires the current voter set. While the log is being re-replicated, the
	// latest set in it may be outdated, and so may the initial set.
	knowsVoters := n.Loss.Log == Position{} || caughtUp || r.isStatic && len(n.Sets) == 0
	if n.Loss.Vote && knowsVoters && len(n.unheard()) == 0 {
		n.Loss.Vote, r.target = false, Position{}
		if n.state.Leader == kafka.NoBroker {
			// skip the current epoch: the node may have voted in it
			n.enterEpoch(n.state.Epoch+1, kafka.NoBroker)
		}
	}
	if n.Loss != (Loss{}) {
		return
	}
	switch role := n.role.(type) {
	case *follower:
		role.resetTimeout(n)
	case *unattached:
		n.role = newUnattached(n)
	}
}

// pollEpochs sends a Fetch to each voter that has not yet reported its epoch. The node needs all
// those epochs to clear Loss.Vote.
func (n *Node) pollEpochs() {
	for _, id := range n.unheard() {
		q := n.newFetch()
		q.MaxWait = 0
		n.send(id, q)
	}
}

// unheard returns the voters that have not yet reported their epoch, or nil unless Loss.Vote is
// set.
func (n *Node) unheard() (ids []kafka.BrokerID) {
	for i := 0; n.Loss.Vote && i < len(n.peers); i++ {
		if id := n.peers[i].ID; !slices.Contains(n.recovery.heard, id) {
			ids = append(ids, id)
		}
	}
	return ids
}
