package invariants

import (
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// The checks of the clients' recorded history reveal lost records, or records read before their
// commit, only at the end of a run. The rules in this file detect both immediately, even if a
// record that was read too early is committed shortly afterwards.

// checkCommitted checks that a leader has the last committed record of earlier epochs. A deposed
// leader need not have records that its successors commit.
func (c *Checker) checkCommitted(r observedReplica) {
	last := r.known.end - 1
	if last < r.Log.LogStartOffset() || r.known.lastEpoch > r.Epoch() {
		return
	}
	want := r.known.epochAt(last)
	if want < 0 || want >= r.Epoch() {
		return
	}
	ends, got := r.Log.LogEndOffset() <= last, r.Log.EpochAt(last)
	if !ends && got == r.Epoch() {
		c.violation("I-OffsetUnique", "A committed offset is never reused.", r.node,
			"%s-%d: it has written at %d in epoch %d, which was committed in epoch %d", r.Topic,
			r.id.Partition, last, got, want)
	}
	if ends || got >= 0 && got != want {
		c.violation("I-NoCommittedLost", "Committed records are in the log of every later leader.",
			r.node,
			"%s-%d: it leads epoch %d without the record that epoch %d has written at %d", r.Topic,
			r.id.Partition, r.Epoch(), want, last)
	}
}

// CheckAcknowledged is called when a batch is acknowledged with acks=all.
func (c *Checker) CheckAcknowledged(id kafka.TopicPartition, last kafka.Offset) {
	if c == nil {
		return
	}
	if r := c.lacking(id, last); r != nil {
		c.violation("I-AckImpliesCommitted", "Records acknowledged with acks=all are committed.", r.node,
			"%s-%d: offset %d was acknowledged, but the replica is durable only up to %d",
			r.Topic, id.Partition, last,
			r.Log.FlushedEndOffset())
	}
}

// CheckRead is called with the last batch that a consumer receives.
func (c *Checker) CheckRead(consumer string, id kafka.TopicPartition, b batch.Batch) {
	last := b.LastOffset()
	if r := c.lacking(id, last); r != nil {
		c.violation("I-ReadBelowHW", "Consumers receive only committed records.", r.node,
			"%s-%d: offset %d was read, but the replica is durable only up to %d",
			r.Topic, id.Partition, last,
			r.Log.FlushedEndOffset())
	}
	if known := c.committed[id]; known != nil && !known.exempt && last < known.end {
		if want := known.epochAt(last); want >= 0 && want != b.LeaderEpoch() {
			c.fail("I-ConsistentRead", "A record that a consumer has received is never replaced.",
				consumer, "offset %d of partition %d has leader epoch %d but was committed with epoch %d", last,
				id.Partition, b.LeaderEpoch(), want)
		}
	}
}

// lacking returns a replica that could be elected leader but has not flushed the given offset, or
// nil. Such a replica proves that the offset is not committed. The high watermarks that the checker
// has seen cannot prove that, because a leader may commit and crash between two checks.
func (c *Checker) lacking(id kafka.TopicPartition, offset kafka.Offset) *observedReplica {
	known := c.committed[id]
	if known == nil || offset < known.end {
		return nil
	}
	lacks := func(r observedReplica) bool {
		if r.Log.FlushedEndOffset() > offset || c.electable(r) == nil {
			return false
		}
		// The leader may have acted on metadata that no check has seen.
		p := c.applied.Partition(id)
		return p == nil || mayBeElected(p, r.node.ID)
	}
	commits := func(r observedReplica) bool { return r.Leads() && offset < r.HighWatermark() }
	suspect := !slices.ContainsFunc(known.replicas, commits)
	if c.config.Unscripted {
		// Periodic checks are too rare here to catch a high watermark that advances early.
		suspect = slices.ContainsFunc(known.replicas, lacks)
	}
	if !suspect {
		return nil
	}
	c.Check()
	if i := slices.IndexFunc(known.replicas, lacks); i >= 0 {
		return &known.replicas[i]
	}
	return nil
}
