package producer

import (
	"slices"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
)

// A transaction's records are in the log like any others, from the first one on. A
// control batch of its producer's, the end marker, says what becomes of them:
//
//	offset   10       11       12       13       14        15
//	        | a: x1 | b: y1 | a: x2 | b: y2 | a abort | b: y3 |
//	          ^ firstUnstableOffset           ^ the highWatermark passes it: now 11,
//	                                            the first offset of b's transaction
//
// What is below the lastStableOffset is decided. Where the decision was to abort, the
// segment's .txnindex says so: readers are told which producer's records to drop, and from
// where. Source: KIP-98; Kafka's ProducerStateManager.

// openTransaction is one without an end marker.
type openTransaction struct {
	first    kafka.Offset
	producer kafka.ProducerID
}

// endedTransaction is one whose end marker, at last, may still be taken back.
type endedTransaction struct{ first, last kafka.Offset }

// transactions are those of a log that keep the lastStableOffset back.
type transactions struct {
	// open and ended are ordered by first.
	open  []openTransaction
	ended []endedTransaction
	// replicated is the highWatermark as firstUnstable was last told: every marker
	// below it is final, and no ended transaction has one there.
	replicated kafka.Offset
}

// begin notes the first batch of a producer's transaction. It nearly always is the last.
func (s *transactions) begin(t openTransaction) {
	i := len(s.open)
	for i > 0 && s.open[i-1].first > t.first {
		i--
	}
	s.open = slices.Insert(s.open, i, t)
}

// end notes that a transaction's end marker is at last, and returns the offset up to which
// all is decided once that is final: the first of the next open transaction.
func (s *transactions) end(t openTransaction, last kafka.Offset) kafka.Offset {
	i := slices.Index(s.open, t)
	assert.That(i >= 0, "the log tracks each producer's open transaction")
	s.open = slices.Delete(s.open, i, i+1)
	at := len(s.ended)
	for at > 0 && s.ended[at-1].first > t.first {
		at--
	}
	s.ended = slices.Insert(s.ended, at, endedTransaction{t.first, last})
	if len(s.open) > 0 {
		return s.open[0].first
	}
	return last + 1
}

// firstUnstable is the first offset of the oldest transaction that is not decided below the
// highWatermark; NoOffset if there is none.
func (s *transactions) firstUnstable(highWatermark kafka.Offset) kafka.Offset {
	if highWatermark > s.replicated {
		s.replicated = highWatermark
		s.ended = slices.DeleteFunc(s.ended,
			func(t endedTransaction) bool { return t.last < highWatermark })
	}
	first := kafka.NoOffset
	if len(s.open) > 0 {
		first = s.open[0].first
	}
	if len(s.ended) > 0 && (first < 0 || s.ended[0].first < first) {
		first = s.ended[0].first
	}
	return first
}

// restoreTransaction takes over what was saved of a producer: where its open transaction
// begins, if it has one.
func (s *Table) restoreTransaction(p *entry, start kafka.Offset) {
	if p.transactionStart < 0 && start >= 0 {
		p.transactionStart = start
		s.transactions.begin(openTransaction{start, p.id})
	}
}

// applyMarker takes note of an end marker. It returns the transaction that it has aborted;
// ok is false when that had no records, or was committed.
func (s *Table) applyMarker(b batch.Batch) (aborted AbortedTransaction, ok bool) {
	marker, kind, found := batch.ReadEnd(b)
	if !found {
		return AbortedTransaction{}, false
	}
	p := s.get(b.ProducerID())
	first := p.transactionStart
	p.enter(b.ProducerEpoch())
	p.coordinatorEpoch, p.lastTimestamp = marker.CoordinatorEpoch, b.MaxTimestamp()
	if first < 0 {
		return AbortedTransaction{}, false // the marker has gone on its way twice, or too late
	}
	p.transactionStart = kafka.NoOffset
	stable := s.transactions.end(openTransaction{first, p.id}, b.LastOffset())
	return AbortedTransaction{ProducerID: p.id, FirstOffset: first, LastOffset: b.LastOffset(),
		LastStableOffset: stable}, kind == batch.Abort
}

// FirstUnstableOffset returns the first offset of the oldest transaction without a marker below
// the high watermark, or NoOffset.
func (s *Table) FirstUnstableOffset(highWatermark kafka.Offset) kafka.Offset {
	return s.transactions.firstUnstable(highWatermark)
}

// MarkReplicated treats all transaction markers so far as below the high watermark.
func (s *Table) MarkReplicated() { s.transactions.ended = nil }

// OpenTransactions returns the number of transactions without a marker.
func (s *Table) OpenTransactions() int { return len(s.transactions.open) }

// InTransaction reports whether a producer has an open transaction in the given epoch.
func (s *Table) InTransaction(id kafka.ProducerID, epoch kafka.ProducerEpoch) bool {
	p := s.byID[id]
	return p != nil && p.transactionStart >= 0 && p.epoch == epoch
}

// HasLaterEpoch reports whether a producer's epoch is higher than the given one.
func (s *Table) HasLaterEpoch(id kafka.ProducerID, epoch kafka.ProducerEpoch) bool {
	p := s.byID[id]
	return p != nil && p.epoch > epoch
}

// Has reports whether the table has an entry for a producer.
func (s *Table) Has(id kafka.ProducerID) bool { return s.byID[id] != nil }

// CheckMarker validates the producer epoch and the coordinator epoch of a transaction marker.
// bumped is set if the coordinator increments the producer epoch with each marker (KIP-890).
func (s *Table) CheckMarker(marker batch.Batch, bumped bool) kafka.ErrorCode {
	p := s.byID[marker.ProducerID()]
	m, _, ok := batch.ReadEnd(marker)
	assert.That(ok, "a transaction ends with a transaction marker")
	switch {
	case p == nil:
		return kafka.None
	case marker.ProducerEpoch() < p.epoch,
		bumped && marker.ProducerEpoch() == p.epoch && p.transactionStart >= 0:
		return kafka.ErrInvalidProducerEpoch
	case m.CoordinatorEpoch < p.coordinatorEpoch:
		return kafka.ErrTransactionCoordinatorFenced
	}
	return kafka.None
}

// AbortedTransaction is one whose records a read_committed consumer drops.
type AbortedTransaction struct {
	ProducerID kafka.ProducerID
	// FirstOffset is that of its first batch, LastOffset that of its end marker.
	FirstOffset, LastOffset kafka.Offset
	// LastStableOffset is up to where all was decided when the marker was: no transaction
	// that is aborted later has anything below.
	LastStableOffset kafka.Offset
}

// CountAborted is how many have their end marker in [from, end).
func CountAborted(list []AbortedTransaction, from, end kafka.Offset) (n int) {
	for _, a := range list {
		if a.LastOffset >= from && a.LastOffset < end {
			n++
		}
	}
	return n
}

// DropAborted returns those whose end marker is not in [from, end).
func DropAborted(list []AbortedTransaction, from, end kafka.Offset) []AbortedTransaction {
	var left []AbortedTransaction
	for _, a := range list {
		if a.LastOffset < from || a.LastOffset >= end {
			left = append(left, a)
		}
	}
	return left
}
