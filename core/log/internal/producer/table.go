package producer

import (
	"math"
	"slices"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
)

// batchesKept is how many batches of a producer are remembered: as many as an
// idempotent producer may have in flight, so that each may be sent again.
// Source: KIP-98, ProducerStateEntry.NUM_BATCHES_TO_RETAIN.
const batchesKept = 5

// ProducerSnapshot is what a log knows of one producer.
type ProducerSnapshot struct {
	ID            kafka.ProducerID
	Epoch         kafka.ProducerEpoch
	LastSequence  kafka.Sequence
	LastOffset    kafka.Offset
	LastTimestamp kafka.Timestamp
	// CoordinatorEpoch is that of the producer's last end marker, NoLeaderEpoch if there was
	// none; TransactionStart the first offset of its open transaction, or NoOffset.
	CoordinatorEpoch kafka.LeaderEpoch
	TransactionStart kafka.Offset
}

// CachedBatch is one batch of a producer, as far as a duplicate needs it.
type CachedBatch struct {
	lastSequence kafka.Sequence
	LastOffset   kafka.Offset
	offsetDelta  int32
	Timestamp    kafka.Timestamp
}

// BaseOffset returns the first offset of the batch.
func (a *CachedBatch) BaseOffset() kafka.Offset {
	return a.LastOffset - kafka.Offset(a.offsetDelta)
}

func (a *CachedBatch) baseSequence() kafka.Sequence { return a.lastSequence.Plus(-a.offsetDelta) }

// entry is what is remembered of one producer in one log.
type entry struct {
	id            kafka.ProducerID
	epoch         kafka.ProducerEpoch
	lastTimestamp kafka.Timestamp
	// coordinatorEpoch and transactionStart are as in ProducerSnapshot.
	coordinatorEpoch kafka.LeaderEpoch
	transactionStart kafka.Offset
	// batches holds the last count batches of the epoch, oldest first from
	// first on, as a ring.
	batches [batchesKept]CachedBatch
	first   int8
	count   int8
	// the list of all producers, in the order in which they came
	previous *entry
	next     *entry
}

func (p *entry) batch(i int8) *CachedBatch {
	return &p.batches[(p.first+i)%batchesKept]
}

// last is the newest batch of the epoch, nil if there is none.
func (p *entry) last() *CachedBatch {
	if p.count == 0 {
		return nil
	}
	return p.batch(p.count - 1)
}

// enter takes the producer to an epoch: batches of another one are no duplicates.
func (p *entry) enter(epoch kafka.ProducerEpoch) {
	if epoch != p.epoch {
		p.epoch, p.first, p.count = epoch, 0, 0
	}
}

// add remembers a batch, forgetting the oldest.
func (p *entry) add(epoch kafka.ProducerEpoch, b CachedBatch) {
	p.enter(epoch)
	if p.count == batchesKept {
		p.first = (p.first + 1) % batchesKept
		p.count--
	}
	p.count++
	*p.last() = b
	p.lastTimestamp = b.Timestamp
}

// duplicate returns the remembered batch that has the sequences of b.
func (p *entry) duplicate(b batch.Batch) *CachedBatch {
	if b.ProducerEpoch() != p.epoch {
		return nil
	}
	for i := range p.count {
		known := p.batch(i)
		if known.lastSequence == b.LastSequence() && known.baseSequence() == b.BaseSequence() {
			return known
		}
	}
	return nil
}

// Table is the state that makes producers idempotent: it is what the log's
// batches say, so it is rebuilt from them where it was not saved.
//
// Source: KIP-98, KIP-360; Kafka's ProducerStateManager.
type Table struct {
	byID   map[kafka.ProducerID]*entry
	oldest *entry
	newest *entry
	// cursor is where the next step of expiry begins.
	cursor *entry
	// transactions are those of the producers; each open one is its producer's
	// transactionStart.
	transactions transactions
}

// Len returns the number of producers.
func (s *Table) Len() int { return len(s.byID) }

