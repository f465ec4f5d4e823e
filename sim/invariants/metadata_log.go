package invariants

import (
	"bytes"
	"slices"
	"strings"

	"odradek/controller/quorum"
	"odradek/controller/raft"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/sim/disk"
	"odradek/sim/server"
)

// observedLog is the observed state of the metadata log on a node's current disk.
type observedLog struct {
	// process is the node's quorum instance at the last check, and committed its high watermark.
	process   *quorum.Quorum
	committed kafka.Offset
	// kept is the highest offset up to which the node's log has been both committed and flushed.
	kept kafka.Offset
}

// checkMetadataLog checks a node's metadata log against its earlier state and the other logs.
func (c *Checker) checkMetadataLog(n *server.Node, q *quorum.Quorum) {
	was := c.logs[n.ID]
	if was == nil {
		was = &observedLog{}
		c.logs[n.ID] = was
		c.checkIdentity(n, q.Self)
	}
	start, end := q.Log.LogStartOffset(), q.Log.LogEndOffset()
	committed := q.HighWatermark()
	if was.process != q {
		was.process, was.committed = q, kafka.NoOffset
	}
	switch snapshot := q.Machine.Snapshot().End; {
	case committed < was.committed:
		c.violation("R-CommitMonotonic", "A process's metadata high watermark never decreases.", n,
			"it is %d, and was %d", committed, was.committed)
	case max(end, snapshot) < was.kept && !refetchesLog(n, q):
		c.violation("R-NoTruncBelowHW", "A node never truncates metadata that it knows to be committed.",
			n, "its log ends at %d, and it had committed records up to %d", end, was.kept)
	case snapshot < start:
		c.violation("R-SnapshotCoversStart", "A snapshot covers all records below the log start offset.",
			n,
			"its log begins at %d, and its snapshot ends at %d", start, snapshot)
	}
	// A high watermark beyond the log end offset refers to records that the node has yet to append.
	if committed > was.committed && committed <= end {
		c.checkCommit(n, q, committed)
	}
	was.committed, was.kept = committed, max(was.kept, min(committed, q.Log.FlushedEndOffset()))
	// Compare the last two voter sets only on the leader. On a follower they need not be consecutive:
	// it may have received the last set in a snapshot, and skipped earlier ones.
	if last := len(q.Sets) - 1; last > 0 && q.Leads() &&
		q.Log.EpochAt(q.Sets[last].From) == q.Epoch() {
		c.checkVoters(n, q.Sets[last-1].Nodes, q.Sets[last].Nodes)
	}
}

// refetchesLog reports whether a node is recovering a log that a fault may have corrupted.
func refetchesLog(n *server.Node, q *quorum.Quorum) bool {
	return q.Loss.Log.End > 0 && isCorrupt(n)
}

// isCorrupt reports whether a fault has corrupted or removed files of a node other than those of
// its replicas. Otherwise no rule accepts the node's claim to have lost metadata or its vote.
func isCorrupt(n *server.Node) bool {
	return slices.ContainsFunc(n.Disks(), func(d *disk.Disk) bool { return d.IsCorrupt("") })
}

// checkIdentity checks that a directory ID is new. It is called when a node is first seen with a
// disk.
func (c *Checker) checkIdentity(n *server.Node, self raft.Voter) {
	if slices.Contains(c.directories, self.Directory) {
		c.violation("R-IdentityNotReused", "Each new log directory has a unique ID.", n,
			"directory ID %v was used before", self.Directory)
	}
	c.directories = append(c.directories, self.Directory)
}

// checkCommit checks that newly committed records match the other nodes' records and, on the
// leader, that a majority of voters has flushed them. It is called when a node's high watermark
// advances.
func (c *Checker) checkCommit(n *server.Node, q *quorum.Quorum, committed kafka.Offset) {
	got, want := q.Log.EpochAt(committed-1), c.metadata.epochAt(committed-1)
	if committed <= c.metadata.end && got != want && got >= 0 && want >= 0 {
		c.violation("R-LogMatching", "All nodes have the same committed metadata.", n,
			"the record at %d has epoch %d but was committed with epoch %d", committed-1, got, want)
	}
	if !q.Leads() || committed <= c.metadata.end {
		return
	}
	// This check reads the whole log, so an unscripted cluster gets it only once.
	if q.Log.EpochAt(c.metadata.end-1) != q.Epoch() && (!c.config.Unscripted || c.metadata.end == 0) {
		c.checkControlVersions(n, q)
	}
	c.metadata.grow(q.Log, committed)
	if last := len(q.Sets) - 1; last >= 0 && q.Sets[last].From >= committed {
		return // a voter change is pending, so an earlier voter set may have committed the records
	}
	voters, have := q.Voters(), 0
	for _, voter := range voters {
		// A stopped node or a replaced disk cannot be inspected, so assume that it has the records.
		id := raft.Voter{ID: voter.ID, Directory: kafka.TopicID(voter.DirectoryID)}
		other := c.quorumOf(c.node(voter.ID))
		if other == nil || !other.Self.Is(id) || other.Log.FlushedEndOffset() >= committed ||
			(other.Loss.Log.End >= committed && isCorrupt(c.node(voter.ID))) {
			have++
		}
	}
	// Rule R-FlushBeforeAck: Committed metadata is on the disks of a majority of voters.
	// Rule R-NonVoterLeaderNotCounted: A leader that is not a voter does not count toward the majority
	// that commits metadata.
	rule := "R-FlushBeforeAck"
	if !q.Votes() {
		rule = "R-NonVoterLeaderNotCounted"
	}
	if have <= len(voters)/2 {
		c.violation(rule, "Committed metadata is on the disks of a majority of voters.", n,
			"it has committed up to %d, which %d of %d voters have", committed, have, len(voters))
	}
}

// checkControlVersions checks the control records of a leader's epoch at its first commit.
func (c *Checker) checkControlVersions(n *server.Node, q *quorum.Quorum) {
	for _, name := range n.Disk().Names(q.Log.Dir()) {
		if !strings.HasSuffix(name, ".log") {
			continue
		}
		segment, _ := n.Disk().Contents(q.Log.Dir() + "/" + name)
		for b, rest, err := batch.Next(segment); err == nil; b, rest, err = batch.Next(rest) {
			if b.LeaderEpoch() != q.Epoch() || !b.IsControl() || b.Check() != nil {
				continue
			}
			for records := b.Records(batch.Limits{}); records.Next(); {
				if value := records.Record().Value; !bytes.HasPrefix(value, []byte{0, 0}) {
					c.violation("R-KafkaReadsControls", "Control records have version 0, as Kafka assumes.",
						n, "the batch at %d has the record %x", b.BaseOffset(), value)
				}
			}
		}
	}
}

// checkVoters compares two consecutive voter sets.
func (c *Checker) checkVoters(n *server.Node, before, now []record.VoterNode) {
	both := 0
	for _, one := range now {
		if slices.ContainsFunc(before, func(old record.VoterNode) bool { return old.ID == one.ID }) {
			both++
		}
	}
	if len(before)+len(now)-2*both > 1 {
		c.violation("R-VoterOverlap", "Voters are added or removed one at a time, so majorities overlap.",
			n,
			"%d voters have become %d, and %d are the same", len(before), len(now), both)
	}
}

// snapshotInstalled is called when a node has installed a snapshot from another node.
func (c *Checker) snapshotInstalled(n *server.Node) {
	if q := c.quorumOf(n); q != nil && q.Leads() {
		c.violation("R-LeaderNeverLoadsSnapshot", "A quorum leader never installs a snapshot.", n,
			"it has installed a snapshot in epoch %d", q.Epoch())
	}
}
