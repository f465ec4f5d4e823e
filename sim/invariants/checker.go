package invariants

import (
	"fmt"
	"slices"
	"time"

	"odradek/broker"
	"odradek/controller/quorum"
	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/replica"
	"odradek/sim"
	"odradek/sim/server"
)

// Clients notice a violated guarantee late, if at all: an ISR member that lacks a record is
// harmless until it is elected. So the Checker inspects all nodes periodically. Rules R-* cover the
// controller quorum, and I-* partition replicas.

const (
	// checkInterval is the time between two periodic checks.
	checkInterval = 10 * time.Millisecond
	// New metadata causes a check at the next multiple of promptInterval.
	promptInterval = time.Millisecond
	// idleInterval is the time between two checks of I-Idle for an unchanged replica.
	idleInterval = 80 * time.Millisecond
	// timerLateMax bounds how late a timer may be handled.
	timerLateMax = 5 * time.Millisecond
	// A turn is one iteration of a shard's event loop, identified by its time. unknownTurn stands in
	// for a shard's last turn while a turn may be in progress.
	unknownTurn = kafka.Never
)

// Config describes the cluster to check.
type Config struct {
	World *sim.World
	// Nodes lists all brokers and controllers.
	Nodes []*server.Node
	// Unscripted means that arbitrary clients, settings and crashes act on the cluster, for any length
	// of time. The Checker then works out where data loss is legal (unscripted.go), and bounds its own
	// cost (limits.go). Each node must have one shard and one disk, which no fault corrupts.
	Unscripted bool

	// ExemptTopic names a topic that loses committed records on purpose, if there is one.
	ExemptTopic string
	// CoordinatorReplicas is the fewest replicas with which a coordinator topic may be created.
	CoordinatorReplicas int
	// MinISR is the min.insync.replicas of a scripted cluster, if that is more than 2.
	MinISR int
	// LostLogDir, if set, reports whether a node has ever started without one of its disks.
	LostLogDir func(kafka.BrokerID) bool
	// Unmounted, if set, reports whether a node lacks its metadata disk now. It then counts as down.
	Unmounted func(kafka.BrokerID) bool
	// Report receives each violation. The default fails the world.
	Report func(*sim.Failure)
}

// Checker checks a cluster's invariants against its earlier observations. HandleEvent,
// CheckAcknowledged, CheckEpochs and QuorumStateLost do nothing on a nil Checker.
type Checker struct {
	config Config
	// backgroundFlush is set if any node has flush.policy=background.
	backgroundFlush bool
	// epochsLost lists the nodes for which BrokerEpochLost has been called.
	epochsLost []kafka.BrokerID
	// wiped is set once DiskWiped has been called.
	wiped bool
	// polls counts the Checker's own simulator events. checkedAfter is the number of all other events
	// at the last check.
	polls, checkedAfter uint64
	// prompted is set while a check of new metadata is scheduled.
	prompted bool
	// nextTruncationCheck is the earliest time at which a truncation causes another check.
	nextTruncationCheck kafka.Instant
	// processes holds each node's process at the last check, if the cluster is unscripted.
	processes map[kafka.BrokerID]process
	// led records the quorum leader of each epoch. announced records the election state that each node
	// has shown to other nodes.
	led       map[kafka.LeaderEpoch]kafka.BrokerID
	announced map[kafka.BrokerID]raft.State
	// forgetful marks the nodes that may have lost that state since they last showed it.
	forgetful map[kafka.BrokerID]bool
	// logs holds the state of each node's metadata log, and metadata describes the committed metadata
	// records. directories lists all directory IDs seen so far.
	logs        map[kafka.BrokerID]*observedLog
	metadata    committed
	directories []kafka.TopicID
	// inherited is each quorum leader's high watermark at its election.
	inherited map[kafka.LeaderEpoch]kafka.Offset
	// images summarizes the metadata by offset, and newest is the latest image.
	images    map[kafka.Offset]imageSummary
	newest    *image.Image
	committed map[kafka.TopicPartition]*committed
	// applied is newer than newest until the next check, and for longer if its node crashes first.
	applied *image.Image
	// replicas holds all replicas of the current check. listed holds the same replicas by shard, in
	// the order in which shards are checked.
	replicas []observedReplica
	listed   []shardReplicas
	// indexed is the number of entries of listed that replicas covers, or -1 if one has changed.
	indexed int
	// rolledBack is the node that was started from an old copy of its disk, or nil.
	rolledBack *server.Node
	// uncleanElections holds the leader epochs that an operator has asked to end with an unclean
	// election.
	uncleanElections map[kafka.TopicPartition]kafka.LeaderEpoch
	stopped          bool
}

