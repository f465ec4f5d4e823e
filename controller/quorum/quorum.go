package quorum

import (
	"errors"
	"fmt"
	"time"

	"odradek/controller/lineage"
	"odradek/controller/raft"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/nodefile"
	"odradek/core/peer"
	"odradek/core/task"
)

// Machine is the replicated state machine. The quorum's task calls its methods. Those that take a
// task may block, which also blocks the quorum.
type Machine interface {
	// Leads is called when this node becomes the leader. The Machine appends the epoch's first record.
	Leads(t *task.Task, epoch kafka.LeaderEpoch) error
	// Ceded is called when this node stops leading the epoch. The records that the Machine appended in
	// that epoch may later be truncated.
	Ceded(epoch kafka.LeaderEpoch)
	// Committed is called when the high watermark advances.
	Committed(to kafka.Offset)
	// Snapshot returns the end of the latest snapshot, or the zero value if there is none.
	Snapshot() raft.Position
	// ReadSnapshot returns the contents of an existing snapshot.
	ReadSnapshot(t *task.Task, at raft.Position) ([]byte, error)
	// Install durably installs the leader's snapshot and returns its voter set, or nil if it has none.
	Install(t *task.Task, at raft.Position, contents []byte) ([]record.VoterNode, error)
	// AppendVoters is called on the leader to append a VotersRecord. The Machine must then call
	// VotersAppended.
	AppendVoters(nodes []record.VoterNode)

	// Lineage returns the data that distinguishes the log's committed prefix from other histories.
	Lineage() lineage.Lineage
	// HasRegistered reports whether a node may have held a part of the log.
	HasRegistered(t *task.Task, id kafka.BrokerID) bool
	// LeaderCommitted receives the high watermark in a Fetch response of the leader.
	LeaderCommitted(to kafka.Offset)
	// Conflict counts a peer that has another history. If fatal is not nil, it stops the node.
	Conflict(fatal error)
}

// Config configures a Quorum.
type Config struct {
	World   *env.World
	Log     *log.Log
	Journal *journal.Journal
	Machine Machine
	// NewPeer creates a client for another node's controller listener.
	NewPeer func(address env.Address, clientID string) *peer.Peer
	// ClusterID is this node's cluster ID. Requests with another one are rejected.
	ClusterID string
	Self      raft.Voter
	Cluster   *config.Cluster
	// First is the initial voter set. Sets holds the later voter sets from the log, in offset order.
	First []record.VoterNode
	Sets  []VoterSet
	// Founds is set if no voter set is configured or stored, so that this node bootstraps a cluster.
	Founds bool
	// WithoutLost is set if an operator has declared other voters lost (--lost-voters). This node is
	// then allowed to run as the only voter.
	WithoutLost bool
	// EpochMin is the ForkEpoch of this node's latest fork, or 0.
	EpochMin kafka.LeaderEpoch
	// Loss describes the log and vote that the node has lost and not yet recovered.
	Loss raft.Loss
	// FetchTimeout, if set, replaces Cluster.FetchMs as the time after which a silent leader or
	// majority causes an election. It is called before each step.
	FetchTimeout func() time.Duration
}

// Quorum is this node's member of the metadata quorum. It belongs to one shard.
type Quorum struct {
	Config
	node      *raft.Node
	stateFile *nodefile.File
	// events queues the input of the Raft node. priorityEvents report new voter sets and are delivered
	// first, because the node must not act on a log whose voter set it does not know.
	events         task.Queue[raft.Event]
	priorityEvents []raft.Event
	// flushed is set while a Flushed event is queued.
	flushed bool
	// stepped is the time of the node's last step.
	stepped kafka.Instant
	// flushing is the request that keepAlive repeats. The next Fetch to the leader resets it.
	flushing *raft.Fetch
	// contacts holds the clients for other nodes.
	contacts []contact
	// directories holds the directory ID from each voter's last Fetch.
	directories map[kafka.BrokerID]kafka.TopicID
	leaderHint  leaderHint
	// fetched is when a leader last served a Fetch of this node, or when the node started.
	fetched kafka.Instant
	// outsiders and misaddressed hold the state that Outsider and Misaddressed report.
	outsiders    map[kafka.BrokerID]bool
	misaddressed int
	// probes and conflict track the peers' histories; see conflict.go.
	probes   map[kafka.BrokerID]probeResult
	conflict conflictPeriod
	// changing holds the voters that are being added or updated.
	changing []record.VoterNode
	// pending holds, by tag, the requests that await the Raft node's response.
	pending map[int]*pendingRequest
	tags    int
	// visible is the election state after the last completed step; see AnnouncedState.
	visible raft.State
	// stateChanged is notified when the epoch, leader or vote changes.
	stateChanged task.Signal
	stopped      bool
	// idle is set while Run waits for an event.
	idle bool
	// outOfSpace is set while a write is retried on a full disk.
	outOfSpace bool
}

// pendingRequest is a request that awaits the Raft node's response.
type pendingRequest struct{ response task.Future[*raft.Response] }

// Open loads the quorum state from disk. The caller must then call Run.
func Open(t *task.Task, c Config) (*Quorum, error) {
	q := &Quorum{Config: c, pending: map[int]*pendingRequest{},
		probes:  map[kafka.BrokerID]probeResult{},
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
		Log: raftLog{q}, Random: c.World.Random.Fork("quorum"), State: state, Loss: c.Loss,
		Variant: c.World.Variant})
	q.visible = state
	return q, nil
}

