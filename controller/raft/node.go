package raft

import (
	"time"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
)

// State is what a node has to remember, whatever happens to it.
type State struct {
	Epoch kafka.LeaderEpoch
	// Leader is who leads the epoch, or NoBroker if the node has not heard of any.
	Leader kafka.BrokerID
	// Voted is who got the node's vote in the epoch, or NoVoter.
	Voted Voter
}

// Log is what a node knows of its log of metadata.
type Log interface {
	// Start is the first offset, and End where the log ends.
	Start() kafka.Offset
	End() kafka.Offset
	// Durable is where the part that is on disk ends, and the epoch of the last record in it. An
	// empty log that begins with a snapshot ends as that does.
	Durable() Position
	// EndOf returns the largest epoch in the log that is not above the one asked for, and where it
	// ends; NoLeaderEpoch if there is none.
	EndOf(epoch kafka.LeaderEpoch) (kafka.LeaderEpoch, kafka.Offset)
	// Snapshot is where the newest snapshot ends; its End is 0 if there is none.
	Snapshot() Position
}

// Timing are the times of the quorum, which all nodes have in common.
type Timing struct {
	// Election is how long a candidate waits for votes at least; each wait is up to twice as long,
	// by chance.
	Election time.Duration
	// Fetch is how long a follower waits for an answer of the leader before it looks for another.
	Fetch time.Duration
	// Backoff bounds how long the second and later successors of a leader wait before they try.
	Backoff time.Duration
	// Retry is the pause after a request that has failed.
	Retry time.Duration
}

// Config makes a node.
type Config struct {
	Self Voter
	// Voters are who votes until a record of the log says otherwise, and Sets the records that do,
	// in order.
	Voters []Voter
	Sets   []VoterSet
	Timing Timing
	Log    Log
	Random env.Random
	// State is what the node saved last; StateOfNew for a new one.
	State State
	// Loss is what the node has lost. It clears each part in the Step in which that is recovered.
	Loss Loss
}

// StateOfNew is the state of a node that has heard nothing yet.
func StateOfNew() State { return State{Leader: kafka.NoBroker, Voted: NoVoter()} }

// longPoll is how long a leader may wait for something to tell a follower.
const longPoll = 500 * time.Millisecond

// Node is one node of the quorum: a voter, or an observer, which follows and has no vote.
type Node struct {
	Config
	state State
	// unsaved: the state was found in the log, and has to be saved first of all. The log may be cut.
	unsaved bool
	role    role
	// highWatermark is how far the node knows the log to be committed.
	highWatermark kafka.Offset
	// leaderless is how many epochs it has seen since there was a leader.
	leaderless int
	// peers are the voters but for this node, and links how its requests do, to whomever they go.
	peers   []Voter
	links   []link
	now     kafka.Instant
	effects []Effect

	recovery lossRecovery
}

// link is how the requests to another node do: there is one under way at most.
type link struct {
	to   kafka.BrokerID
	busy bool
	// rests is until when nothing is sent, after a failure.
	rests kafka.Instant
}

// role is what a node does in its epoch. There is a file for each.
type role interface {
	name() Role
	// vote answers a Vote or, with q.Pre, whether there would be one.
	vote(n *Node, q *Vote) bool
	// answered takes in an answer to one of the role's own requests, of the present epoch.
	answered(n *Node, e *Answered)
	// due does what the time has come for, and wake is when that is next.
	due(n *Node)
	wake(n *Node) kafka.Instant
}

// New makes a node that has just started. The first Step has its first effects.
func New(now kafka.Instant, c Config) *Node {
	n := &Node{Config: c, state: c.State, now: now, highWatermark: kafka.NoOffset}
	n.meetPeers()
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

// Role is what the node does.
func (n *Node) Role() Role { return n.role.name() }

// State is what the node has saved, or has to save by the effects of the last Step.
func (n *Node) State() State { return n.state }

// HighWatermark is how far the node knows the log to be committed; NoOffset if it does not.
func (n *Node) HighWatermark() kafka.Offset { return n.highWatermark }

// Wake is when the node has something to do if nothing happens before: call Step with no event.
func (n *Node) Wake() kafka.Instant {
	next := n.role.wake(n)
	for i := range n.links {
		if l := &n.links[i]; !l.busy && l.rests > n.now {
			next = min(next, l.rests)
		}
	}
	return next
}

// Step takes in what has happened, and returns what is to be done. The slice is the caller's.
func (n *Node) Step(now kafka.Instant, event Event) []Effect {
	assert.That(now >= n.now, "time never moves backwards")
	n.now, n.effects = now, nil
	if n.unsaved {
		n.unsaved = false
		n.do(&Save{n.state})
	}
	switch e := event.(type) {
	case *Asked:
		n.asked(e)
	case *Answered:
		n.answered(e)
	case *Failed:
		l := n.link(e.To)
		l.busy, l.rests = false, now.Plus(n.Timing.Retry)
		if f, follows := n.role.(*follower); follows && e.Refused && e.To == n.state.Leader {
			f.leaderGone(n)
		}
	case *VotersAppended:
		n.forgetVoters(e.At)
		n.Sets = append(n.Sets, VoterSet{e.At, e.Voters})
		n.meetPeers()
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
			l.grown(n)
		}
	case Flushed:
		n.flushed()
	case Resign:
		if l, leads := n.role.(*leader); leads {
			l.resign(n)
		}
	}
	n.recoverFromLoss()
	n.role.due(n)
	n.pollEpochs()
	return n.effects
}

func (n *Node) do(e Effect) { n.effects = append(n.effects, e) }

// save has the state saved, if it is another one.
func (n *Node) save(s State) {
	if s != n.state {
		n.state = s
		n.do(&Save{s})
	}
}

// flushed: the leader counts itself with what it has on disk, and a follower asks for more.
func (n *Node) flushed() {
	switch r := n.role.(type) {
	case *leader:
		r.advance(n)
	case *follower:
		r.changing = n.Log.Durable().End < n.Log.End()
	}
}

// link returns how requests to a node do.
func (n *Node) link(id kafka.BrokerID) *link {
	for i := range n.links {
		if n.links[i].to == id {
			return &n.links[i]
		}
	}
	n.links = append(n.links, link{to: id})
	return &n.links[len(n.links)-1]
}

// send sends a request, unless one is under way to the same voter or it has just failed; it reports
// whether it did.
func (n *Node) send(to kafka.BrokerID, q Request) bool {
	l := n.link(to)
	if l.busy || l.rests > n.now {
		return false
	}
	l.busy = true
	n.do(&Send{to, q})
	return true
}

// between draws an instant that is t to 2t from now.
func (n *Node) between(t time.Duration) kafka.Instant {
	if t <= 0 {
		return n.now
	}
	return n.now.Plus(t + time.Duration(n.Random.Uint64()%uint64(t)))
}

// electionMax bounds how long an election gets after many others, unless Timing says longer.
const electionMax = 2 * time.Second

// patience is how long an election gets. Each one that follows another without a leader gets
// longer: disks and links may be slower than Timing has it, and somebody would stand again before
// anybody could have won.
func (n *Node) patience() time.Duration {
	wait := n.Timing.Election
	for i := 1; i < n.leaderless; i++ {
		wait = max(wait, min(2*wait, electionMax))
	}
	return wait
}

// commit takes in a high watermark.
func (n *Node) commit(to kafka.Offset) {
	if to > n.highWatermark {
		n.highWatermark = to
		n.do(&Commit{to})
	}
}
