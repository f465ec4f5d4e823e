package producer

import (
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
)

// batchesKept is the number of cached batches per producer. An idempotent producer may have this
// many in flight, and may retry any of them. Source: KIP-98,
// ProducerStateEntry.NUM_BATCHES_TO_RETAIN.
const batchesKept = 5

// Summary is the state of one producer, without its older batches.
type Summary struct {
	ID            kafka.ProducerID
	Epoch         kafka.ProducerEpoch
	LastSequence  kafka.Sequence
	LastOffset    kafka.Offset
	LastTimestamp kafka.Timestamp
	// CoordinatorEpoch is that of the producer's last transaction marker, or NoLeaderEpoch.
	// TransactionStart is the first offset of its open transaction, or NoOffset.
	CoordinatorEpoch kafka.LeaderEpoch
	TransactionStart kafka.Offset
}

// CachedBatch has the fields of an appended batch that are needed to detect and acknowledge a
// duplicate.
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

// entry is the state of one producer.
type entry struct {
	id            kafka.ProducerID
	epoch         kafka.ProducerEpoch
	lastTimestamp kafka.Timestamp
	// coordinatorEpoch and transactionStart are as in Summary.
	coordinatorEpoch kafka.LeaderEpoch
	transactionStart kafka.Offset
	// batches is a ring with the last count batches of the epoch. The oldest is at index first.
	batches [batchesKept]CachedBatch
	first   int8
	count   int8
	// hot is set for an element of Table.hot.
	hot bool
}

func newEntry(id kafka.ProducerID) entry {
	return entry{id: id, epoch: kafka.NoProducerEpoch, lastTimestamp: kafka.NoTimestamp,
		coordinatorEpoch: kafka.NoLeaderEpoch, transactionStart: kafka.NoOffset}
}

func (p *entry) batch(i int8) *CachedBatch {
	return &p.batches[(p.first+i)%batchesKept]
}

// last returns the latest batch of the epoch, or nil.
func (p *entry) last() *CachedBatch {
	if p.count == 0 {
		return nil
	}
	return p.batch(p.count - 1)
}

// setEpoch changes the producer's epoch. A new epoch clears the cached batches.
func (p *entry) setEpoch(epoch kafka.ProducerEpoch) {
	if epoch != p.epoch {
		p.epoch, p.first, p.count = epoch, 0, 0
	}
}

// add caches a batch, and evicts the oldest if the ring is full.
func (p *entry) add(epoch kafka.ProducerEpoch, b CachedBatch) {
	p.setEpoch(epoch)
	if p.count == batchesKept {
		p.first = (p.first + 1) % batchesKept
		p.count--
	}
	p.count++
	*p.last() = b
	p.lastTimestamp = b.Timestamp
}

// duplicate returns the cached batch with the epoch and sequences of b, or nil.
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

// Table is a log's producer state. The zero value is empty and ready to use. A copy by assignment
// is valid only until the original changes; see Clone.
//
// Source: KIP-98, KIP-360; Kafka's ProducerStateManager.
type Table struct {
	// pages have count entries of packedBytes in total.
	pages       []page
	count       int
	packedBytes int
	// hot lists the values of hotByID. Each also has an outdated entry in pages.
	hot     []*entry
	hotByID map[kafka.ProducerID]*entry
	// cursor is where the next ExpireStep starts.
	cursor kafka.ProducerID
	// Invariant: transactions.open has exactly the producers with transactionStart >= 0.
	transactions transactions
}

// Len returns the number of producers.
func (tb *Table) Len() int { return tb.count }

// Check validates a client's batch before it is appended. It returns the original if the batch is a
// duplicate, or an error code if it must be rejected.
func (tb *Table) Check(b batch.Batch) (original CachedBatch, duplicate bool, _ kafka.ErrorCode) {
	p := tb.find(b.ProducerID(), new(entry))
	if p == nil {
		// The producer is new, has expired or had its batches deleted, so accept any sequence.
		return CachedBatch{}, false, kafka.None
	}
	known, code := p.check(b)
	if known == nil {
		return CachedBatch{}, false, code
	}
	return *known, true, code
}

