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

// entrance is a producer on its way into a transaction in a partition.
type entrance struct {
	epoch kafka.ProducerEpoch
	// allowed is set when the coordinator has said yes.
	allowed bool
}

// IsVerified reports whether a transactional batch may be appended now.
func (h *Hosted) IsVerified(b batch.Batch) bool {
	if h.Log.InTransaction(b.ProducerID(), b.ProducerEpoch()) {
		return true
	}
	e := h.entrances[b.ProducerID()]
	return e != nil && e.allowed && e.epoch == b.ProducerEpoch()
}

// TransactionEndedCode refuses a batch that an end marker has overtaken. If that has raised the producer's
// epoch, as an abort for want of time does, the producer can abort and go on; INVALID_TXN_STATE
// would end it. Source: Kafka, UnifiedLog.analyzeAndValidateProducerState.
func (h *Hosted) TransactionEndedCode(id kafka.ProducerID, epoch kafka.ProducerEpoch) kafka.ErrorCode {
	if h.Log.HasLaterEpoch(id, epoch) {
		return kafka.ErrInvalidProducerEpoch
	}
	return kafka.ErrInvalidTxnState
}

// ClearVerification is called when a transactional batch is in the log, which says the rest.
func (h *Hosted) ClearVerification(id kafka.ProducerID) { delete(h.entrances, id) }

// CancelVerification is called for an end marker. One that was under way before the producer's epoch began
// is of the transaction before.
func (h *Hosted) CancelVerification(marker batch.Batch, bumped bool) {
	e := h.entrances[marker.ProducerID()]
	if e != nil && !(bumped && marker.ProducerEpoch() == e.epoch) {
		delete(h.entrances, marker.ProducerID())
	}
}

// Verify checks that a producer may write to the partition in its transaction. If the log does not
// show that, it calls confirm, which may wait for the transaction coordinator.
func (h *Hosted) Verify(producer coordinator.Producer, confirm func() kafka.ErrorCode,
) kafka.ErrorCode {
	if h.Log.InTransaction(producer.ID, producer.Epoch) {
		return kafka.None
	}
	if other := h.entrances[producer.ID]; other != nil && other.epoch > producer.Epoch {
		return kafka.ErrProducerFenced
	}
	if h.entrances == nil {
		h.entrances = map[kafka.ProducerID]*entrance{}
	}
	e := &entrance{epoch: producer.Epoch}
	h.entrances[producer.ID] = e
	term := h.LeadershipsLost
	code := confirm()
	switch {
	case h.LeadershipsLost != term:
		return kafka.ErrNotLeaderOrFollower
	case h.entrances[producer.ID] != e:
		return h.TransactionEndedCode(producer.ID, producer.Epoch)
	}
	if e.allowed = code == kafka.None; !e.allowed {
		delete(h.entrances, producer.ID)
	}
	return code
}