// shardReplicas caches a shard's replicas until its metadata image changes or it moves a replica
// between log directories.
type shardReplicas struct {
	shard    *broker.Shard
	metadata *image.Image
	moves    int
	replicas []observedReplica
	// turn is the shard's last turn as of the previous check. newest is the metadata image against
	// which the shard's leader replicas were last checked.
	turn   kafka.Instant
	newest *image.Image
}

// observedReplica is a node's replica of a partition, together with the partition's committed
// state.
type observedReplica struct {
	*replica.Replica
	id    kafka.TopicPartition
	node  *server.Node
	known *committed
	past  *replicaSnapshot
}

// replicaSnapshot is a replica's state at the last check.
type replicaSnapshot struct {
	highWatermark kafka.Offset
	resets        int
	// epoch is the last leader epoch in which the replica was seen as a follower.
	epoch kafka.LeaderEpoch
	// caughtUp is set once a check has found that the replica has all committed records.
	caughtUp bool
	// isr is nil unless the replica was the leader.
	isr []kafka.BrokerID
	// facts holds the inputs of the last check. settled is set when two consecutive checks had the
	// same inputs, so a third would find nothing new.
	facts   replicaFacts
	settled bool
	// position is that of the last checkIdle, which is repeated at nextIdleCheck.
	position      position
	nextIdleCheck kafka.Instant
}

type position struct {
	epoch                     kafka.LeaderEpoch
	start, highWatermark, end kafka.Offset
}

// replicaFacts holds the inputs of all per-replica rules except I-AppliedHW.
type replicaFacts struct {
	turn       kafka.Instant
	newest     *image.Image
	start, end kafka.Offset
}

// Start checks a cluster for the rest of the run. Call it before the world runs. It returns nil for
// a single node.
func Start(config Config) *Checker {
	if config.Report == nil {
		config.Report = config.World.FailWith
	}
	if len(config.Nodes) < 2 {
		return nil
	}
	v := &Checker{config: config,
		led: map[kafka.LeaderEpoch]kafka.BrokerID{}, announced: map[kafka.BrokerID]raft.State{},
		logs: map[kafka.BrokerID]*observedLog{}, inherited: map[kafka.LeaderEpoch]kafka.Offset{},
		images: map[kafka.Offset]imageSummary{}, newest: image.Empty(), applied: image.Empty(),
		committed: map[kafka.TopicPartition]*committed{}, processes: map[kafka.BrokerID]process{},
		forgetful: map[kafka.BrokerID]bool{}}
	v.backgroundFlush = slices.ContainsFunc(config.Nodes, flushesInBackground)
	v.schedulePoll()
	return v
}

// AddNode checks another node from now on.
func (c *Checker) AddNode(n *server.Node) {
	c.config.Nodes = append(c.config.Nodes, n)
	c.backgroundFlush = c.backgroundFlush || flushesInBackground(n)
}

// HandleEvent checks the nodes at the moments when a violation is visible only briefly. Call it for
// every trace event of a broker.
func (c *Checker) HandleEvent(n *server.Node, kind string) {
	if c == nil {
		return
	}
	switch kind {
	case "serves":
		c.watchMetadata(n)
	case broker.SnapshotInstalled:
		c.snapshotInstalled(n)
	case broker.TruncationEvent, broker.VotersChange, broker.ISRChanges:
		// Check now, because the evidence would be gone by the next poll: a follower soon refetches
		// records that it wrongly truncated, and followers soon replicate records that were committed too
		// early.
		if kind != broker.TruncationEvent || c.admitsTruncationCheck() {
			c.Check()
		}
	}
}

// LatestImage returns the newest metadata image that any node has had.
func (c *Checker) LatestImage() *image.Image { return c.newest }

// DiskRestored records that a node restarts from an old copy of its disk.
func (c *Checker) DiskRestored(n *server.Node) {
	c.announced[n.ID] = raft.State{}
	c.logs[n.ID] = &observedLog{}
	c.rolledBack = n
}

// DiskLost records that a node has lost its disk, including its election state. It does nothing on
// a nil Checker.
func (c *Checker) DiskLost(n *server.Node) {
	if c == nil {
		return
	}
	delete(c.announced, n.ID)
	delete(c.logs, n.ID)
}

