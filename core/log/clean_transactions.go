package log

import (
	"errors"

	"odradek/core/batch"
	"odradek/core/compact"
	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
)

// A compaction pass stops at the last stable offset, so every transaction that it sees is committed
// or aborted. The pass removes the records of aborted transactions. It keeps a transaction's marker
// if it finds any record of that transaction, and for an aborted transaction it then keeps the
// .txnindex entry too.

// expectAborted passes the aborted transactions that overlap [from, end) to a tracker.
func (p *pass) expectAborted(tracker *compact.Transactions, from, end kafka.Offset) error {
	found, err := p.log.AbortedTransactions(p.task, nil, from, end)
	if errors.Is(err, ErrCorrupt) && p.log.failed == nil {
		return classifyReadError(err) // the index cannot be rebuilt until a batch is repaired
	}
	list := make([]compact.Aborted, len(found))
	for i, a := range found {
		list[i] = compact.Aborted{Producer: a.ProducerID, First: a.FirstOffset, Last: a.LastOffset,
			Stable: a.LastStableOffset}
	}
	tracker.Expect(list)
	return errors.Join(err, p.check())
}

// skipsKeys reports whether the key map ignores a batch, because it is a marker or was aborted.
func (p *pass) skipsKeys(b batch.Batch) bool {
	if b.IsControl() {
		_, _ = p.mapped.Marker(b)
		return true
	}
	return p.mapped.Data(b)
}

// keepAborted adds an entry to the output segment's .txnindex if b is an abort marker and the pass
// saw records of the aborted transaction.
func (p *pass) keepAborted(s *segment.Segment, b batch.Batch) {
	left := p.filter.Left
	if len(left) == 0 || left[0].Last != b.LastOffset() {
		return
	}
	s.Aborted.Add(AbortedTransaction{ProducerID: left[0].Producer,
		FirstOffset: left[0].First, LastOffset: left[0].Last, LastStableOffset: left[0].Stable})
	p.filter.Left = left[1:]
}
