package compact

import (
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/order"
)

// Aborted is an aborted transaction. Its producer's transactional records from First up to the
// marker at Last must be dropped.
type Aborted struct {
	Producer    kafka.ProducerID
	First, Last kafka.Offset
	// Stable is the last stable offset in this transaction's entry of the transaction index.
	Stable kafka.Offset
}

// openMax limits the entries in Transactions.committed, to bound its memory to a few megabytes.
// Further transactions are not tracked. From then on, a producer missing from the map may still
// have batches in the log, so only the markers of known aborted transactions can be discarded.
const openMax = 1 << 16

// Transactions tracks transactions while a log's batches are read in order. The zero value is ready
// to use. Source: Kafka, CleanedTransactionMetadata.
type Transactions struct {
	// upcoming holds the aborted transactions that start at later offsets, sorted by First.
	upcoming []Aborted
	// Both maps hold transactions whose marker has not been reached yet, by producer ID. aborted holds
	// the transactions that will abort. Any other transaction is added to committed when its first
	// batch is read.
	aborted   map[kafka.ProducerID]*ongoingAbort
	committed map[kafka.ProducerID]struct{}
	// overflowed is set once openMax has been exceeded.
	overflowed bool
}

// ongoingAbort is an aborted transaction whose marker has not been reached yet.
type ongoingAbort struct {
	Aborted
	// seen is set once a batch of the transaction has been read.
	seen bool
}

// Expect registers the aborted transactions that overlap the following batches. Duplicates are
// ignored, since a transaction may span segments.
func (t *Transactions) Expect(list []Aborted) {
	for _, a := range list {
		if p := t.aborted[a.Producer]; p == nil || p.Last != a.Last {
			t.upcoming = append(t.upcoming, a)
		}
	}
	order.Sort(t.upcoming, func(a, b Aborted) int {
		if a.First != b.First {
			return int(min(max(a.First-b.First, -1), 1))
		}
		return int(min(max(a.Last-b.Last, -1), 1))
	})
	t.upcoming = slices.Compact(t.upcoming)
}

// advanceTo starts tracking the aborted transactions that begin at or before offset.
func (t *Transactions) advanceTo(offset kafka.Offset) {
	n := 0
	for ; n < len(t.upcoming) && t.upcoming[n].First <= offset; n++ {
		if t.aborted == nil {
			t.aborted = map[kafka.ProducerID]*ongoingAbort{}
		}
		t.aborted[t.upcoming[n].Producer] = &ongoingAbort{Aborted: t.upcoming[n]}
	}
	t.upcoming = slices.Delete(t.upcoming, 0, n)
}

// Data processes a non-control batch, and reports whether its transaction was aborted.
func (t *Transactions) Data(b batch.Batch) (aborted bool) {
	t.advanceTo(b.LastOffset())
	if !b.IsTransactional() {
		return false
	}
	id := b.ProducerID()
	if p := t.aborted[id]; p != nil {
		p.seen = true
		return true
	}
	if t.committed == nil {
		t.committed = map[kafka.ProducerID]struct{}{}
	}
	if _, known := t.committed[id]; !known && len(t.committed) == openMax {
		t.overflowed = true
		return false
	}
	t.committed[id] = struct{}{}
	return false
}

// Marker processes a transaction marker. aborted is the transaction that the marker ends, if it was
// aborted and has a batch in the log. discardable is true if the transaction is known to have no
// batches left, so that the marker is no longer needed.
func (t *Transactions) Marker(b batch.Batch) (aborted *Aborted, discardable bool) {
	t.advanceTo(b.LastOffset())
	id := b.ProducerID()
	if p := t.aborted[id]; p != nil {
		delete(t.aborted, id)
		if p.seen {
			return &p.Aborted, false
		}
		return nil, true
	}
	_, hasBatch := t.committed[id]
	delete(t.committed, id)
	return nil, !hasBatch && !t.overflowed
}
