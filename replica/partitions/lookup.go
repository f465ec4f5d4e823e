package partitions

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// OffsetForTimestamp searches the local records below upTo for a timestamp, which may be
// kafka.MaxTimestamp.
func (h *Hosted) OffsetForTimestamp(t *task.Task, timestamp kafka.Timestamp,
	upTo kafka.Offset) (log.Found, error) {
	if timestamp == kafka.MaxTimestamp {
		return h.Log.OffsetOfMaxTimestamp(t, upTo)
	}
	return h.Log.OffsetForTimestamp(t, timestamp, upTo)
}

// HasInSyncPeer reports whether the metadata has another broker in the ISR.
func (h *Hosted) HasInSyncPeer() bool {
	p := h.table.Image.Partition(h.Partition)
	return p != nil &&
		slices.ContainsFunc(p.ISR, func(id kafka.BrokerID) bool { return id != h.table.Node.NodeID })
}