// Check says what becomes of a client's batch: it is a duplicate of a batch
// that was appended before, or refused, or neither, and to be appended.
func (s *Table) Check(b batch.Batch) (*CachedBatch, kafka.ErrorCode) {
	p := s.byID[b.ProducerID()]
	if p == nil {
		// Nothing is known: expired, deleted, or new. Any sequence will do.
		return nil, kafka.None
	}
	if b.BaseSequence() == kafka.NoSequence { // a coordinator's: nobody sends it again
		if b.ProducerEpoch() < p.epoch {
			return nil, kafka.ErrInvalidProducerEpoch
		}
		return nil, kafka.None
	}
	if known := p.duplicate(b); known != nil {
		return known, kafka.None
	}
	switch {
	case p.transactionStart >= 0 && !b.IsTransactional():
		return nil, kafka.ErrInvalidTxnState
	case b.ProducerEpoch() < p.epoch:
		return nil, kafka.ErrInvalidProducerEpoch
	case b.ProducerEpoch() > p.epoch:
		if b.BaseSequence() != 0 {
			return nil, kafka.ErrOutOfOrderSequenceNumber
		}
		return nil, kafka.None
	}
	last := p.last()
	if last == nil {
		// The epoch is known without a batch: its first sequence is 0.
		if b.BaseSequence() != 0 {
			return nil, kafka.ErrOutOfOrderSequenceNumber
		}
		return nil, kafka.None
	}
	if b.BaseSequence() != last.lastSequence.Plus(1) {
		return nil, kafka.ErrOutOfOrderSequenceNumber
	}
	return nil, kafka.None
}

// Apply takes note of a batch that is in the log, behind all others. It returns the
// transaction that the batch has aborted; ok is false where it has not aborted any.
func (s *Table) Apply(b batch.Batch) (aborted AbortedTransaction, ok bool) {
	if b.ProducerID() < 0 {
		return AbortedTransaction{}, false
	}
	if b.IsControl() {
		return s.applyMarker(b)
	}
	p := s.get(b.ProducerID())
	p.add(b.ProducerEpoch(), CachedBatch{
		lastSequence: b.LastSequence(),
		LastOffset:   b.LastOffset(),
		offsetDelta:  b.LastOffsetDelta(),
		Timestamp:    b.MaxTimestamp(),
	})
	if b.IsTransactional() && p.transactionStart < 0 {
		p.transactionStart = b.BaseOffset()
		s.transactions.begin(openTransaction{p.transactionStart, p.id})
	}
	return AbortedTransaction{}, false
}

// get returns a producer's entry, making one for a new producer.
func (s *Table) get(id kafka.ProducerID) *entry {
	if p := s.byID[id]; p != nil {
		return p
	}
	if s.byID == nil {
		s.byID = map[kafka.ProducerID]*entry{}
	}
	p := &entry{id: id, epoch: kafka.NoProducerEpoch, lastTimestamp: kafka.NoTimestamp,
		coordinatorEpoch: kafka.NoLeaderEpoch, transactionStart: kafka.NoOffset}
	s.byID[id] = p
	p.previous = s.newest
	if s.newest != nil {
		s.newest.next = p
	} else {
		s.oldest = p
	}
	s.newest = p
	return p
}

func (s *Table) remove(p *entry) {
	delete(s.byID, p.id)
	if p.previous != nil {
		p.previous.next = p.next
	} else {
		s.oldest = p.next
	}
	if p.next != nil {
		p.next.previous = p.previous
	} else {
		s.newest = p.previous
	}
	if s.cursor == p {
		s.cursor = p.next
	}
}

// MergeOlderBatches adds the batches before those that a snapshot has, which is each
// producer's last one:
// others may be sent again, too.
func (s *Table) MergeOlderBatches(known *Table) {
	for p := s.oldest; p != nil; p = p.next {
		before := known.byID[p.id]
		if before == nil || before.epoch != p.epoch || p.count == 0 {
			continue
		}
		var all []CachedBatch
		for i := range before.count {
			if b := before.batch(i); b.LastOffset < p.batch(0).LastOffset {
				all = append(all, *b)
			}
		}
		for i := range p.count {
			all = append(all, *p.batch(i))
		}
		all = all[max(0, len(all)-batchesKept):]
		p.first, p.count = 0, int8(copy(p.batches[:], all))
	}
}