// Run drives the Raft node until Stop is called. It returns only disk errors, which are fatal.
func (q *Quorum) Run(t *task.Task) error {
	q.Log.OnFlushed(func() {
		if !q.flushed {
			q.flushed = true
			q.events.Put(raft.Flushed{})
		}
	})
	var event raft.Event
	for !q.stopped {
		q.discountStall(t.Now())
		if q.FetchTimeout != nil {
			q.node.Timing.Fetch = q.FetchTimeout()
		}
		before := q.node.State()
		for _, effect := range q.node.Step(t.Now(), event) {
			err := q.execute(t, effect)
			for isFull(err) {
				q.flushing, q.outOfSpace = nil, true
				t.Sleep(diskFullBackoff)
				err = q.execute(t, effect)
			}
			q.outOfSpace = false
			if err != nil {
				return fmt.Errorf("metadata quorum: %w", err)
			}
		}
		q.visible, q.Loss = q.node.State(), q.node.Loss
		if q.visible != before {
			q.logElection(before)
			q.stateChanged.Broadcast()
		}
		if len(q.priorityEvents) > 0 {
			event, q.priorityEvents = q.priorityEvents[0], q.priorityEvents[1:]
			continue
		}
		var err error
		wake := max(q.node.Wake(), t.Now()+1) // always yield to other tasks
		wake = min(wake, t.Now().Plus(q.tick()))
		q.idle = true
		if event, err = q.events.Take(t, wake, "the quorum"); err != nil {
			event = nil // timer expired
		}
		q.idle = false
		if _, is := event.(raft.Flushed); is {
			q.flushed = false
		}
	}
	return nil
}

// diskFullBackoff is the delay before a write is retried on a full disk. The node sends nothing
// meanwhile, so that the other voters continue without it.
const diskFullBackoff = 100 * time.Millisecond

// isFull reports whether a write failed only because the disk is full.
func isFull(err error) bool { return errors.Is(err, env.ErrNoSpace) && !errors.Is(err, env.ErrIO) }

// Stop leaves the quorum. A leader first resigns, so that a successor is elected at once, and waits
// up to one fetch timeout for the next epoch.
func (q *Quorum) Stop(t *task.Task) {
	if q.Leads() && len(q.Voters()) > 1 {
		q.events.Put(raft.Resign{})
		until := t.Now().Plus(kafka.Milliseconds(q.Cluster.FetchMs))
		for epoch := q.Epoch(); t.Now() < until && q.Epoch() == epoch; {
			if q.stateChanged.Wait(t, until, "another controller") != nil {
				break
			}
		}
	}
	q.stopped = true
	q.events.Put(nil)
}

// Leader returns the leader of the current epoch, or NoBroker.
func (q *Quorum) Leader() kafka.BrokerID { return q.node.State().Leader }

// Epoch returns the highest epoch that the node has seen.
func (q *Quorum) Epoch() kafka.LeaderEpoch { return q.node.State().Epoch }

// AnnouncedState returns the election state that other nodes may have seen. That state is always on
// disk already.
func (q *Quorum) AnnouncedState() raft.State { return q.visible }

// Idle reports whether the node has finished its work and is waiting for an event.
func (q *Quorum) Idle() bool { return q.idle && len(q.priorityEvents) == 0 }

// HighWatermark returns the high watermark, or NoOffset if it is unknown.
func (q *Quorum) HighWatermark() kafka.Offset { return q.node.HighWatermark() }

// Role returns the node's current Raft role.
func (q *Quorum) Role() raft.Role { return q.node.Role() }

// ElectionDeadline returns when the node's election timer expires, or Never if none is running.
func (q *Quorum) ElectionDeadline() kafka.Instant { return q.node.ElectionDeadline() }

// Leads reports whether this node is the leader.
func (q *Quorum) Leads() bool { return q.node.Role() == raft.Leader }

// Followers returns the replication progress of the other nodes, or nil unless this is the leader.
func (q *Quorum) Followers() []raft.Progress { return q.node.Followers() }

// AwaitMove waits until the epoch, leader or vote changes, or until the deadline.
func (q *Quorum) AwaitMove(t *task.Task, deadline kafka.Instant) {
	_ = q.stateChanged.Wait(t, deadline, "a quorum leader") // the caller checks again in either case
}

// Appended notifies the quorum that the Machine has appended records as the leader of epoch.
func (q *Quorum) Appended(epoch kafka.LeaderEpoch) { q.events.Put(raft.Appended{Epoch: epoch}) }

// handle passes another node's request to the Raft node and waits for the response.
func (q *Quorum) handle(t *task.Task, request raft.Request) *raft.Response {
	tag := q.addPending()
	q.events.Put(&raft.RequestReceived{Request: request, Tag: tag})
	return q.awaitResponse(t, tag)
}

// addPending registers a pending request and returns its tag.
func (q *Quorum) addPending() int {
	q.tags++
	q.pending[q.tags] = &pendingRequest{}
	return q.tags
}

func (q *Quorum) awaitResponse(t *task.Task, tag int) *raft.Response {
	// No deadline is needed. Every request that arrives before Stop gets a response, and later ones
	// wait until the process exits.
	response, _ := q.pending[tag].response.Await(t, kafka.Never, "the quorum's response")
	return response
}
