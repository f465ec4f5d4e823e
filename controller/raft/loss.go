package raft

import (
	"slices"

	"odradek/core/kafka"
)

// Loss is durable state that a node has lost to corruption. Its earlier votes and acknowledgements
// still count, so it does not become a candidate until it has recovered from the other voters. The
// caller keeps a Loss across restarts until the node has cleared it.
type Loss struct {
	// Log is a position at or after the end of the lost log, or zero if the log is intact. The node
	// votes only for candidates whose logs reach this position. Its own log is recovered once it
	// reaches the position, or has all records that a leader had committed.
	Log Position
	// Vote is set if the saved epoch and vote are lost. The node may have voted for any other voter in
	// that voter's current epoch, so it must learn the epochs of all of them. Until then it grants no
	// vote. It also fetches anonymously, so that a deposed leader cannot count it towards a majority.
	Vote bool
}

// lossRecovery is the progress of recovering from a Loss.
type lossRecovery struct {
	// heard lists the nodes that have reported their epoch to this process.
	heard []kafka.BrokerID
	// target is the position at which the log counts as caught up: the high watermark in the first
	// Fetch response from an epoch's leader. By then the leader no longer relies on this node's fetch
	// offset from before the loss.
	target Position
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

// noteProgress records a response while the node recovers.
func (n *Node) noteProgress(e *Answered) {
	q, fetched := e.Request.(*Fetch)
	if !fetched || n.Loss == (Loss{}) {
		return
	}
	r, a := &n.recovery, e.Answer
	if a.Epoch >= 0 && !slices.Contains(r.heard, e.From) {
		r.heard = append(r.heard, e.From)
	}
	if a.Code == kafka.None && a.Snapshot == nil && a.Diverging == nil && q.From == n.Fetcher() &&
		a.Epoch > r.target.Epoch {
		r.target = Position{Epoch: a.Epoch, End: max(a.HighWatermark, 1)}
	}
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
	// While the log is being re-replicated, its latest voter set may be outdated.
	knowsVoters := n.Loss.Log == Position{} || len(n.Sets) == 0 || caughtUp
	if n.Loss.Vote && knowsVoters && len(n.unheard()) == 0 {
		n.Loss.Vote, r.target = false, Position{}
		if n.state.Leader == kafka.NoBroker {
			n.enterEpoch(n.state.Epoch+1, kafka.NoBroker) // the node may have voted in this epoch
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

// pollEpochs requests the epochs that the node needs to recover its vote.
func (n *Node) pollEpochs() {
	for _, id := range n.unheard() {
		q := n.newFetch()
		q.MaxWait = 0
		n.send(id, q)
	}
}

// unheard returns the voters whose epoch the node needs to recover its vote.
func (n *Node) unheard() (ids []kafka.BrokerID) {
	for i := 0; n.Loss.Vote && i < len(n.peers); i++ {
		if id := n.peers[i].ID; !slices.Contains(n.recovery.heard, id) {
			ids = append(ids, id)
		}
	}
	return ids
}
