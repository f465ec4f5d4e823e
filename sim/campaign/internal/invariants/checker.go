package invariants

import (
	"slices"
	"time"

	"odradek/broker"
	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/replica"
	"odradek/sim/campaign/internal/harness"
)

// Clients see a broken promise late, if at all: a replica that is in sync and lacks a record does
// no harm until it is elected. So all nodes of a cluster are looked at together, again and again,
// and what must hold at every moment is held against them. The rules have names: R- is about the
// quorum of the metadata, I- about the replicas of partitions.

// They are looked at when a node has got new metadata, which is found out every glanceEvery, and at
// each lookEvery-th of these moments.
const (
	glanceEvery = time.Millisecond
	lookEvery   = 10
	// timerLateMax is how much later than it was set for a timer may be seen to.
	timerLateMax = 5 * time.Millisecond
	// unknownTurn stands for a shard's last turn where one may be under way.
	unknownTurn = kafka.Never
)

// Checker are what was seen of a cluster so far.
type Checker struct {
	run *harness.Run
	// glances counts them; lookedAfter is how many other events there had been at the last look.
	glances, lookedAfter uint64
	// seen are the metadata that each node had when they were looked at last.
	seen map[kafka.BrokerID]*image.Image
	// led is who has led the quorum in each epoch, told what each node has told others.
	led  map[kafka.LeaderEpoch]kafka.BrokerID
	told map[kafka.BrokerID]raft.State
	// logs are the nodes' metadata logs, metadata what is committed of them, and directories the ids
	// of all log directories that there were.
	logs        map[kafka.BrokerID]*observedLog
	metadata    committed
	directories []kafka.TopicID
	// inherited is how far each leader of the quorum knew the log to be committed when it began.
	inherited map[kafka.LeaderEpoch]kafka.Offset
	// images are what the metadata were at an offset, and newest the latest of them.
	images    map[kafka.Offset]imageSummary
	newest    *image.Image
	committed map[kafka.TopicPartition]*committed
	// replicas are those of the look under way, listed those of each shard, in the order of the look.
	replicas []observedReplica
	listed   []shardReplicas
	// restored is a node that catches up from an undetectable old copy of its disk, or nil. It may
	// be in the ELR meanwhile.
	restored *harness.Node
	// rolledBack is the node that was started from an old copy of its disk, or nil.
	rolledBack *harness.Node
	// nextGlance is glance, as a value that is made once.
	nextGlance func()
}

// shardReplicas are the replicas that a shard has with some metadata, after so many moves.
type shardReplicas struct {
	shard    *broker.Shard
	metadata *image.Image
	moves    int
	replicas []observedReplica
	// turn is the shard's last one at the last look, and newest what its leaders were held against.
	turn   kafka.Instant
	newest *image.Image
}

// observedReplica is a node's replica of a partition, and what is known of the partition.
type observedReplica struct {
	*replica.Replica
	id    kafka.TopicPartition
	on    *harness.Node
	known *committed
	past  *replicaSnapshot
}

// replicaSnapshot is a replica at the last look.
type replicaSnapshot struct {
	highWatermark kafka.Offset
	resets        int
	// epoch is the last one under which it was seen to follow.
	epoch kafka.LeaderEpoch
	// caughtUp is set once it was seen to have all that was committed then.
	caughtUp bool
	// isr is nil unless it led.
	isr []kafka.BrokerID
	// facts are what it was judged by. settled is set when two looks in a row have had the same: the
	// second had the first for its past, so a third would find nothing new.
	facts   replicaFacts
	settled bool
}

// replicaFacts are all that the rules for one replica depend on, but for I-AppliedHW.
type replicaFacts struct {
	turn       kafka.Instant
	newest     *image.Image
	restored   *harness.Node
	start, end kafka.Offset
}

// Start begins to look at the nodes of a cluster, for the rest of the run.
// It returns nil for a single node.
func Start(r *harness.Run) *Checker {
	if r.Shape.Nodes < 2 {
		return nil
	}
	v := &Checker{run: r, seen: map[kafka.BrokerID]*image.Image{},
		led: map[kafka.LeaderEpoch]kafka.BrokerID{}, told: map[kafka.BrokerID]raft.State{},
		logs: map[kafka.BrokerID]*observedLog{}, inherited: map[kafka.LeaderEpoch]kafka.Offset{},
		images: map[kafka.Offset]imageSummary{}, newest: image.Empty(),
		committed: map[kafka.TopicPartition]*committed{}}
	r.Commits, v.nextGlance = v, v.glance
	r.OnEvent(v.handleEvent)
	for _, n := range r.Cluster.All {
		n.KeepsCache = func() bool { return v.keepsCache(n) }
	}
	v.again()
	return v
}

// handleEvent checks the nodes at the moments when a violation is visible only briefly.
func (v *Checker) handleEvent(n *harness.Node, kind, _ string) {
	switch kind {
	case broker.SnapshotInstalled:
		v.snapshotInstalled(n)
	case broker.LogIsCut, broker.VotersChange, broker.ISRChanges:
		// A moment later a follower has fetched what it should have had or kept, or a leader has
		// committed what it should have waited for.
		v.Check()
	}
}

// LatestImage implements harness.CommitTracker.
func (v *Checker) LatestImage() *image.Image { return v.newest }

