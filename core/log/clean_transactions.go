package log

import (
	"errors"

	"odradek/core/batch"
	"odradek/core/compact"
	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
)

// A pass goes no further than the lastStableOffset, so each transaction that it meets is decided.
// Records of aborted ones go. Their end markers stay until a pass finds that nothing is left of
// the transaction, and as long as they stay since something was, the .txnindex names it.

// expectAborted tells who follows the transactions of [from, end) which were aborted.
func (p *pass) expectAborted(follower *compact.Transactions, from, end kafka.Offset) error {
	found, err := p.log.AbortedTransactions(p.task, nil, from, end)
	if errors.Is(err, ErrCorrupt) && p.log.failed == nil {
		return unreadOr(err) // the index cannot be rebuilt until a batch is repaired
	}
	list := make([]compact.Aborted, len(found))
	for i, a := range found {
		list[i] = compact.Aborted{Producer: a.ProducerID, First: a.FirstOffset, Last: a.LastOffset,
			Stable: a.LastStableOffset}
	}
	follower.Expect(list)
	return errors.Join(err, p.check())
}

// passesOver reports whether the keys of a batch do not count: it is a marker, or was aborted.
func (p *pass) passesOver(b batch.Batch) bool {
	if b.IsControl() {
		_, _ = p.mapped.Marker(b)
		return true
	}
	return p.mapped.Data(b)
}

// keepAborted has the segment that gets an end marker name the transaction, if something of it
// is left.
func (p *pass) keepAborted(s *segment.Segment, b batch.Batch) {
	left := p.thin.Left
	if len(left) == 0 || left[0].Last != b.LastOffset() {
		return
	}
	s.Aborted.Add(AbortedTransaction{ProducerID: left[0].Producer, FirstOffset: left[0].First,
		LastOffset: left[0].Last, LastStableOffset: left[0].Stable})
	p.thin.Left = left[1:]
}
