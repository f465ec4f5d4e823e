package partitions

import (
	"slices"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
)

// A transactional batch that arrives after its transaction has ended must not be appended. No
// marker would follow it, and the hanging transaction would block read_committed consumers forever.
// The leader therefore verifies a transaction's first batch with the coordinator. Since KIP-890,
// the same request also adds the partition to the transaction. A marker that arrives in the
// meantime invalidates the result:
//
//	batch arrives --> pending --> the coordinator accepts --> confirmed --> appended
//	                     ^------ a transaction marker cancels ----^
//
// Source: KIP-890; Kafka's VerificationStateEntry.

// guard is the state of a producer epoch that is starting a transaction in a partition. Concurrent
// verifications share it, such as those of a request and of its retry on a new connection.
type guard struct {
	epoch kafka.ProducerEpoch
	// adds is set for a producer of transaction version 2, which adds partitions implicitly.
	adds bool
	// confirmed is set once the coordinator has accepted the partition, and cancelled by a marker.
	confirmed, cancelled bool
	// users counts the verifications that have not been released.
	users int
}

// Verification permits one write to start a transaction in a partition.
type Verification struct {
	Hosted   *Hosted
	producer kafka.ProducerID
	guard    *guard
	// leadershipsLost is Hosted.LeadershipsLost at the beginning.
	leadershipsLost int
	// code is the coordinator's result. Until Complete it is a retriable error.
	code kafka.ErrorCode
}

// BeginVerification starts to watch for markers of a producer. The caller then sends the request to
// the coordinator, and calls Release after the write.
func (h *Hosted) BeginVerification(producer coordinator.Producer, adds bool) *Verification {
	g := h.guardOf(producer.ID, producer.Epoch)
	if g == nil {
		if h.guards == nil {
			h.guards = map[kafka.ProducerID][]*guard{}
		}
		g = &guard{epoch: producer.Epoch, adds: adds}
		h.guards[producer.ID] = append(h.guards[producer.ID], g)
	}
	g.users++
	return &Verification{Hosted: h, producer: producer.ID, guard: g,
		leadershipsLost: h.LeadershipsLost, code: kafka.ErrNetworkException}
}

// Complete records the coordinator's result.
func (v *Verification) Complete(code kafka.ErrorCode) {
	v.code = code
	if code == kafka.None {
		v.guard.confirmed = true
	}
}

// Result returns None if the write may be appended now. A marker or a loss of leadership since
// BeginVerification overrides the coordinator's result.
func (v *Verification) Result() kafka.ErrorCode {
	switch {
	case v.Hosted.Retired || v.Hosted.LeadershipsLost != v.leadershipsLost:
		return kafka.ErrNotLeaderOrFollower // the producer retries and is verified again
	case v.guard.cancelled:
		return v.Hosted.TransactionEndedCode(v.producer, v.guard.epoch)
	}
	return v.code
}

// Release ends a verification. If the write was appended, the log now tracks the transaction.
func (v *Verification) Release() {
	assert.That(v.guard.users > 0, "a verification is released once")
	v.guard.users--
	v.Hosted.pruneGuards(v.producer)
}

// IsVerified reports whether a transactional batch may be appended now.
func (h *Hosted) IsVerified(b batch.Batch) bool {
	if h.Log.InTransaction(b.ProducerID(), b.ProducerEpoch()) {
		return true
	}
	g := h.guardOf(b.ProducerID(), b.ProducerEpoch())
	return g != nil && g.confirmed
}

// TransactionEndedCode returns the error for a batch whose transaction ended before it was
// appended. If the marker bumped the epoch, as a timeout does, the error is INVALID_PRODUCER_EPOCH,
// which lets the producer abort and continue. Otherwise it is INVALID_TXN_STATE, which is fatal.
// Source: Kafka, UnifiedLog.analyzeAndValidateProducerState.
func (h *Hosted) TransactionEndedCode(id kafka.ProducerID,
	epoch kafka.ProducerEpoch) kafka.ErrorCode {
	if h.Log.HasLaterEpoch(id, epoch) {
		return kafka.ErrInvalidProducerEpoch
	}
	return kafka.ErrInvalidTxnState
}

// CancelVerification invalidates a producer's verifications when a transaction marker is appended.
// The exception is a marker that bumps the producer's epoch to the one being verified: it ends the
// previous transaction, not the new one.
func (h *Hosted) CancelVerification(marker batch.Batch, bumped bool) {
	for _, g := range h.guards[marker.ProducerID()] {
		g.cancelled = !bumped || marker.ProducerEpoch() != g.epoch
	}
	h.pruneGuards(marker.ProducerID())
}

// IsAdding reports whether a producer of transaction version 2 is being verified in an epoch.
func (h *Hosted) IsAdding(id kafka.ProducerID, epoch kafka.ProducerEpoch) bool {
	g := h.guardOf(id, epoch)
	return g != nil && g.adds
}

func (h *Hosted) guardOf(id kafka.ProducerID, epoch kafka.ProducerEpoch) *guard {
	for _, g := range h.guards[id] {
		if g.epoch == epoch {
			return g
		}
	}
	return nil
}

// pruneGuards removes the guards of a producer that are cancelled or unused.
func (h *Hosted) pruneGuards(id kafka.ProducerID) {
	isOver := func(g *guard) bool { return g.cancelled || g.users == 0 }
	guards := slices.DeleteFunc(h.guards[id], isOver)
	if len(guards) == 0 {
		delete(h.guards, id)
		return
	}
	h.guards[id] = guards
}
