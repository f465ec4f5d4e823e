package compact

import (
	"bytes"
	"testing"

	"odradek/core/batch"

	"pgregory.net/rapid"
)

// Whatever the records of a batch are, a pass gets past it. If they are malformed, the pass retains
// the batch, and the earlier record of its key.
//
//soak:random
func TestAMalformedBatchSupersedesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		key := []byte("k")
		builder := batch.NewBuilder()
		builder.Append(1, key, []byte("earlier"))
		earlier := builder.Build()
		builder = batch.NewBuilder().At(1, 0)
		for range 3 {
			builder.Append(1, key, nil, batch.Header{Key: "h"})
		}
		later := builder.Build()
		records := later.RecordBytes()
		for range rapid.IntRange(1, 3).Draw(t, "changes") {
			records[rapid.IntRange(0, len(records)-1).Draw(t, "at")] = rapid.Byte().Draw(t, "byte")
		}

		end := later.NextOffset()
		keys, work := NewKeyMap(1<<10, 900_000), new(Work)
		keys.Reset(Secret{1, 2}, 0, end)
		for _, b := range []batch.Batch{earlier, later} {
			if covered, _ := keys.Note(b, 0, end, work); covered != b.NextOffset() {
				t.Fatalf("the key map ends at %d instead of %d", covered, b.NextOffset())
			}
		}
		thin := Thinning{Keys: keys, End: end, Work: work, Now: 5}
		first, _ := thin.Batch(earlier, false)
		second, err := thin.Batch(later, false)
		if err != nil || (thin.Malformed.Batches == 0) != isWellFormed(later) {
			t.Fatalf("got %v and %+v", err, thin.Malformed)
		}
		if !isWellFormed(later) && (!bytes.Equal(first, earlier) || !bytes.Equal(second, later)) {
			t.Fatal("a record is lost")
		}
	})
}

// isWellFormed reports whether a consumer can read a record at each offset of b.
func isWellFormed(b batch.Batch) bool {
	records := b.Records(batch.Limits{})
	for next := b.BaseOffset(); records.Next(); next++ {
		if b.Offset(records.Record()) != next {
			return false
		}
	}
	return records.Err() == nil
}
