package partitions

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// OffsetForTimestamp searches the local records below upTo for a timestamp, which may be
// kafka.MaxTimestamp. While another replica is in sync, it fails rather than rely on unconfirmed
// batches; see log.Log.Unconfirmed.
func (h *Hosted) OffsetForTimestamp(t *task.Task, timestamp kafka.Timestamp,
	upTo kafka.Offset) (found log.Found, err error) {
	if timestamp == kafka.MaxTimestamp {
		found, err = h.Log.OffsetOfMaxTimestamp(t, upTo)
	} else {
		found, err = h.Log.OffsetForTimestamp(t, timestamp, upTo)
	}
	if err == nil && h.HasInSyncPeer() {
		_, _, err = h.Log.Unconfirmed()
	}
	return found, err
}

// HasInSyncPeer reports whether the metadata has another broker in the ISR.
func (h *Hosted) HasInSyncPeer() bool {
	p := h.table.Image.Partition(h.Partition)
	return p != nil &&
		slices.ContainsFunc(p.ISR, func(id kafka.BrokerID) bool { return id != h.table.Node.NodeID })
}
