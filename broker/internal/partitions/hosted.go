package partitions

import (
	"odradek/broker/internal/shard"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica"
)

// partition is a partition on the shard that owns it: its replica, and what the
// topic's configuration says of writing to it.
type Hosted struct {
	*replica.Replica
	// Rules are what a produced batch is held to, but for the time and the
	// request's version, which are filled in for each.
	Rules batch.Rules
	// minISR is min.insync.replicas: acks=all is refused below it, and below the number of
	// replicas that the partition has.
	minISR, ReplicaCount int
	// Throttled are the replicas that are copied at a bounded rate.
	Throttled config.Throttled
	// CompactOnly topics are never cut from the front.
	CompactOnly bool

	// Retired is set when the partition was deleted.
	Retired bool
	table   *Table
	// verifications are producers on their way into transactions, entering what waits behind each, and
	// lines the connections that this came over.
	verifications map[kafka.ProducerID]*verification
	// LeadershipsLost counts how often the shard has ceased to lead: then all entrances are void.
	LeadershipsLost int
	// Truncating is set while the log is being cut: its role must not change meanwhile, or somebody
	// might append. cut is notified then.
	Truncating bool
	truncated  task.Signal

	// These belong to the packages of the same names.
	ProduceState, FetchState, ReplicationState shard.Attachment
}

// BeginTruncation keeps the role as it is until the function that it returns is called.
func (h *Hosted) BeginTruncation() (end func()) {
	h.Truncating = true
	return func() {
		h.Truncating = false
		h.truncated.Broadcast()
	}
}

// awaitTruncation waits until the log is not being cut.
func (h *Hosted) awaitTruncation(t *task.Task) {
	for h.Truncating {
		// Without a deadline the wait only ends by a notification.
		_ = h.truncated.Wait(t, kafka.Never, "a truncation")
	}
}

// UnderMinISR reports whether fewer are in sync than the topic wants.
func (h *Hosted) UnderMinISR() bool { return len(h.ISR()) < min(h.minISR, h.ReplicaCount) }

// FetchLimit is the bound of what a fetch may see.
func (h *Hosted) FetchLimit(committed bool) kafka.Offset {
	if committed {
		return h.LastStableOffset()
	}
	return h.HighWatermark()
}

// Metadata returns the partition in the image of its shard, or nil.
func (h *Hosted) Metadata() *image.Partition { return h.table.Image.Partition(h.Partition) }

func (h *Hosted) LogAttrs(more ...any) []any {
	return append([]any{"topic", h.Topic, "partition", h.Partition.Partition}, more...)
}

// CheckLeader fences a client whose view of the leadership is older or newer
// than ours, and sends one away that has come to a broker that does not lead. Source: KIP-320.
func (h *Hosted) CheckLeader(epoch kafka.LeaderEpoch) kafka.ErrorCode {
	if code := h.CheckEpoch(epoch); code != kafka.None || h.Leads() {
		return code
	}
	return kafka.ErrNotLeaderOrFollower
}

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