// QuorumStateLost records that a node has lost its election state. That is accepted only of a node
// that is not a controller. A controller must recover the state, so it is still checked against
// what it announced earlier.
func (c *Checker) QuorumStateLost(n *server.Node) {
	if c != nil && !n.IsController() {
		c.forgetful[n.ID] = true
	}
}

func (c *Checker) schedulePoll() {
	c.config.World.RunAt(c.config.World.Now().Plus(c.pollInterval()), func() {
		c.poll()
		if !c.stopped {
			c.schedulePoll()
		}
	})
}

// watchMetadata schedules a check whenever a node's current process has new metadata.
func (c *Checker) watchMetadata(n *server.Node) {
	shard := n.Shard(0)
	if shard == nil {
		return // the process is exiting
	}
	var seen *image.Image
	n.AfterTurn(0, func() {
		if seen != shard.Metadata() {
			seen = shard.Metadata()
			if seen.Provenance().LastOffset > c.applied.Provenance().LastOffset {
				c.applied = seen
			}
			c.prompt()
		}
	})
}

func (c *Checker) prompt() {
	if c.prompted {
		return
	}
	c.prompted = true
	at := time.Duration(c.config.World.Now()).Truncate(promptInterval) + promptInterval
	c.config.World.RunAt(kafka.Instant(at), func() {
		c.prompted = false
		c.poll()
	})
}

// poll checks the nodes between turns. They change only through simulator events, so it skips most
// rules if there has been no event since the last check.
func (c *Checker) poll() {
	if c.stopped {
		return
	}
	c.polls++
	if others := c.config.World.Trace().Events() - c.polls; others != c.checkedAfter {
		c.checkAll((*broker.Shard).LastTurn)
		c.checkedAfter = others
	}
	c.checkMajorities()
}

// Check inspects all nodes. It may be called during a shard's turn.
func (c *Checker) Check() {
	c.checkAll(func(*broker.Shard) kafka.Instant { return unknownTurn })
}

// checkAll updates the expected state and checks each node against it. lastTurn returns the time of
// a shard's last turn, which is used to skip shards that have not run since the last check.
func (c *Checker) checkAll(lastTurn func(*broker.Shard) kafka.Instant) {
	if c.config.Unscripted {
		c.noteExits()
	}
	shards := 0
	for _, n := range c.config.Nodes {
		if q := c.quorumOf(n); q != nil {
			if refetchesLog(n, q) {
				c.QuorumStateLost(n) // a crash may have kept it from copying the file to its new log
			}
			if !q.Loss.Vote || !isCorrupt(n) { // skip a node that is still recovering its lost vote
				c.checkQuorum(n, q.AnnouncedState())
			}
			c.checkQuorumLeader(n, q)
			c.checkMetadataLog(n, q)
		}
		for _, shard := range c.shardsOf(n) {
			c.listReplicas(n, shard, shards)
			c.checkLeaders(&c.listed[shards], lastTurn(shard))
			shards++
		}
	}
	if c.indexed != shards {
		c.indexReplicas(shards)
	}
	for i := range shards {
		c.checkReplicas(&c.listed[i])
	}
}

// indexReplicas collects the replicas of the first entries of c.listed, in all and by partition.
func (c *Checker) indexReplicas(shards int) {
	for _, one := range c.replicas {
		one.known.replicas = nil
	}
	clear(c.replicas)
	c.replicas = c.replicas[:0]
	for _, l := range c.listed[:shards] {
		c.replicas = append(c.replicas, l.replicas...)
	}
	for _, one := range c.replicas {
		one.known.replicas = append(one.known.replicas, one)
	}
	c.indexed = shards
}

// checkLeaders checks a shard's leader replicas unless they are unchanged.
func (c *Checker) checkLeaders(l *shardReplicas, turn kafka.Instant) {
	if turn != unknownTurn && turn == l.turn && l.newest == c.newest {
		return
	}
	l.turn, l.newest = turn, c.newest
	for _, one := range l.replicas {
		if one.known.exempt {
			continue
		}
		if one.Leads() {
			c.checkLeader(one)
		} else if one.past.isr != nil {
			// The replica may have deleted records since the last check, while it was still the leader.
			one.known.start = max(one.known.start, one.Log.LogStartOffset())
			one.known.offloaded = max(one.known.offloaded, one.Log.LocalStartOffset())
		}
	}
}