// Clear forgets everybody.
func (s *Table) Clear() { *s = Table{} }

// ExpireStep looks at up to max producers, where the last step ended, and
// forgets those whose last batch is older than expirationMs by its own
// timestamp, unless their transaction is open. It reports whether the round is not yet over.
func (s *Table) ExpireStep(now kafka.Timestamp, expirationMs int64, max int) (more bool) {
	if s.cursor == nil {
		s.cursor = s.oldest
	}
	for range max {
		p := s.cursor
		if p == nil {
			return false
		}
		s.cursor = p.next
		if p.transactionStart < 0 && int64(now)-int64(p.lastTimestamp) >= expirationMs {
			s.remove(p)
		}
	}
	return s.cursor != nil
}

// Snapshots lists the producers in the order in which they came.
func (s *Table) Snapshots() []ProducerSnapshot {
	list := make([]ProducerSnapshot, 0, s.Len())
	for p := s.oldest; p != nil; p = p.next {
		one := ProducerSnapshot{
			ID: p.id, Epoch: p.epoch, LastTimestamp: p.lastTimestamp,
			LastSequence: kafka.NoSequence, LastOffset: kafka.NoOffset,
			CoordinatorEpoch: p.coordinatorEpoch, TransactionStart: p.transactionStart,
		}
		if last := p.last(); last != nil {
			one.LastSequence, one.LastOffset = last.lastSequence, last.LastOffset
		}
		list = append(list, one)
	}
	assert.That(len(list) <= math.MaxInt32, "the producer count fits a snapshot's int32")
	return list
}

// OldestExpirable returns the oldest last timestamp of the producers without an open transaction.
func (s *Table) OldestExpirable() (oldest kafka.Timestamp, ok bool) {
	for p := s.oldest; p != nil; p = p.next {
		if p.transactionStart < 0 && (!ok || p.lastTimestamp < oldest) {
			oldest, ok = p.lastTimestamp, true
		}
	}
	return oldest, ok
}

// DependsOn reports whether compaction must keep the header of a batch, because it has a producer's
// last committed sequence or is the marker with its last epoch. Batches from committedEnd on may
// still be truncated. lastDirty is the producer's last offset in the dirty part of the log.
func (s *Table) DependsOn(b batch.Batch, committedEnd, lastDirty kafka.Offset) bool {
	known := s.byID[b.ProducerID()]
	if known == nil {
		return false
	}
	if known.last() != nil {
		return !b.IsControl() && known.isLastCommitted(b, committedEnd, lastDirty)
	}
	return b.IsControl() && b.ProducerEpoch() == known.epoch
}

// isLastCommitted reports whether a batch may be the producer's last one below committedEnd.
func (p *entry) isLastCommitted(b batch.Batch, committedEnd, lastDirty kafka.Offset) bool {
	for i := p.count - 1; i >= 0; i-- {
		if last := p.batch(i).LastOffset; last < committedEnd {
			return last == b.LastOffset()
		}
	}
	return b.LastOffset() >= lastDirty
}

// Clone is a copy that goes on being what the producers are now.
func (s *Table) Clone() Table {
	var copied Table
	for p := s.oldest; p != nil; p = p.next {
		other := copied.get(p.id)
		previous, next := other.previous, other.next
		*other = *p
		other.previous, other.next = previous, next
	}
	copied.transactions = transactions{replicated: s.transactions.replicated,
		open: slices.Clone(s.transactions.open), ended: slices.Clone(s.transactions.ended)}
	return copied
}

// Replace puts what is known of some producers in the place of what was, and leaves others.
//
//sim:unreached only an older version of this program leaves a State that calls for it
func (s *Table) Replace(known *Table) {
	for p := known.oldest; p != nil; p = p.next {
		mine := s.get(p.id)
		previous, next := mine.previous, mine.next
		*mine = *p
		mine.previous, mine.next = previous, next
	}
	s.transactions = known.transactions
}
