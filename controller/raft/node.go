package raft

import (
	"time"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/variant"
)

// State is the election state that a node must persist.
type State struct {
	Epoch kafka.LeaderEpoch
	// Leader is the epoch's leader, or NoBroker if it is unknown.
	Leader kafka.BrokerID
	// Voted is the candidate that the node voted for in the epoch, or NoVoter.
	Voted Voter
}

// Log is the node's read-only view of the metadata log.
type Log interface {
	// Start and End return the log start offset and log end offset.
	Start() kafka.Offset
	End() kafka.Offset
	// Durable returns the flushed end offset and the epoch of the last flushed record. For an empty
	// log after a snapshot, it returns the snapshot's position.
	Durable() Position
	// EndOf returns the log's highest epoch at or below the given one, and its end offset. It returns
	// NoLeaderEpoch if there is none.
	EndOf(epoch kafka.LeaderEpoch) (kafka.LeaderEpoch, kafka.Offset)
	// Snapshot returns the end of the latest snapshot. Its End is 0 if there is none.
	Snapshot() Position
}

// Timing holds the quorum's timeouts, which are the same on all nodes.
type Timing struct {
	// Election is the minimum election timeout. Each timeout is random, up to twice as long.
	Election time.Duration
	// Fetch is the minimum time for which a follower waits for a response from the leader before it
	// starts a pre-vote.
	Fetch time.Duration
	// Backoff is the maximum election delay of a resigned leader's second and later successors.
	Backoff time.Duration
	// Retry is the delay after a failed request.
	Retry time.Duration
}

// Config configures a Node.
type Config struct {
	Self Voter
	// Voters is the initial voter set. Sets holds the later voter sets from the log, in offset order.
	Voters []Voter
	Sets   []VoterSet
	Timing Timing
	Log    Log
	Random env.Random
	// State is the last saved state, or StateOfNew for a new node.
	State State
	// Loss is the state that the node has lost. Step clears each part when it is recovered.
	Loss Loss
	// Variant is env.World.Variant.
	Variant *variant.Rules
}

// StateOfNew returns the state of a new node.
func StateOfNew() State { return State{Leader: kafka.NoBroker, Voted: NoVoter()} }

// longPoll is the maximum time for which a leader parks a follower's Fetch.
const longPoll = 500 * time.Millisecond

// Node is one member of the quorum: a voter, or an observer, which replicates without voting.
type Node struct {
	Config
	state State
	// unsaved is set if New took the epoch from the log because the saved epoch was lower. The first
	// Step saves the new epoch, which would otherwise be lost if the log were truncated.
	unsaved bool
	role    role
	// highWatermark is the offset below which the log is known to be committed, or NoOffset.
	highWatermark kafka.Offset
	// leaderless counts the epochs and the late pre-votes since the last known leader.
	leaderless int
	// peers are the other voters. links has the request state of every node that was contacted.
	peers   []Voter
	links   []link
	now     kafka.Instant
	effects []Effect

	recovery lossRecovery
}

// link is the request state for one other node. At most one request is in flight.
type link struct {
	to   kafka.BrokerID
	busy bool
	// retryAt is the end of the backoff after a failure.
	retryAt kafka.Instant
}

// role is a node's behaviour in one Role. Each role has its own file.
type role interface {
	name() Role
	// vote reports whether the node grants a vote or pre-vote.
	vote(n *Node, q *Vote) bool
	// onResponse handles the response to a request that was sent in the current epoch.
	onResponse(n *Node, e *ResponseReceived)
	// tick performs the work that is due, and wake returns when tick is next needed.
	tick(n *Node)
	wake(n *Node) kafka.Instant
}

// New creates a node from its saved state. The first Step returns its initial effects.
func New(now kafka.Instant, c Config) *Node {
	n := &Node{Config: c, state: c.State, now: now, highWatermark: kafka.NoOffset}
	n.updatePeers()
	if latest := c.Log.Durable().Epoch; n.state.Epoch < latest {
		n.state, n.unsaved = State{Epoch: latest, Leader: kafka.NoBroker, Voted: NoVoter()}, true
	}
	switch {
	case n.state.Leader == c.Self.ID:
		n.role = newResigned(n)
	case n.state.Voted.Is(c.Self) && n.Loss == Loss{}:
		n.role = newCandidate(n)
	case n.state.Leader != kafka.NoBroker:
		n.role = newFollower(n)
	default:
		n.role = newUnattached(n)
	}
	return n
}

// Role returns the node's current role.
func (n *Node) Role() Role { return n.role.name() }

// State returns the election state, including changes whose Save effect is still pending.
func (n *Node) State() State { return n.state }

