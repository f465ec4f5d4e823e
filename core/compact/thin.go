package compact

import (
	"math"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
)

// Stats counts the records and bytes that a Thinning has read and retained.
type Stats struct {
	RecordsRead, RecordsKept int64
	BytesRead, BytesKept     int64
	// Keyless counts the records dropped because they have no key. A topic can contain such records if
	// they were written before compaction was enabled.
	Keyless int64
}

// Malformed describes the batches that a Thinning has retained unchanged, because their records
// cannot be decoded or contradict their header.
type Malformed struct {
	Batches int64
	// First and Last are the offsets of the earliest such batch, inclusive, and Cause is its defect.
	First, Last kafka.Offset
	Cause       error
}

// Thinning is one compaction pass, which filters a log's batches in order from the start. Its key
// map and time stay fixed during the pass.
type Thinning struct {
	// Keys holds the latest offset of each key in the dirty section before End.
	Keys *KeyMap
	// End is the first offset that Keys does not cover. Records from End on are retained.
	End kafka.Offset
	// Now is the wall time of the pass.
	Now kafka.Timestamp
	// DeleteRetentionMs is delete.retention.ms.
	DeleteRetentionMs int64
	// Work is scratch memory.
	Work *Work
	// Hold keeps tombstones and markers past their delete horizon. It may change between batches.
	Hold bool
	// Replicated is set if the batches from offset FirstDirty on may carry a delete horizon that
	// another replica set. The pass replaces such a horizon with a new one. Until now this replica has
	// served the values that the tombstones delete, so its consumers still need delete.retention.ms to
	// see the tombstones.
	Replicated bool
	FirstDirty kafka.Offset

	// Held is set once a tombstone or marker has been kept only because of Hold. ExpiredEnd is the
	// offset after the last batch from which an expired tombstone or marker was removed.
	Held       bool
	ExpiredEnd kafka.Offset

	Stats     Stats
	Malformed Malformed
	// Transactions tracks the log's transactions. Call its Expect method before passing the batches.
	Transactions Transactions
	// Left lists the aborted transactions whose markers have been processed and that may still have
	// batches, even empty ones. The log's transaction index must keep them.
	Left []Aborted
}

// Batch filters the log's next batch. It returns b if nothing changes, nil if no record remains,
// and otherwise a new batch, valid until the next call, with fewer records or a new delete horizon.
// If retainEmpty is set, it returns an empty batch instead of nil. An error, which comes from
// package batch, means that b is an unreadable control batch; the caller must not drop it.
//
// Source: Kafka's MemoryRecords.filterTo, Cleaner.shouldRetainRecord.
func (t *Thinning) Batch(b batch.Batch, retainEmpty bool) (batch.Batch, error) {
	var retained batch.Batch
	var err error
	if b.IsControl() {
		retained, err = t.control(b)
	} else {
		retained = t.data(b)
	}
	if err != nil {
		return nil, err
	}
	switch {
	case retained != nil || !retainEmpty:
	case b.RecordCount() == 0:
		retained = b // already emptied by an earlier pass
	default:
		retained = b.Emptied()
	}
	t.Stats.RecordsRead += int64(b.RecordCount())
	t.Stats.BytesRead += int64(len(b))
	if retained != nil {
		assert.That(retained.BaseOffset() == b.BaseOffset() && retained.LastOffset() == b.LastOffset(),
			"compaction preserves a batch's offset range")
		t.Stats.RecordsKept += int64(retained.RecordCount())
		t.Stats.BytesKept += int64(len(retained))
	}
	return retained, nil
}

// control filters a control batch.
func (t *Thinning) control(b batch.Batch) (batch.Batch, error) {
	if b.RecordCount() == 0 {
		return nil, nil // emptied by an earlier pass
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
	aborted, discardable := t.Transactions.Marker(b)
	if aborted != nil {
		t.Left = append(t.Left, *aborted)
	}
	if b.HasDeleteHorizon() && t.mayBeCopied(b) {
		return t.withHorizon(b)
	}
	if !discardable {
		return b, nil
	}
	horizon, hasHorizon := b.DeleteHorizon()
	if hasHorizon && t.Now >= horizon && t.expire(b) {
		return nil, nil
	}
	if hasHorizon {
		return b, nil
	}
	return t.withHorizon(b)
}

// mayBeCopied reports whether another replica may have set the batch's delete horizon.
func (t *Thinning) mayBeCopied(b batch.Batch) bool {
	return t.Replicated && b.LastOffset() >= t.FirstDirty
}

// expire reports whether to remove a tombstone or marker whose horizon has passed. It updates Held
// or ExpiredEnd accordingly.
func (t *Thinning) expire(b batch.Batch) bool {
	if t.Hold {
		t.Held = true
		return false
	}
	t.ExpiredEnd = b.NextOffset()
	return true
}

// withHorizon returns the marker batch b with a new delete horizon.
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

// data filters a batch of client records.
func (t *Thinning) data(b batch.Batch) batch.Batch {
	if t.Transactions.Data(b) {
		return nil
	}
	if b.BaseOffset() >= t.End {
		return b // retained without reading its records
	}
	horizon, hasHorizon := b.DeleteHorizon()
	hasHorizon = hasHorizon && !t.mayBeCopied(b)
	horizonPassed := hasHorizon && t.Now >= horizon
	w := t.Work
	w.selected.Clear()
	tombstones := false
	outlines := b.Outlines(&w.codecs, batch.DefaultDecompressedMax)
	for block := outlines.Next(w.outlines[:]); len(block) > 0; block = outlines.Next(w.outlines[:]) {
		w.hashKeys(t.Keys, block)
		for i := range block {
			keeps, tombstone := t.keeps(b, &block[i], w.prints[i], horizonPassed)
			if keeps || w.selected.Full() {
				w.selected.Keep(&block[i])
				tombstones = tombstones || tombstone
			}
		}
	}
	count, needsHorizon := w.selected.Count(), !hasHorizon && tombstones
	switch {
	case outlines.Err() != nil:
		if t.Malformed.Batches == 0 {
			t.Malformed = Malformed{First: b.BaseOffset(), Last: b.LastOffset(), Cause: outlines.Err()}
		}
		t.Malformed.Batches++
		return b
	case count == 0:
		return nil
	case count == b.RecordCount() && !needsHorizon:
		return b
	case needsHorizon:
		return w.thin(b, &outlines, t.horizon())
	}
	return w.thin(b, &outlines, kafka.NoTimestamp)
}

// keeps reports whether to retain a record, and whether the record is both a tombstone and the
// latest for its key. horizonPassed is set if the batch's delete horizon has passed.
func (t *Thinning) keeps(
	b batch.Batch, o *batch.Outline, f fingerprint, horizonPassed bool,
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
	return !o.Tombstone || !horizonPassed || !t.expire(b), o.Tombstone
}

// horizon returns Now plus delete.retention.ms, saturating on overflow.
func (t *Thinning) horizon() kafka.Timestamp {
	if int64(t.Now) > math.MaxInt64-t.DeleteRetentionMs {
		return math.MaxInt64
	}
	return t.Now + kafka.Timestamp(t.DeleteRetentionMs)
}
