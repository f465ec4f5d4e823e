package raft

import (
	"slices"

	"odradek/core/kafka"
)

// Loss is durable state that a node has lost to corruption. Its earlier votes and acknowledgements
// still count, so it does not become a candidate until it has recovered from the other voters. The
// caller keeps a Loss across restarts until the node has cleared it.
type Loss struct {
	// Log is at or after the end of the lost log, or zero. The node votes only for logs that reach it.
	// The log is recovered once it reaches that position, or has all records that a leader had
	// committed.
	Log Position
	// Vote is set if the epoch and the vote are lost. Any other voter may hold a vote of this node in
	// its current epoch, so the node has to hear from all of them. Until then it grants no vote, and
	// fetches anonymously: a deposed leader must not commit with its help.
	Vote bool
}

// lossRecovery is the progress of recovering from a Loss.
type lossRecovery struct {
	// heard lists the nodes that have reported their epoch to this process.
	heard []kafka.BrokerID
	// target is the high watermark in the first response from an epoch's leader. By then the leader
	// has replaced the fetch offset that it remembered from before the loss.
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
	// A log that is being fetched again passes through former voter sets.
	knowsVoters := n.Loss.Log == Position{} || len(n.Sets) == 0 || caughtUp
	if n.Loss.Vote && knowsVoters && len(n.unheard()) == 0 {
		n.Loss.Vote, r.target = false, Position{}
		if n.state.Leader == kafka.NoBroker {
			n.enterEpoch(n.state.Epoch+1, kafka.NoBroker) // it may have voted in this epoch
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
