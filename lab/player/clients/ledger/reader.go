package ledger

import (
	"slices"
	"time"
)

// Reader is the unit that should process each record once: a group, or a consumer without one.
type Reader struct {
	ledger     *Ledger
	group      string
	consumers  []string
	deliveries []delivery
	seen       map[Copy]bool
	subscribed map[Partition]bool
	// progress has the subscribed partitions in which a consumer has had a position.
	progress map[Partition]*progress
}

// Copy is a record at an offset.
type Copy struct {
	Record *Record
	Offset int64
}

// Position is the next offset that a consumer reads. Epoch is the leader epoch of the record before
// it, or -1 if the consumer has not read that record.
type Position struct {
	Offset int64
	Epoch  int32
}

type delivery struct {
	Copy
	consumer string
	at       time.Duration
	repeated bool
}

// progress is a reader's way through one partition.
type progress struct {
	// first is the log start offset at the time of the reader's first position.
	first int64
	// positions has the latest position of each consumer since the last TakeOver.
	positions map[string]Position
}

// AddConsumer returns the reader to which a new consumer belongs. group may be empty.
func (l *Ledger) AddConsumer(name, group string) *Reader {
	for _, r := range l.readers {
		if group != "" && r.group == group {
			r.consumers = append(r.consumers, name)
			return r
		}
	}
	r := &Reader{
		ledger:     l,
		group:      group,
		consumers:  []string{name},
		seen:       map[Copy]bool{},
		subscribed: map[Partition]bool{},
		progress:   map[Partition]*progress{},
	}
	l.readers = append(l.readers, r)
	return r
}

// Subscribe notes partitions that the reader should process, whether or not it ever reaches them.
func (r *Reader) Subscribe(partitions ...Partition) {
	for _, p := range partitions {
		r.subscribed[p] = true
	}
}

// TakeOver discards the positions of a partition's former owners. Call it before a new owner's
// first Move.
func (r *Reader) TakeOver(p Partition) {
	if r.progress[p] != nil {
		clear(r.progress[p].positions)
	}
}

// Deliver notes that a consumer has processed a record, and reports whether that is a redelivery.
func (r *Reader) Deliver(consumer string, c Copy) (repeated bool) {
	repeated = r.seen[c]
	r.seen[c] = true
	r.deliveries = append(r.deliveries, delivery{c, consumer, r.ledger.cluster.Now(), repeated})
	return repeated
}

// Move notes that a consumer is done with everything below a position.
func (r *Reader) Move(consumer string, p Partition, to Position) {
	if r.progress[p] == nil {
		first := r.ledger.logStart(p, to.Offset)
		r.progress[p] = &progress{first: first, positions: map[string]Position{}}
	}
	r.progress[p].positions[consumer] = to
}

// logStart returns the offset of the first record that is not deleted, but at most limit.
func (l *Ledger) logStart(p Partition, limit int64) int64 {
	if limit == 0 {
		return 0
	}
	entries, _ := l.cluster.Log(p) // without a leader, limit is the only bound
	for _, e := range entries {
		if !e.Deleted {
			return min(e.Offset, limit)
		}
	}
	return limit
}

// Read returns the records that a consumer has processed, in order and across its restarts.
func (r *Reader) Read(consumer string) (records []*Record) {
	for _, d := range r.deliveries {
		if d.consumer == consumer {
			records = append(records, d.Record)
		}
	}
	return records
}

// Deliveries counts the processed records, and those among them that the same reader had already
// processed at the same offset.
func (l *Ledger) Deliveries(f Filter) (consumed, redelivered int) {
	for _, r := range l.selectReaders(f) {
		for _, d := range r.deliveries {
			if !f.matches(d.Record) || (f.Consumer != "" && f.Consumer != d.consumer) {
				continue
			}
			consumed++
			if d.repeated {
				redelivered++
			}
		}
	}
	return consumed, redelivered
}

// Skipped counts the records that a reader has moved past without processing them. It fails if a
// log is unavailable. Exempt are the records in open or aborted transactions, those removed by
// compaction, and those deleted before the reader had a position.
func (l *Ledger) Skipped(f Filter) (skipped int, err error) {
	for _, p := range sortedPartitions(l.written(f)) {
		readers := slices.DeleteFunc(l.selectReaders(f), func(r *Reader) bool {
			return r.progress[p] == nil
		})
		if len(readers) == 0 {
			continue
		}
		entries, err := l.cluster.Log(p)
		if err != nil {
			return 0, err
		}
		for _, r := range readers {
			skipped += r.countSkipped(r.progress[p], entries, f)
		}
	}
	return skipped, nil
}

func (r *Reader) countSkipped(p *progress, entries []Entry, f Filter) (skipped int) {
	for _, e := range entries {
		precedesReader := e.Deleted && e.Offset < p.first
		exempt := e.Aborted || e.Open || e.Compacted || precedesReader
		if !exempt && f.matches(e.Record) && !r.seen[Copy{e.Record, e.Offset}] && p.hasPassed(e) {
			skipped++
		}
	}
	return skipped
}

// hasPassed reports whether a consumer is beyond an entry. A position from an older epoch than the
// entry's does not count, because its consumer is yet to detect the truncation and go back.
func (p *progress) hasPassed(e Entry) bool {
	for _, at := range p.positions {
		if e.Offset < at.Offset && (at.Epoch < 0 || e.Epoch <= at.Epoch) {
			return true
		}
	}
	return false
}

func (l *Ledger) selectReaders(f Filter) (readers []*Reader) {
	for _, r := range l.readers {
		hasConsumer := f.Consumer == "" || slices.Contains(r.consumers, f.Consumer)
		if hasConsumer && (f.Group == "" || f.Group == r.group) {
			readers = append(readers, r)
		}
	}
	return readers
}
