package fetch

import (
	"odradek/core/kafka"
	"odradek/replica"
	"odradek/replica/partitions"
)

// partition is a hosted partition with the state that this package keeps for it.
type partition struct {
	*partitions.Hosted
	handler *Handler
	reads   []lastRead
	// subscriptions has one element for each fetch session in which the partition is idle. While there
	// are subscriptions, watch is registered and, if this replica is a follower, unwatchLog is set.
	subscriptions []*subscription
	watch         replica.Watch
	unwatchLog    func()
}

// of returns this package's view of a hosted partition, or nil if hosted is nil.
func (h *Handler) of(hosted *partitions.Hosted) *partition {
	if hosted == nil {
		return nil
	}
	p := partitions.StateOf(&h.states, hosted)
	if p.Hosted == nil {
		*p = partition{Hosted: hosted, handler: h}
	}
	return p
}

// ClearState deletes this package's state for a removed partition.
func (h *Handler) ClearState(hosted *partitions.Hosted) { partitions.ClearState(h.states, hosted) }

// get returns a partition, or nil if it is not open on this shard.
func (h *Handler) get(id kafka.TopicPartition) *partition { return h.of(h.partitions.Get(id)) }
