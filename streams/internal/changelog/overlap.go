package changelog

import (
	"bytes"

	"odradek/client/gateway"
)

// overlapOffsets is how many offsets before its checkpoint a store reads again. It allows for
// transaction markers.
const overlapOffsets = 16

// overlap checks that local state from an earlier run has the same history as its changelog. A
// cluster that is restored from a backup keeps its topic IDs, and other instances may then write
// different records up to the checkpoint and beyond. So the first restore starts a little early,
// and compares the last records before the checkpoint with the store instead of applying them.
// The check needs those records, and does not cover a store that stays open.
type overlap struct {
	pending bool            // the store has not been compared since it was opened
	differs map[string]bool // the keys whose latest record so far differs from the store
	failed  bool
}

// resumeAt returns the offset from which to read a changelog with the given boundaries.
func (l *changelog) resumeAt(logStartOffset, highWatermark int64) int64 {
	offset := l.checkpoint.Offset
	if !l.overlap.pending || offset <= logStartOffset || offset > highWatermark {
		l.overlap = overlap{}
		return offset
	}
	l.overlap.differs = map[string]bool{}
	return max(offset-overlapOffsets, logStartOffset)
}

// compare checks the records of a batch that precede the checkpoint, and removes them. It reports
// whether the rest of the batch is to be applied. If the store differs, it is unfollowed, so that
// Follow discards it.
func (r *Restorer) compare(l *changelog, batch *gateway.Batch) (bool, error) {
	o, end := &l.overlap, l.checkpoint.Offset
	for ; len(batch.Records) > 0 && batch.Records[0].Offset < end; batch.Records = batch.Records[1:] {
		if err := l.compareRecord(l.store.Spec.InlineIDs(batch.Records[0])); err != nil {
			return false, err
		}
	}
	if batch.Next < end {
		return false, nil
	}
	if batch.GapEnd <= end {
		batch.GapEnd = 0
	}
	if *o = (overlap{failed: len(o.differs) > 0}); o.failed {
		r.Unfollow(l.store)
	}
	return !o.failed, nil
}

func (l *changelog) compareRecord(record gateway.Record) error {
	if record.Key == nil {
		return nil
	}
	key := l.store.Spec.StoredKey(record.Key)
	value, timestamp, found, err := l.store.Committed().Get(key)
	visible := record.Value != nil && max(record.Timestamp, 0) >= l.store.Spec.StartMillis
	equal := found == visible &&
		(!found || bytes.Equal(value, record.Value) && max(timestamp, 0) == max(record.Timestamp, 0))
	if delete(l.overlap.differs, string(key)); !equal {
		l.overlap.differs[string(key)] = true
	}
	return DiskError(err)
}
