package partitions

import (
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

// verification is the state of a producer that is starting a transaction in a partition.
type verification struct {
	epoch kafka.ProducerEpoch
	// confirmed is set once the coordinator has accepted the partition.
	confirmed bool
	// adds is set for a producer of transaction version 2, which adds partitions implicitly.
	adds bool
}

// IsVerified reports whether a transactional batch may be appended now.
func (h *Hosted) IsVerified(b batch.Batch) bool {
	if h.Log.InTransaction(b.ProducerID(), b.ProducerEpoch()) {
		return true
	}
	e := h.verifications[b.ProducerID()]
	return e != nil && e.confirmed && e.epoch == b.ProducerEpoch()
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

// ClearVerification discards a producer's verification. After an append, the log tracks the
// transaction.
func (h *Hosted) ClearVerification(id kafka.ProducerID) { delete(h.verifications, id) }

// CancelVerification invalidates a producer's verification when a transaction marker is appended.
// The exception is a marker that bumps the producer's epoch to the one being verified: it ends the
// previous transaction, not the new one.
func (h *Hosted) CancelVerification(marker batch.Batch, bumped bool) {
	e := h.verifications[marker.ProducerID()]
	if e != nil && !(bumped && marker.ProducerEpoch() == e.epoch) {
		delete(h.verifications, marker.ProducerID())
	}
}

// Verify checks that a producer may write to the partition in its transaction. Unless the log shows
// an open transaction, it calls confirm, which may wait for the transaction coordinator.
func (h *Hosted) Verify(producer coordinator.Producer, adds bool,
	confirm func() kafka.ErrorCode) kafka.ErrorCode {
	if h.Log.InTransaction(producer.ID, producer.Epoch) {
		return kafka.None
	}
	if other := h.verifications[producer.ID]; other != nil && other.epoch > producer.Epoch {
		return kafka.ErrProducerFenced
	}
	if h.verifications == nil {
		h.verifications = map[kafka.ProducerID]*verification{}
	}
	e := &verification{epoch: producer.Epoch, adds: adds}
	h.verifications[producer.ID] = e
	term := h.LeadershipsLost
	code := confirm()
	switch {
	case h.LeadershipsLost != term:
		return kafka.ErrNotLeaderOrFollower
	case h.verifications[producer.ID] != e:
		return h.TransactionEndedCode(producer.ID, producer.Epoch)
	}
	if e.confirmed = code == kafka.None; !e.confirmed {
		delete(h.verifications, producer.ID)
	}
	return code
}

// IsAdding reports whether a producer of transaction version 2 is being verified.
func (h *Hosted) IsAdding(id kafka.ProducerID) bool {
	e := h.verifications[id]
	return e != nil && e.adds
}
