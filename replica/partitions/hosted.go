package partitions

import (
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica"
	"odradek/replica/storage"
)

// Hosted is a partition on the shard that owns it: the replica and its topic's write settings.
type Hosted struct {
	*replica.Replica
	// Dir is the log directory. It may change whenever a task waits.
	Dir *storage.Dir
	// Rules validate produced batches. The time and request version are set for each batch.
	Rules batch.Rules
	// minISR is min.insync.replicas, and ReplicaCount is the replication factor. A replica that is
	// being added does not count, or writes could stop until it has caught up.
	minISR       config.MinISR
	ReplicaCount int
	// minCompactionLagMs is min.compaction.lag.ms.
	minCompactionLagMs int64
	// Throttled lists the replicas that replication throttles apply to.
	Throttled config.Throttled
	// CompactOnly is set if cleanup.policy is compact without delete.
	CompactOnly bool
	// SegmentBytes is segment.bytes, which no batch may exceed.
	SegmentBytes int

	// Remote has the settings of tiered storage, and Retention those of cleanup.policy=delete.
	Remote    config.TopicRemote
	Retention log.Retention
	// Wakeups counts the calls of WakeReaders.
	Wakeups int64
	// cleanerLimit is the offset below which the log may be compacted; see LimitCleaner.
	cleanerLimit kafka.Offset
	// Retired is set when the partition is removed or the node shuts down.
	Retired bool
	table   *Table
	// HasRejectedProducer is set once Produce has rejected a producer that the log does not know.
	HasRejectedProducer bool
	// guards holds the pending transaction verifications of each producer, one for each epoch.
	guards map[kafka.ProducerID][]*guard
	// LeadershipsLost counts losses of leadership. Each invalidates all verifications.
	LeadershipsLost int
	// Truncating is set during a truncation, and truncated signals its end. The role must not change
	// in between, because that could allow an append.
	Truncating bool
	truncated  task.Signal
	// switchesTo is the target directory while Switch runs. Like a truncation, it blocks role changes.
	switchesTo *storage.Dir
	// roleDeferred is set while the replica has yet to take the role that the metadata image gives it.
	// compacting is set during a cleaner pass.
	roleDeferred, compacting bool

	// dueAt is when each sweep next visits the partition, and watch reports changes of the replica.
	dueAt [sweepCount]kafka.Timestamp
	watch replica.Watch
	// checkpointed is the high watermark that was last collected for the checkpoint.
	checkpointed replica.Checkpoint
	// markers is the last result of Markers.
	markers markerCount

	// memory includes producerBytes and segmentBytes. It is nil once the partition is removed.
	memory        *topicMemory
	producerBytes int64
	segmentBytes  int64

	// slot indexes the state that other components keep for the partition; see slots.go.
	slot int
}

// BeginTruncation blocks role changes until end is called.
func (h *Hosted) BeginTruncation() (end func()) {
	h.Truncating = true
	return func() {
		h.Truncating = false
		h.markChanged()
		h.truncated.Broadcast()
	}
}

// isMaintainable reports whether retention and compaction may change the log now.
func (h *Hosted) isMaintainable() bool {
	return !h.Retired && !h.Truncating && h.Role() != replica.Offline
}

// WakeReaders makes waiting fetches read again, because remote records have arrived.
func (h *Hosted) WakeReaders() {
	h.Wakeups++
	h.NotifyWatchers()
}

// LimitCleaner keeps new compaction passes below an offset.
func (h *Hosted) LimitCleaner(end kafka.Offset) {
	if end != h.cleanerLimit {
		h.cleanerLimit = end
		h.markChanged()
	}
}

// cleanableEnd returns the offset below which the log may be compacted.
func (h *Hosted) cleanableEnd() kafka.Offset { return min(h.LastStableOffset(), h.cleanerLimit) }

// UnderMinISR reports whether the ISR is smaller than the effective min.insync.replicas.
func (h *Hosted) UnderMinISR() bool { return len(h.ISR()) < h.minISR.For(h.ReplicaCount) }

// FetchLimit returns the last stable offset if committed is set, and otherwise the high watermark.
func (h *Hosted) FetchLimit(committed bool) kafka.Offset {
	if committed {
		return h.LastStableOffset()
	}
	return h.HighWatermark()
}

// Metadata returns the partition in the image of its shard, or nil.
func (h *Hosted) Metadata() *image.Partition { return h.table.Image.Partition(h.Partition) }

// Shard returns the context of the shard that owns the partition.
func (h *Hosted) Shard() *shard.Context { return h.table.Context }

// LogAttrs returns log attributes for the topic and partition, followed by more.
func (h *Hosted) LogAttrs(more ...any) []any {
	return append([]any{"topic", h.Topic, "partition", h.Partition.Partition}, more...)
}

// CheckLeader returns an error if the client's leader epoch differs from the replica's, or if this
// broker is not the leader. Source: KIP-320.
func (h *Hosted) CheckLeader(epoch kafka.LeaderEpoch) kafka.ErrorCode {
	if code := h.CheckEpoch(epoch); code != kafka.None || h.Leads() {
		return code
	}
	return kafka.ErrNotLeaderOrFollower
}

// CheckEpoch returns an error if a request's leader epoch is set and differs from the replica's.
func (h *Hosted) CheckEpoch(epoch kafka.LeaderEpoch) kafka.ErrorCode {
	switch {
	case epoch != kafka.NoLeaderEpoch && epoch < h.Epoch():
		return kafka.ErrFencedLeaderEpoch
	case epoch > h.Epoch():
		return kafka.ErrUnknownLeaderEpoch
	}
	return kafka.None
}

// ReportReadError reports a failed read of the log, which starts a repair if it is corrupt.
func (h *Hosted) ReportReadError(err error) { h.table.observer.ReportReadError(h, err) }
