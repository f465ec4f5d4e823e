package compact

import (
	"math"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
)

// Stats count what a Thinning has seen and left.
type Stats struct {
	RecordsRead, RecordsKept int64
	BytesRead, BytesKept     int64
	// Keyless are the records without a key, which are dropped: a topic that became
	// a compacted one may have them.
	Keyless int64
}

// Thinning takes records out of the batches of a log, from its first on. What it
// was told of time and of the map holds for all of one pass.
type Thinning struct {
	// Keys holds the newest offset of each key in the dirty part below End.
	Keys *KeyMap
	// End is the first offset that the map knows nothing of: records from there on
	// stay.
	End kafka.Offset
	// Now is the wall time of the pass.
	Now kafka.Timestamp
	// DeleteRetentionMs is delete.retention.ms.
	DeleteRetentionMs int64
	// Work is working memory.
	Work *Work
	// Hold keeps tombstones and markers past their delete horizon. It may change between batches.
	Hold bool
	// Replicated says that batches from FirstDirty on may carry another replica's delete horizon.
	// It is set again, because this log's readers could see the deleted records until now.
	Replicated bool
	FirstDirty kafka.Offset

	// Held is set once Hold has kept a record. ExpiredEnd is the offset after the last batch from
	// which a tombstone or a marker has expired.
	Held       bool
	ExpiredEnd kafka.Offset

	Stats Stats
	// Transactions are to Expect what was aborted before the batches come.
	Transactions Transactions
	// Left are the aborted transactions whose end markers have passed and that have left
	// batches, even empty ones: the log's index has to go on naming them.
	Left []Aborted
}

// Batch is what stays of the log's next batch: the batch itself, one with fewer
// records or another base time, which is valid until the next call, or nil. With stays
// it is never nil: a batch that would go is emptied. The error wraps one of package
// batch's: the batch can't be read, and nothing may be made of it.
//
// Source: Kafka's MemoryRecords.filterTo, Cleaner.shouldRetainRecord.
func (t *Thinning) Batch(b batch.Batch, stays bool) (batch.Batch, error) {
	var left batch.Batch
	var err error
	if b.IsControl() {
		left, err = t.control(b)
	} else {
		left, err = t.data(b)
	}
	if err != nil {
		return nil, err
	}
	switch {
	case left != nil || !stays:
	case b.RecordCount() == 0:
		left = b // as it was left before
	default:
		left = b.Emptied()
	}
	t.Stats.RecordsRead += int64(b.RecordCount())
	t.Stats.BytesRead += int64(len(b))
	if left != nil {
		assert.That(left.BaseOffset() == b.BaseOffset() && left.LastOffset() == b.LastOffset(),
			"compaction preserves a batch's offset range")
		t.Stats.RecordsKept += int64(left.RecordCount())
		t.Stats.BytesKept += int64(len(left))
	}
	return left, nil
}

// control is what stays of a batch of control records.
func (t *Thinning) control(b batch.Batch) (batch.Batch, error) {
	if b.RecordCount() == 0 {
		return nil, nil // its records went before
	}
	records := b.Records(batch.Limits{Codecs: &t.Work.codecs})
	if !records.Next() {
		return nil, records.Err()
	}
	kind, err := batch.ReadControl(records.Record())
	if err != nil {
		return nil, err
	}
	if kind != batch.Commit && kind != batch.Abort {
		return b, nil
	}
	aborted, ofNothing := t.Transactions.Marker(b)
	if aborted != nil {
		t.Left = append(t.Left, *aborted)
	}
	if b.HasDeleteHorizon() && t.mayBeCopied(b) {
		return t.withHorizon(b)
	}
	if !ofNothing {
		return b, nil
	}
	horizon, begun := b.DeleteHorizon()
	if begun && t.Now >= horizon && t.expire(b) {
		return nil, nil
	}
	if begun {
		return b, nil
	}
	return t.withHorizon(b)
}

// mayBeCopied reports whether a batch's delete horizon may be another replica's.
func (t *Thinning) mayBeCopied(b batch.Batch) bool {
	return t.Replicated && b.LastOffset() >= t.FirstDirty
}

// expire reports whether to remove a tombstone or marker whose horizon has passed, and records it.
func (t *Thinning) expire(b batch.Batch) bool {
	if t.Hold {
		t.Held = true
		return false
	}
	t.ExpiredEnd = b.NextOffset()
	return true
}

// withHorizon is a marker with a delete horizon that counts from now.
func (t *Thinning) withHorizon(b batch.Batch) (batch.Batch, error) {
	w := t.Work
	outlines := b.Outlines(&w.codecs, batch.DefaultDecompressedMax)
	w.selected.Clear()
	for _, o := range outlines.Next(w.outlines[:]) {
		w.selected.Keep(&o)
	}
	if outlines.Err() != nil {
		return nil, outlines.Err()
	}
	return w.thin(b, &outlines, t.horizon()), nil
}

// data is what stays of a batch of a client's records.
func (t *Thinning) data(b batch.Batch) (batch.Batch, error) {
	if t.Transactions.Data(b) {
		return nil, nil
	}
	if b.BaseOffset() >= t.End {
		return b, nil // as it is, without a look at its records
	}
	horizon, begun := b.DeleteHorizon()
	begun = begun && !t.mayBeCopied(b)
	over := begun && t.Now >= horizon
	w := t.Work
	w.selected.Clear()
	tombstones := false
	outlines := b.Outlines(&w.codecs, batch.DefaultDecompressedMax)
	for some := outlines.Next(w.outlines[:]); len(some) > 0; some = outlines.Next(w.outlines[:]) {
		w.print(t.Keys, some)
		for i := range some {
			keeps, tombstone := t.keeps(b, &some[i], w.prints[i], over)
			if keeps || w.selected.Full() {
				w.selected.Keep(&some[i])
				tombstones = tombstones || tombstone
			}
		}
	}
	count, changes := w.selected.Count(), !begun && tombstones
	switch {
	case outlines.Err() != nil:
		return nil, outlines.Err()
	case count == 0:
		return nil, nil
	case count == b.RecordCount() && !changes:
		return b, nil
	case changes:
		return w.thin(b, &outlines, t.horizon()), nil
	}
	return w.thin(b, &outlines, kafka.NoTimestamp), nil
}

// keeps reports whether a record stays, and whether it stays as a tombstone that has
// done its work. over is set when the time of the batch's tombstones is.
func (t *Thinning) keeps(
	b batch.Batch, o *batch.Outline, f fingerprint, over bool,
) (keeps, tombstone bool) {
	offset := b.BaseOffset() + kafka.Offset(o.OffsetDelta)
	if offset >= t.End {
		return true, false
	}
	if o.Key == nil {
		t.Stats.Keyless++
		return false, false
	}
	if offset < t.Keys.newest(f) {
		return false, false
	}
	return !o.Tombstone || !over || !t.expire(b), o.Tombstone
}

// horizon is the delete horizon of what is found to be due now.
func (t *Thinning) horizon() kafka.Timestamp {
	if int64(t.Now) > math.MaxInt64-t.DeleteRetentionMs {
		return math.MaxInt64
	}
	return t.Now + kafka.Timestamp(t.DeleteRetentionMs)
}
