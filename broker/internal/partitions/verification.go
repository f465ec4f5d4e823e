package partitions

import (
	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
)

// A transactional batch that comes too late must not be appended: nobody would write an end marker
// behind it, and consumers with isolation.level=read_committed would wait there for ever. So the
// first batch of a transaction has the coordinator asked, which since KIP-890 enters the partition
// into the transaction by that. Its answer is worth nothing once an end marker has come meanwhile:
//
//	batch arrives --> entrance --> the coordinator says yes --> allowed --> appended
//	                     ^------- an end marker takes it away -----^
//
// Source: KIP-890; Kafka's VerificationStateEntry.

// verification is a producer on its way into a transaction in a partition.
type verification struct {
	epoch kafka.ProducerEpoch
	// confirmed is set when the coordinator has said yes.
	confirmed bool
}

// IsVerified reports whether a transactional batch may be appended now.
func (h *Hosted) IsVerified(b batch.Batch) bool {
	if h.Log.InTransaction(b.ProducerID(), b.ProducerEpoch()) {
		return true
	}
	e := h.verifications[b.ProducerID()]
	return e != nil && e.confirmed && e.epoch == b.ProducerEpoch()
}

// TransactionEndedCode refuses a batch that an end marker has overtaken. If that has raised the producer's
// epoch, as an abort for want of time does, the producer can abort and go on; INVALID_TXN_STATE
// would end it. Source: Kafka, UnifiedLog.analyzeAndValidateProducerState.
func (h *Hosted) TransactionEndedCode(id kafka.ProducerID,
	epoch kafka.ProducerEpoch) kafka.ErrorCode {
	if h.Log.HasLaterEpoch(id, epoch) {
		return kafka.ErrInvalidProducerEpoch
	}
	return kafka.ErrInvalidTxnState
}

// ClearVerification is called when a transactional batch is in the log, which says the rest.
func (h *Hosted) ClearVerification(id kafka.ProducerID) { delete(h.verifications, id) }

// CancelVerification is called for an end marker. One that was under way before the producer's epoch began
// is of the transaction before.
func (h *Hosted) CancelVerification(marker batch.Batch, bumped bool) {
	e := h.verifications[marker.ProducerID()]
	if e != nil && !(bumped && marker.ProducerEpoch() == e.epoch) {
		delete(h.verifications, marker.ProducerID())
	}
}

// Verify checks that a producer may write to the partition in its transaction. If the log does not
// show that, it calls confirm, which may wait for the transaction coordinator.
func (h *Hosted) Verify(producer coordinator.Producer, confirm func() kafka.ErrorCode,
) kafka.ErrorCode {
	if h.Log.InTransaction(producer.ID, producer.Epoch) {
		return kafka.None
	}
	if other := h.verifications[producer.ID]; other != nil && other.epoch > producer.Epoch {
		return kafka.ErrProducerFenced
	}
	if h.verifications == nil {
		h.verifications = map[kafka.ProducerID]*verification{}
	}
	e := &verification{epoch: producer.Epoch}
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