// checkReplicas checks the replicas of a shard that may have changed.
func (c *Checker) checkReplicas(l *shardReplicas) {
	for _, one := range l.replicas {
		if one.known.exempt {
			continue
		}
		facts := replicaFacts{l.turn, c.newest, one.known.start, one.known.end}
		same := l.turn != unknownTurn && facts == one.past.facts
		if same && one.past.settled {
			continue
		}
		if c.checkReplica(one); one.Leads() {
			c.checkJoining(one)
		}
		c.checkProgress(one)
		if l.turn != unknownTurn {
			c.checkIdle(one, l.shard)
		}
		c.checkRemoved(one, l.metadata)
		one.past.facts, one.past.settled = facts, same && !(one.Leads() && one.Proposed() != nil)
	}
}

// checkIdle checks that a shard has missed no change of a partition that it treats as idle. A miss
// lasts until the next change, so an unchanged replica needs the check less often.
func (c *Checker) checkIdle(r observedReplica, shard *broker.Shard) {
	at := position{r.Epoch(), r.Log.LogStartOffset(), r.HighWatermark(), r.Log.LogEndOffset()}
	now := c.config.World.Now()
	if at == r.past.position && now < r.past.nextIdleCheck {
		return
	}
	r.past.position = at
	r.past.nextIdleCheck = now.Plus(idleInterval)
	if err := shard.CheckIdle(r.id); err != nil {
		c.violation("I-Idle", "Fetch sessions and sweeps skip only unchanged partitions.", r.node,
			"%s-%d (%v, epoch %d, high watermark %d, log end offset %d): %v", r.Topic, r.id.Partition,
			r.Role(), r.Epoch(), r.HighWatermark(), r.Log.LogEndOffset(), err)
	}
}

// listReplicas updates the cached replicas of the shard at the given index in c.listed. It also
// checks the shard's metadata image if that has changed, since one shard may be ahead of the
// others.
func (c *Checker) listReplicas(n *server.Node, shard *broker.Shard, index int) {
	if index == len(c.listed) {
		c.listed = append(c.listed, shardReplicas{})
	}
	l := &c.listed[index]
	if l.shard == shard && l.metadata == shard.Metadata() && l.moves == shard.Moves() {
		return
	}
	if l.metadata != shard.Metadata() {
		c.checkImage(n, shard.Metadata())
	}
	if c.config.Unscripted {
		c.noteServing(n, shard)
	}
	c.indexed = -1
	var before []observedReplica
	if l.shard == shard {
		before = l.replicas
	}
	*l = shardReplicas{shard: shard, metadata: shard.Metadata(), moves: shard.Moves(),
		replicas: make([]observedReplica, 0, len(before))}
	for id, r := range shard.Replicas() {
		at := slices.IndexFunc(before, func(one observedReplica) bool { return one.Replica == r })
		if at >= 0 {
			l.replicas, before = append(l.replicas, before[at]), before[at+1:]
		} else if r.Topic != c.config.ExemptTopic && !c.isDropped(id) {
			l.replicas = append(l.replicas, observedReplica{r, id, n, c.committedOf(id), &replicaSnapshot{}})
		}
	}
}

// violation fails the run for a rule that a node has broken.
func (c *Checker) violation(rule, expected string, n *server.Node, format string, args ...any) {
	c.fail(rule, expected, n.Name(), format, args...)
}

// fail fails the run for a rule that the named node or client has found broken.
func (c *Checker) fail(rule, expected, who, format string, args ...any) {
	actual := fmt.Sprintf(format, args...)
	c.config.Report(&sim.Failure{Who: who, Reason: rule + ": " + actual, Rule: rule,
		Expected: expected, Came: actual})
}

// quorumOf returns a node's quorum member, or nil if it cannot be inspected.
func (c *Checker) quorumOf(n *server.Node) *quorum.Quorum {
	if c.isAbsent(n) {
		return nil
	}
	return n.Quorum()
}

// shardsOf returns a node's shards, or nil if they cannot be inspected.
func (c *Checker) shardsOf(n *server.Node) []*broker.Shard {
	if c.isAbsent(n) {
		return nil
	}
	return n.Shards()
}

// isAbsent reports whether a node has not been added yet, or lacks its disk.
func (c *Checker) isAbsent(n *server.Node) bool {
	return n == nil || (c.config.Unmounted != nil && c.config.Unmounted(n.ID))
}

// node returns the node with the given ID, or nil.
func (c *Checker) node(id kafka.BrokerID) *server.Node {
	for _, n := range c.config.Nodes {
		if n.ID == id {
			return n
		}
	}
	return nil
}
