package crashimage

import (
	"fmt"
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
)

// outcome is the fate of a batch's records. Those outside a transaction are committed.
type outcome uint8

const (
	committed outcome = iota
	aborted
	undecided
)

// outcomesOf returns the outcome of each batch, which its producer's next marker decides.
func outcomesOf(batches []*appended) []outcome {
	outcomes := make([]outcome, len(batches))
	nextMarker := map[kafka.ProducerID]*appended{}
	for i, b := range slices.Backward(batches) {
		switch {
		case b.isMarker:
			nextMarker[b.ProducerID()] = b
		case !b.IsTransactional():
		case nextMarker[b.ProducerID()] == nil:
			outcomes[i] = undecided
		case nextMarker[b.ProducerID()].aborts:
			outcomes[i] = aborted
		}
	}
	return outcomes
}

// verifyAborted requires that a read_committed consumer discards exactly the aborted batches.
func verifyAborted(found []batch.Batch, outcomes []outcome, index []log.AbortedTransaction) error {
	for i, b := range found {
		if b == nil || !b.IsTransactional() || !hasRecords(b) || outcomes[i] == undecided {
			continue
		}
		producer, offset := b.ProducerID(), b.LastOffset()
		discarded := slices.ContainsFunc(index, func(a log.AbortedTransaction) bool {
			return a.ProducerID == producer && a.FirstOffset <= offset && offset < a.LastOffset
		})
		if discarded && outcomes[i] == committed {
			return fmt.Errorf("the committed batch at offset %d reads as aborted", b.BaseOffset())
		}
		if !discarded && outcomes[i] == aborted {
			return fmt.Errorf("the aborted batch at offset %d reads as committed", b.BaseOffset())
		}
	}
	return nil
}

func hasRecords(b batch.Batch) bool { return !b.IsControl() && b.RecordCount() > 0 }

// verifyProducers compares each producer's recovered state with its last recovered batch.
func (p *logGuarantee) verifyProducers(got *recovered) error {
	states := make(map[kafka.ProducerID]*log.ProducerSnapshot, len(got.producers))
	for i := range got.producers {
		states[got.producers[i].ID] = &got.producers[i]
	}
	// A truncation rebuilds the state from the batches that are left, so only those count.
	from := p.indexOf(max(p.log.LocalStartOffset(), p.compactedTo()))
	done := map[kafka.ProducerID]bool{}
	running := p.log.Producers()
	// mayExpire is set from the first batch on that the running log's state lacks. Either its producer
	// has expired, so older ones may have too, or a truncation has brought back the expired ones.
	mayExpire := false
	for _, b := range slices.Backward(p.batches[from:]) {
		id := b.ProducerID()
		if id < 0 || done[id] {
			continue
		}
		if b.NextOffset() > got.end {
			done[id] = b.newProducer // the earlier state had expired
			continue
		}
		done[id] = true
		isRunning := slices.ContainsFunc(running, b.isReflectedIn)
		mayExpire = mayExpire || !isRunning
		isOpen := isRunning && b.IsTransactional() && !b.isMarker
		if states[id] == nil && mayExpire && !isOpen {
			continue
		}
		if err := b.verifyProducer(states[id]); err != nil {
			return fmt.Errorf("producer %d, whose last batch is at offset %d, %w", id, b.BaseOffset(), err)
		}
	}
	return nil
}

// isReflectedIn reports whether a running log's producer state includes the batch. A truncation in
// progress may have brought back an expired producer from its earlier batches.
func (b *appended) isReflectedIn(state log.ProducerSnapshot) bool {
	if state.ID != b.ProducerID() {
		return false
	}
	if b.IsControl() {
		return state.TransactionStart < 0 || state.TransactionStart > b.BaseOffset()
	}
	return state.LastOffset >= b.LastOffset()
}

// verifyProducer checks the state of a producer whose last batch is b. got is nil without one.
func (b *appended) verifyProducer(got *log.ProducerSnapshot) error {
	if got == nil {
		return fmt.Errorf("is unknown instead of having epoch %d", b.ProducerEpoch())
	}
	inTransaction := got.TransactionStart >= 0 && got.TransactionStart <= b.BaseOffset()
	switch {
	case got.Epoch != b.ProducerEpoch():
		return fmt.Errorf("has epoch %d instead of %d", got.Epoch, b.ProducerEpoch())
	case b.isMarker && got.TransactionStart >= 0:
		return fmt.Errorf("still has the transaction from offset %d", got.TransactionStart)
	case b.IsControl():
	case got.LastSequence != b.LastSequence() || got.LastOffset != b.LastOffset():
		return fmt.Errorf("has sequence %d at offset %d instead of sequence %d", got.LastSequence,
			got.LastOffset, b.LastSequence())
	case b.IsTransactional() && !inTransaction:
		return fmt.Errorf("has lost its open transaction in epoch %d", got.Epoch)
	}
	return nil
}
