package quorum

import (
	"errors"
	"fmt"
	"time"

	"odradek/broker/internal/nodefile"
	"odradek/broker/peer"
	"odradek/controller/raft"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// Machine is what the log is for. Its methods are called by the quorum's task, and may wait where
// they have one: nothing else happens to the quorum meanwhile.
type Machine interface {
	// Leads: this node leads an epoch. The Machine appends the record that begins it.
	Leads(t *task.Task, epoch kafka.LeaderEpoch) error
	// Ceded: it does not lead that epoch any more. What it has appended may be cut off.
	Ceded(epoch kafka.LeaderEpoch)
	// Committed: what is below an offset is committed.
	Committed(to kafka.Offset)
	// Snapshot is where the newest snapshot ends; the zero value if there is none.
	Snapshot() raft.Position
	// ReadSnapshot returns a snapshot that there is.
	ReadSnapshot(t *task.Task, at raft.Position) ([]byte, error)
	// Install makes a leader's snapshot the Machine's own, durably, and returns who votes by it; nil
	// if it does not say.
	Install(t *task.Task, at raft.Position, contents []byte) ([]record.VoterNode, error)
	// AppendVoters: this node leads, and a record of who votes is to be appended. VotersAppended has
	// to be called then.
	AppendVoters(nodes []record.VoterNode)
}

// Config makes a Quorum.
type Config struct {
	World   *env.World
	Log     *log.Log
	Journal *journal.Journal
	Machine Machine
	// NewPeer makes a client of another node's listener for controllers.
	NewPeer func(address env.Address, clientID string) *peer.Peer
	// ClusterID is that of the cluster; nodes of another one are refused.
	ClusterID string
	Self      raft.Voter
	Cluster   *config.Cluster
	// First are who votes until a record of the log says otherwise, and Sets the records that do, in
	// order.
	First []record.VoterNode
	Sets  []VoterSet
	// Founds: nothing says who votes, so this node begins a cluster of its own.
	Founds bool
	// WithoutLost: a person has given up other voters, so this node may be the only one left.
	WithoutLost bool
	// EpochMin is the ForkEpoch of this node's latest fork, or 0.
	EpochMin kafka.LeaderEpoch
	// Loss is what the node has lost of its log and its vote, and has yet to recover.
	Loss raft.Loss
	// FetchTimeout, if set, replaces Cluster.FetchMs as the time after which a silent leader or
	// majority causes an election. It is called before each step.
	FetchTimeout func() time.Duration
}

// Quorum is this node's part in the quorum. It belongs to one shard.
type Quorum struct {
	Config
	node      *raft.Node
	stateFile *nodefile.File
	// events have happened and were not told to the node. Those ahead are told first: the node must
	// not act on a log of which it does not know who votes by it.
	events task.Queue[raft.Event]
	ahead  []raft.Event
	// flushed is set while a Flushed is among them.
	flushed bool
	// stepped is the time of the node's last step.
	stepped kafka.Instant
	// flushing is the request that keepAlive repeats. The node's next Fetch resets it to nil.
	flushing *raft.Fetch
	// contacts are the nodes that were asked for something.
	contacts []contact
	// directories are those that voters have named when they fetched last.
	directories map[kafka.BrokerID]kafka.TopicID
	// hearsay is where a leader listens, by its own word or another node's.
	hearsay hearsay
	// fetched is when a leader last served a Fetch of this node, or when the node started.
	fetched kafka.Instant
	// outsiders and misaddressed are as in Outsider and Misaddressed.
	outsiders    map[kafka.BrokerID]bool
	misaddressed int
	// probes and conflict are what is known of the peers' histories; see conflict.go.
	probes   map[kafka.BrokerID]probed
	conflict conflictPeriod
	// changing are nodes that are to become voters, or voters that listen elsewhere.
	changing []record.VoterNode
	// questions are the requests of other nodes that were not answered, by tag.
	questions map[int]*question
	tags      int
	// told is as in Told.
	told raft.State
	// moved is notified when another node leads, or nobody does.
	moved   task.Signal
	stopped bool
	// idle is set while there is nothing to do.
	idle bool
	// outOfSpace is set while a write is retried on a full disk.
	outOfSpace bool
}

// question is a request of another node.
type question struct{ answer task.Future[*raft.Answer] }

// Open makes the node's part of what is on its disk. Run begins it.
func Open(t *task.Task, c Config) (*Quorum, error) {
	q := &Quorum{Config: c, questions: map[int]*question{}, probes: map[kafka.BrokerID]probed{},
		fetched: t.Now(), stepped: t.Now(), outsiders: map[kafka.BrokerID]bool{},
		directories: map[kafka.BrokerID]kafka.TopicID{c.Self.ID: c.Self.Directory}}
	state, err := q.loadState(t)
	if err == nil && state.Epoch < c.EpochMin {
		state = raft.State{Epoch: c.EpochMin, Leader: kafka.NoBroker, Voted: raft.NoVoter()}
		err = q.saveState(t, state)
	}
	if err != nil {
		return nil, err
	}
	var sets []raft.VoterSet
	for _, set := range c.Sets {
		sets = append(sets, raft.VoterSet{From: set.From, Voters: identitiesOf(set.Nodes)})
	}
	q.node = raft.New(c.World.Loop.Now(), raft.Config{Self: c.Self, Voters: identitiesOf(c.First),
		Sets: sets,
		Timing: raft.Timing{Election: kafka.Milliseconds(c.Cluster.ElectionMs),
			Fetch:   kafka.Milliseconds(c.Cluster.FetchMs),
			Backoff: kafka.Milliseconds(c.Cluster.BackoffMs),
			Retry:   kafka.Milliseconds(c.Cluster.RetryMs)},
		Log: history{q}, Random: c.World.Random.Fork("quorum"), State: state, Loss: c.Loss})
	q.told = state
	return q, nil
}

// Run takes part in the quorum until Stop. An error is that of the disk, which ends the node.
func (q *Quorum) Run(t *task.Task) error {
	q.Log.OnFlushed(func() {
		if !q.flushed {
			q.flushed = true
			q.events.Put(raft.Flushed{})
		}
	})
	var event raft.Event
	for !q.stopped {
		q.excuseStall(t.Now())
		if q.FetchTimeout != nil {
			q.node.Timing.Fetch = q.FetchTimeout()
		}
		before := q.node.State()
		for _, effect := range q.node.Step(t.Now(), event) {
			err := q.carryOut(t, effect)
			for isFull(err) {
				q.flushing, q.outOfSpace = nil, true
				t.Sleep(roomPause)
				err = q.carryOut(t, effect)
			}
			q.outOfSpace = false
			if err != nil {
				return fmt.Errorf("metadata quorum: %w", err)
			}
		}
		q.told, q.Loss = q.node.State(), q.node.Loss
		if q.told != before {
			q.logElection(before)
			q.moved.Broadcast()
		}
		if len(q.ahead) > 0 {
			event, q.ahead = q.ahead[0], q.ahead[1:]
			continue
		}
		var err error
		wake := max(q.node.Wake(), t.Now()+1) // others have their turn in any case
		wake = min(wake, t.Now().Plus(q.tick()))
		q.idle = true
		if event, err = q.events.Take(t, wake, "the quorum"); err != nil {
			event = nil // time has passed
		}
		q.idle = false
		if _, is := event.(raft.Flushed); is {
			q.flushed = false
		}
	}
	return nil
}

// roomPause is how long the quorum waits before it tries again what the disk had no room for. It
// says nothing meanwhile, so that others go on without this node.
const roomPause = 100 * time.Millisecond

// isFull reports whether an error only says that something was not written.
func isFull(err error) bool { return errors.Is(err, env.ErrNoSpace) && !errors.Is(err, env.ErrIO) }

// Stop gives up leading, if this node leads, so that another one can do so at once, and takes no
// more part. It waits until the others know, but not for long.
func (q *Quorum) Stop(t *task.Task) {
	if q.Leads() && len(q.Voters()) > 1 {
		q.events.Put(raft.Resign{})
		until := t.Now().Plus(kafka.Milliseconds(q.Cluster.FetchMs))
		for epoch := q.Epoch(); t.Now() < until && q.Epoch() == epoch; {
			if q.moved.Wait(t, until, "another controller") != nil {
				break
			}
		}
	}
	q.stopped = true
	q.events.Put(nil)
}

// Leader is who leads in the Epoch, or NoBroker.
func (q *Quorum) Leader() kafka.BrokerID { return q.node.State().Leader }

// Epoch is the newest epoch that the node has heard of.
func (q *Quorum) Epoch() kafka.LeaderEpoch { return q.node.State().Epoch }

// Told is the state of which others may have heard: it has to be on disk.
func (q *Quorum) Told() raft.State { return q.told }

// Idle reports whether the node has done all that there was to do, and waits for something to
// happen.
func (q *Quorum) Idle() bool { return q.idle && len(q.ahead) == 0 }

// HighWatermark is how far the node knows the log to be committed; NoOffset if it does not.
func (q *Quorum) HighWatermark() kafka.Offset { return q.node.HighWatermark() }

// Leads reports whether this node leads.
func (q *Quorum) Leads() bool { return q.node.Role() == raft.Leader }

// Followers are the other nodes, as far as the leader knows; nil on any other node.
func (q *Quorum) Followers() []raft.Progress { return q.node.Followers() }

// AwaitMove waits until another node leads than when it was called, or until the deadline.
func (q *Quorum) AwaitMove(t *task.Task, deadline kafka.Instant) {
	_ = q.moved.Wait(t, deadline, "a quorum leader") // either way the caller looks again
}

// Appended: the Machine has appended records, as the leader of an epoch.
func (q *Quorum) Appended(epoch kafka.LeaderEpoch) { q.events.Put(raft.Appended{Epoch: epoch}) }

// ask has the node answer another node's request.
func (q *Quorum) ask(t *task.Task, request raft.Request) *raft.Answer {
	tag := q.nextQuestion()
	q.events.Put(&raft.Asked{Request: request, Tag: tag})
	return q.answerTo(t, tag)
}

// nextQuestion is the tag of a request that the node will answer.
func (q *Quorum) nextQuestion() int {
	q.tags++
	q.questions[q.tags] = &question{}
	return q.tags
}

// answerTo waits for the node's answer.
func (q *Quorum) answerTo(t *task.Task, tag int) *raft.Answer {
	// Without a deadline the wait only ends by an answer, which every request gets that comes before
	// the Stop; those after it end with the process.
	answer, _ := q.questions[tag].answer.Await(t, kafka.Never, "the quorum's response")
	return answer
}
