package checks

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/replica"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/exempt"
	"odradek/sim/internal/disturbance"
	"odradek/sim/logaudit"
)

// Rule re-replication-has-cause: An unclean election, a reassignment and a log that diverges from
// its first record count too.
//
// Limit of re-replication-has-cause: A follower that truncates more than necessary, but not
// its whole log, is not detected.
var replicationRule = causeRule{"re-replication-has-cause",
	"A replica discards its log and fetches it again only because of a fault."}

// Exemption from re-replication-has-cause: A node may replace a log at any time after an I/O error,
// which may have kept acknowledged writes from the disk.
var earlierDiskError = exempt.New("earlier-disk-error")

const (
	// replacedEvent is the broker's trace event for replacing a corrupt or missing log.
	replacedEvent = "fetched again"
	// unassignedEvent is the trace event for removing a log whose replica has been reassigned.
	unassignedEvent = "moved away"
	// setAsideEvent is the same for a node that was down during the reassignment. Its subject is the
	// log's directory.
	setAsideEvent = "unknown log set aside"
	// scanInterval is the minimum time between two scans of a shard's logs.
	scanInterval = 5 * time.Millisecond
)

// unassignment is the removal of one of a topic's logs from a node, after a reassignment.
type unassignment struct {
	topic string
	at    kafka.Instant
}

// checkReplacement checks a node that considers one of its logs corrupt or missing. Neither a crash
// nor a power loss justifies that, unless it interrupted the log's removal: the directory is then
// gone although the journal knows the log. A replica that is assigned again starts empty anyway.
func (w *causeWatcher) checkReplacement(n *harness.Node, topic string) {
	for _, u := range w.processes[n].unassigned {
		if u.topic == topic && w.wasInterrupted(n, u) {
			return
		}
	}
	t := w.newest.Topic(topic)
	if t == nil {
		return // the topic has been deleted
	}
	for i := range t.Partitions() { // the event does not name the partition
		if w.isCorrupt(topic, kafka.Partition(i), n) {
			return
		}
	}
	if !earlierDiskError.Excuses(w.run, n.Had(disturbance.DiskError, 0)) {
		w.fail(replicationRule, n, w.since(w.now().Plus(-resumeTime), disturbance.All, causeNode(n)),
			"replaces a log of %s, although its disks have lost nothing", topic)
	}
}

// wasInterrupted reports whether a node may have gone down during a removal. Time in which a disk
// was stalled does not count towards its completion.
func (w *causeWatcher) wasInterrupted(n *harness.Node, u unassignment) bool {
	downs := w.ledger.During(u.at, w.now(), disturbance.Down, causeNode(n))
	if len(downs) == 0 {
		return false
	}
	stalls := w.ledger.During(u.at, downs[0].From, disturbance.DiskSlow, causeNode(n))
	return downs[0].From.Since(u.at)-stalls.Duration() <= resumeTime
}

// shardLogs detects when a follower on one shard empties its log.
type shardLogs struct {
	*causeWatcher
	node  *harness.Node
	index int
	next  kafka.Instant
	// noted is the shard's value of Moves at the last noteOpened.
	noted int
	// logs is valid while the shard has this metadata and this value of Moves.
	metadata *image.Image
	moves    int
	logs     []sample
}

// sample is the state of a log at the last scan.
type sample struct {
	id         kafka.TopicPartition
	replica    *replica.Replica
	resets     int
	start, end kafka.Offset
	// epoch is the leader epoch at start.
	epoch kafka.LeaderEpoch
	inISR bool
}

func (s *shardLogs) sampleOf(id kafka.TopicPartition, r *replica.Replica) sample {
	p := s.newest.Partition(id)
	return sample{id, r, r.Log.Resets(), r.Log.LogStartOffset(), r.Log.LogEndOffset(),
		r.Log.EpochAt(r.Log.LogStartOffset()), p != nil && slices.Contains(p.ISR, s.node.ID)}
}

// noteOpened records the log end offsets with which the shard opens its replicas. It runs after
// every turn, also during startup, so no fetch can have extended them.
func (s *shardLogs) noteOpened() {
	shard := s.node.Shard(s.index)
	if shard == nil || shard.Moves() == s.noted {
		return
	}
	s.noted = shard.Moves()
	for id, r := range shard.Replicas() {
		s.partition(id).noteReplica(s.node, r.Log.LogEndOffset())
	}
}

// compactedEnd returns the end of the last gap in the files of a node's replica, or 0.
func compactedEnd(n *harness.Node, topic string, index kafka.Partition) kafka.Offset {
	r := n.Replica(topic, index)
	if r == nil || r.Log.CompactedEndOffset() == 0 {
		return 0
	}
	var files logaudit.Files
	files.Read(n.DiskOf(r.Log.Dir()), r.Log) // a compaction in progress only adds gaps
	return files.CompleteFrom()
}

func (s *shardLogs) scan() {
	s.noteOpened()
	if s.now() < s.next {
		return
	}
	s.next = s.now().Plus(scanInterval)
	shards := s.node.Shards()
	if s.index >= len(shards) || s.node.Doomed() {
		return
	}
	for i, before := range s.logs {
		if s.logs[i] = s.sampleOf(before.id, before.replica); s.logs[i].resets != before.resets {
			s.checkReset(before)
		}
		if s.logs[i].end != before.end {
			s.partition(before.id).grew = s.now()
		}
	}
	if shard := shards[s.index]; s.metadata != shard.Metadata() || s.moves != shard.Moves() {
		s.metadata, s.moves, s.logs = shard.Metadata(), shard.Moves(), s.logs[:0]
		for id, r := range shard.Replicas() {
			s.logs = append(s.logs, s.sampleOf(id, r))
		}
	}
}

// checkReset checks a follower that has emptied its log.
func (s *shardLogs) checkReset(was sample) {
	const exits = disturbance.Down | disturbance.Shutdown
	r, p, assigned := was.replica, s.partition(was.id), s.newest.Partition(was.id)
	if assigned == nil || was.start >= was.end || p.unclean {
		return
	}
	left := p.left[s.node.ID]
	if (!was.inISR || !slices.Contains(assigned.ISR, s.node.ID)) && p.reassigned > left {
		return // an interrupted initial replication may have missed tombstones
	}
	involved := []*harness.Node{s.node}
	for _, id := range assigned.Replicas {
		n := s.run.Cluster.Node(id)
		other := n.Replica(r.Topic, was.id.Partition)
		if other != nil && other.Log.LocalStartOffset() >= was.end {
			return // the leader has deleted or offloaded these records, so they are not fetched again
		}
		if other != nil && other.Leads() && other.Log.LogStartOffset() <= was.start &&
			other.Log.EpochAt(was.start) != was.epoch {
			return // the whole log diverges, so the reset is a truncation
		}
		if id != r.Leader() && id != assigned.Leader {
			continue
		}
		involved = append(involved, n)
		if s.since(left, exits, causeNode(n)).Has(exits) || p.opened[id].end > was.end {
			return // a leader that has restarted does not know which tombstones have expired
		}
		if joined := p.joined[id]; joined.at > left && joined.compactedEnd > was.end {
			return // nor does one that has skipped compacted offsets while it was catching up
		}
	}
	if s.isCorrupt(r.Topic, was.id.Partition, involved...) {
		return
	}
	s.fail(replicationRule, s.node, s.since(left, disturbance.All, causeNode(s.node)),
		"discards offsets %d to %d of %s-%d, which broker %d leads with the ISR %v", was.start,
		was.end-1, r.Topic, was.id.Partition, r.Leader(), assigned.ISR)
}