// HighWatermark returns the high watermark, or NoOffset if it is unknown.
func (n *Node) HighWatermark() kafka.Offset { return n.highWatermark }

// ElectionDeadline returns when the node's election timer expires, or Never if none is running.
func (n *Node) ElectionDeadline() kafka.Instant {
	switch r := n.role.(type) {
	case *follower:
		return r.until
	case *unattached:
		return r.electionAt
	case *leader:
		return kafka.Never
	}
	return n.role.wake(n) // the other roles have no other timer
}

// Wake returns when the caller must next call Step, with a nil event if nothing has happened.
func (n *Node) Wake() kafka.Instant {
	next := n.role.wake(n)
	for i := range n.links {
		if l := &n.links[i]; !l.busy && l.retryAt > n.now {
			next = min(next, l.retryAt)
		}
	}
	return next
}

// Step processes an event and returns the resulting effects. The caller owns the slice.
func (n *Node) Step(now kafka.Instant, event Event) []Effect {
	assert.That(now >= n.now, "time never moves backwards")
	n.now, n.effects = now, nil
	if n.unsaved {
		n.unsaved = false
		n.emit(&Save{n.state})
	}
	switch e := event.(type) {
	case *RequestReceived:
		n.onRequest(e)
	case *ResponseReceived:
		n.onResponse(e)
	case *Failed:
		l := n.link(e.To)
		l.busy, l.retryAt = false, now.Plus(n.Timing.Retry)
		if f, follows := n.role.(*follower); follows && e.Refused && e.To == n.state.Leader {
			f.onLeaderDown(n)
		}
	case *VotersAppended:
		n.truncateVoters(e.At)
		n.Sets = append(n.Sets, VoterSet{e.At, e.Voters})
		n.updatePeers()
		if l, leads := n.role.(*leader); leads && l.pending != nil {
			l.pending.end = e.At + 1
			l.settleChange(n)
		}
	case *SnapshotPart:
		n.snapshotPart(e)
	case *Change:
		if l, leads := n.role.(*leader); leads {
			l.change(n, e)
		} else {
			n.reply(e.Tag, kafka.ErrNotLeaderOrFollower)
		}
	case Appended:
		if l, leads := n.role.(*leader); leads && e.Epoch == n.state.Epoch {
			l.onAppend(n)
		}
	case Flushed:
		n.onFlushed()
	case Resign:
		if l, leads := n.role.(*leader); leads {
			l.resign(n)
		}
	}
	n.recoverFromLoss()
	n.role.tick(n)
	n.pollEpochs()
	return n.effects
}

func (n *Node) emit(e Effect) { n.effects = append(n.effects, e) }

// save updates the state and emits a Save, if the state has changed.
func (n *Node) save(s State) {
	if s != n.state {
		n.state = s
		n.emit(&Save{s})
	}
}

// onFlushed lets a leader advance the high watermark, or a follower fetch again.
func (n *Node) onFlushed() {
	switch r := n.role.(type) {
	case *leader:
		r.advance(n)
	case *follower:
		r.flushing = n.Log.Durable().End < n.Log.End()
	}
}

// link returns the request state for a node, and creates it if necessary.
func (n *Node) link(id kafka.BrokerID) *link {
	for i := range n.links {
		if n.links[i].to == id {
			return &n.links[i]
		}
	}
	n.links = append(n.links, link{to: id})
	return &n.links[len(n.links)-1]
}

// send sends a request and reports whether it did. It sends nothing while another request to the
// same node is in flight, or during the backoff after a failure.
func (n *Node) send(to kafka.BrokerID, q Request) bool {
	l := n.link(to)
	if l.busy || l.retryAt > n.now {
		return false
	}
	l.busy = true
	n.emit(&Send{to, q})
	return true
}

// randomDeadline returns a random instant between t and 2t from now.
func (n *Node) randomDeadline(t time.Duration) kafka.Instant {
	if t <= 0 {
		return n.now
	}
	return n.now.Plus(t + time.Duration(n.Random.Uint64()%uint64(t)))
}

// electionMax caps the growth of the election timeout, unless Timing.Election is longer.
const electionMax = 2 * time.Second

// electionTimeout returns the minimum duration of an election. It doubles with each consecutive
// leaderless epoch: if disks or links are slower than Timing assumes, a new election would
// otherwise always start before a candidate could win.
func (n *Node) electionTimeout() time.Duration {
	wait := n.Timing.Election
	for i := 1; i < n.leaderless; i++ {
		wait = max(wait, min(2*wait, electionMax))
	}
	return wait
}

// commit advances the high watermark.
func (n *Node) commit(to kafka.Offset) {
	if to > n.highWatermark {
		n.highWatermark = to
		n.emit(&Commit{to})
	}
}