// DiskRestored records that a node restarts from an old copy of its disk. If the cluster cannot
// detect that, the node may be in the ELR with an incomplete log until caughtUp is called.
func (v *Checker) DiskRestored(n *harness.Node, detectable bool) (caughtUp func()) {
	v.told[n.ID], v.logs[n.ID] = raft.State{}, &observedLog{}
	if v.rolledBack = n; !detectable {
		v.restored = n
	}
	return func() { v.restored = nil }
}

// DiskLost: a node's disk is gone, and with it what the node has told others.
func (v *Checker) DiskLost(n *harness.Node) {
	delete(v.told, n.ID)
	delete(v.logs, n.ID)
}

func (v *Checker) again() {
	v.run.World.RunAt(v.run.World.Now().Plus(glanceEvery), v.nextGlance)
}

// glance looks if that is due. Nodes change only by events, and between most looks there is none.
func (v *Checker) glance() {
	v.glances++
	others := v.run.World.Trace().Events() - v.glances // each glance is an event, too
	changed := others != v.lookedAfter
	if changed && v.hasNews() || v.glances%lookEvery == 0 {
		if changed {
			v.lookAtAll((*broker.Shard).LastTurn)
			v.lookedAfter = others
		}
		v.lookAtMajorities()
	}
	v.again()
}

// hasNews reports whether a node has other metadata than before.
func (v *Checker) hasNews() (news bool) {
	for _, n := range v.run.Cluster.All {
		if shards := n.Shards(); len(shards) > 0 && v.seen[n.ID] != shards[0].Metadata() {
			v.seen[n.ID], news = shards[0].Metadata(), true
		}
	}
	return news
}

// Check looks at all nodes at any moment, also amid a shard's turn.
func (v *Checker) Check() {
	v.lookAtAll(func(*broker.Shard) kafka.Instant { return unknownTurn })
}

// lookAtAll looks first for what is true by now, then whether each node fits. Most shards have not
// run since the last look: lastTurn tells.
func (v *Checker) lookAtAll(lastTurn func(*broker.Shard) kafka.Instant) {
	v.replicas = v.replicas[:0]
	shards := 0
	for _, n := range v.run.Cluster.All {
		if q := n.Quorum(); q != nil {
			v.lookAtQuorum(n, q.Told())
			v.lookAtQuorumLeader(n, q)
			v.lookAtMetadataLog(n, q)
		}
		for _, shard := range n.Shards() {
			v.replicas = append(v.replicas, v.replicasOf(n, shard, shards)...)
			v.lookAtLeaders(&v.listed[shards], lastTurn(shard))
			shards++
		}
	}
	for i := range shards {
		v.lookAtReplicas(&v.listed[i])
	}
}

// lookAtLeaders looks at the replicas that lead on a shard, unless nothing is new about them.
func (v *Checker) lookAtLeaders(l *shardReplicas, turn kafka.Instant) {
	if turn != unknownTurn && turn == l.turn && l.newest == v.newest {
		return
	}
	l.turn, l.newest = turn, v.newest
	for _, one := range l.replicas {
		if one.Leads() {
			v.lookAtLeader(one)
		} else if one.past.isr != nil {
			// It may have deleted records after the last look, and while it still led.
			one.known.start = max(one.known.start, one.Log.LogStartOffset())
		}
	}
}

// lookAtReplicas looks at those of a shard's replicas about which something may be new.
func (v *Checker) lookAtReplicas(l *shardReplicas) {
	for _, one := range l.replicas {
		facts := replicaFacts{l.turn, v.newest, v.restored, one.known.start, one.known.end}
		same := l.turn != unknownTurn && facts == one.past.facts
		if same && one.past.settled {
			continue
		}
		if v.lookAtReplica(one); one.Leads() {
			v.lookAtJoining(one)
		}
		v.lookAtPast(one)
		v.lookAtRemoved(one, l.metadata)
		one.past.facts, one.past.settled = facts, same && !(one.Leads() && one.Proposed() != nil)
	}
}

// replicasOf lists the replicas of the look's index-th shard, and looks at its metadata if they are
// new: one shard may be ahead of the others. Most looks find the same as the last.
func (v *Checker) replicasOf(n *harness.Node, shard *broker.Shard, index int) []observedReplica {
	if index == len(v.listed) {
		v.listed = append(v.listed, shardReplicas{})
	}
	l := &v.listed[index]
	if l.shard == shard && l.metadata == shard.Metadata() && l.moves == shard.Moves() {
		return l.replicas
	}
	if l.metadata != shard.Metadata() {
		v.lookAtImage(n, shard.Metadata())
	}
	before := l.replicas
	*l = shardReplicas{shard: shard, metadata: shard.Metadata(), moves: shard.Moves(),
		replicas: make([]observedReplica, 0, len(before))}
	for id, r := range shard.Replicas() {
		at := slices.IndexFunc(before, func(one observedReplica) bool { return one.Replica == r })
		if at >= 0 {
			l.replicas, before = append(l.replicas, before[at]), before[at+1:]
		} else if r.Topic != UncleanTopic {
			l.replicas = append(l.replicas, observedReplica{r, id, n, v.committedOf(id), &replicaSnapshot{}})
		}
	}
	return l.replicas
}

// violation fails the run for a rule that a node has broken.
func (v *Checker) violation(rule, expected string, n *harness.Node, came string, args ...any) {
	n.Violation(rule, expected, came, args...)
}

// UncleanTopic is exempt from the invariants: its scenario loses committed records on purpose.
const UncleanTopic = "unclean"
