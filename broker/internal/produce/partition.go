package produce

import (
	"odradek/broker/internal/partitions"
	"odradek/broker/internal/session"
	"odradek/core/kafka"
)

// partition is a hosted partition with the state that this package keeps for it.
type partition struct {
	*partitions.Hosted
	handler *Handler
	// deferred counts the partition's batches in Handler.deferred.
	deferred int
	// hasRejected is set once a new producer has been rejected; see admission.go.
	hasRejected bool
	// verifying holds the batches that wait for each producer's verification. queues tracks them by
	// connection.
	verifying map[kafka.ProducerID][]delayedEntry
	queues    map[*session.Session]connectionQueue
}

// stateOf returns this package's state for a hosted partition, or nil if hosted is nil.
func (h *Handler) stateOf(hosted *partitions.Hosted) *partition {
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
func (h *Handler) get(id kafka.TopicPartition) *partition { return h.stateOf(h.partitions.Get(id)) }