func (p *entry) check(b batch.Batch) (*CachedBatch, kafka.ErrorCode) {
	if b.BaseSequence() == kafka.NoSequence { // the batch is from a coordinator, which never retries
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
		// The epoch has no batch yet, so its first sequence must be 0.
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

// Apply updates the state for an appended batch. If the batch is a marker that aborts a transaction
// with records, Apply returns the transaction.
func (tb *Table) Apply(b batch.Batch) (aborted AbortedTransaction, ok bool) {
	if b.ProducerID() < 0 {
		return AbortedTransaction{}, false
	}
	if b.IsControl() {
		return tb.applyMarker(b)
	}
	p := tb.get(b.ProducerID(), new(entry))
	busy := p.count == batchesKept
	p.add(b.ProducerEpoch(), CachedBatch{
		lastSequence: b.LastSequence(),
		LastOffset:   b.LastOffset(),
		offsetDelta:  b.LastOffsetDelta(),
		Timestamp:    b.MaxTimestamp(),
	})
	if b.IsTransactional() && p.transactionStart < 0 {
		p.transactionStart = b.BaseOffset()
		tb.transactions.begin(openTransaction{p.transactionStart, p.id})
	}
	if busy {
		tb.storeBusy(p)
	} else {
		tb.store(p)
	}
	return AbortedTransaction{}, false
}

// MergeOlderBatches adds the earlier cached batches from known to a table that was loaded from a
// snapshot. A snapshot has only each producer's last batch, but a client may retry the others too.
// It may yield, and no other task may change either table meanwhile.
func (tb *Table) MergeOlderBatches(t *task.Task, known *Table) {
	var scratch entry
	var all []CachedBatch
	for before := range known.all {
		t.Pace(1)
		p := tb.find(before.id, &scratch)
		if p == nil || before.epoch != p.epoch || p.count == 0 {
			continue
		}
		all = all[:0]
		for i := range before.count {
			if b := before.batch(i); b.LastOffset < p.batch(0).LastOffset {
				all = append(all, *b)
			}
		}
		if len(all) == 0 {
			continue
		}
		for i := range p.count {
			all = append(all, *p.batch(i))
		}
		newest := all[max(0, len(all)-batchesKept):]
		p.first, p.count = 0, int8(copy(p.batches[:], newest))
		tb.store(p)
	}
}

// Below returns what the table still shows of the state at an earlier offset: the producers with a
// cached batch below it, and their transactions that have been open since. It may yield, and uses
// the state of tb at the time of the call.
func (tb *Table) Below(t *task.Task, offset kafka.Offset) Table {
	var earlier Table
	current := tb.Clone()
	for now := range current.all {
		t.Pace(1)
		then := newEntry(now.id)
		for i := range now.count {
			if b := now.batch(i); b.LastOffset < offset {
				then.add(now.epoch, *b)
			}
		}
		if now.transactionStart < offset {
			then.transactionStart = now.transactionStart
		}
		if then.count > 0 {
			earlier.restore(&then)
		}
	}
	earlier.transactions.sort()
	return earlier
}

// Clear removes all producers.
func (tb *Table) Clear() { *tb = Table{} }

// Summaries iterates over the producers in ID order. The table must not change meanwhile.
func (tb *Table) Summaries(yield func(Summary) bool) {
	for p := range tb.all {
		one := Summary{
			ID: p.id, Epoch: p.epoch, LastTimestamp: p.lastTimestamp,
			LastSequence: kafka.NoSequence, LastOffset: kafka.NoOffset,
			CoordinatorEpoch: p.coordinatorEpoch, TransactionStart: p.transactionStart,
		}
		if last := p.last(); last != nil {
			one.LastSequence, one.LastOffset = last.lastSequence, last.LastOffset
		}
		if !yield(one) {
			return
		}
	}
}

// DependsOn reports whether compaction must keep the header of a batch so that the producer state
// can be rebuilt. It must keep a producer's last committed data batch or, if the producer's current
// epoch has no data batch, the markers of that epoch.
//
// Batches from committedEnd on may still be truncated, so they do not count as committed. lastDirty
// is the producer's last offset in the part of the log that is not compacted yet.
func (tb *Table) DependsOn(b batch.Batch, committedEnd, lastDirty kafka.Offset) bool {
	known := tb.find(b.ProducerID(), new(entry))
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

// Replace overwrites the entries of the producers in known, and all transactions.
//
//sim:unreached only a State written by version 0.1 needs it
func (tb *Table) Replace(known *Table) {
	tb.PackAll()
	for p := range known.all {
		tb.put(p)
	}
	tb.transactions = known.transactions
}
