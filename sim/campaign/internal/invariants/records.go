package invariants

import (
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// The history reveals lost or prematurely exposed records only at the end of a run. These rules
// detect them immediately, even if the record is committed shortly afterwards.

// checkCommitted checks that a leader has the last committed record of earlier epochs. A deposed
// leader need not have what its successors commit.
func (v *Checker) checkCommitted(r observedReplica) {
	last := r.known.end - 1
	if last < r.Log.LogStartOffset() || r.known.by > r.Epoch() {
		return
	}
	want := r.known.epochAt(last)
	if want < 0 || want >= r.Epoch() {
		return
	}
	ends, got := r.Log.LogEndOffset() <= last, r.Log.EpochAt(last)
	if !ends && got == r.Epoch() {
		v.violation("I-OffsetUnique", "A committed offset is never reused.", r.on,
			"%s-%d: it has written at %d in epoch %d, which was committed in epoch %d", r.Topic,
			r.id.Partition, last, got, want)
	}
	if ends || got >= 0 && got != want {
		v.violation("I-NoCommittedLost", "Committed records are in the log of every later leader.", r.on,
			"%s-%d: it leads epoch %d without the record that epoch %d has written at %d", r.Topic,
			r.id.Partition, r.Epoch(), want, last)
	}
}

// CheckAcknowledged is called when a batch is acknowledged with acks=all.
func (v *Checker) CheckAcknowledged(id kafka.TopicPartition, last kafka.Offset) {
	if r := v.lacking(id, last); r != nil {
		v.violation("I-AckImpliesCommitted", "Records acknowledged with acks=all are committed.", r.on,
			"%s-%d: offset %d was acknowledged, but the replica is durable only up to %d",
			r.Topic, id.Partition, last,
			r.Log.FlushedEndOffset())
	}
}

// CheckRead is called with the last batch that a consumer is given.
func (v *Checker) CheckRead(who string, id kafka.TopicPartition, b batch.Batch) {
	last := b.LastOffset()
	if r := v.lacking(id, last); r != nil {
		v.violation("I-ReadBelowHW", "Consumers receive only committed records.", r.on,
			"%s-%d: offset %d was read, but the replica is durable only up to %d",
			r.Topic, id.Partition, last,
			r.Log.FlushedEndOffset())
	}
	if known := v.committed[id]; known != nil && last < known.end {
		if want := known.epochAt(last); want >= 0 && want != b.LeaderEpoch() {
			v.run.Violation("I-ConsistentRead", "A record that a consumer has received is never replaced.",
				who, "offset %d of partition %d has leader epoch %d but was committed with epoch %d", last,
				id.Partition, b.LeaderEpoch(), want)
		}
	}
}

// lacking returns an electable replica that lacks an offset, proving it uncommitted, or nil. High
// watermarks cannot prove that, since a leader may commit and crash between checks.
func (v *Checker) lacking(id kafka.TopicPartition, offset kafka.Offset) *observedReplica {
	known := v.committed[id]
	if known == nil || offset < known.end ||
		slices.ContainsFunc(v.replicas, func(r observedReplica) bool {
			return r.known == known && r.Leads() && offset < r.HighWatermark()
		}) {
		return nil
	}
	v.Check()
	for i, r := range v.replicas {
		if r.known == known && r.Log.FlushedEndOffset() <= offset && v.electable(r) != nil {
			return &v.replicas[i]
		}
	}
	return nil
}
