package compact

import (
	"bytes"
	"strconv"
	"testing"

	"odradek/core/batch"
	"odradek/core/kafka"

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

// distinctKeys returns a batch at base with count distinct keys. If isMalformed is set, its last
// record repeats the first offset.
func distinctKeys(base kafka.Offset, count int32, isMalformed bool) batch.Batch {
	builder := batch.NewBuilder().At(base, 0).Span(count - 1)
	for delta := range count {
		record := batch.Record{Key: []byte(strconv.Itoa(int(delta))), Value: []byte{}}
		if isMalformed && delta == count-1 {
			delta = 0
		}
		builder.AppendAt(delta, 1, record)
	}
	return builder.Build()
}

func TestNoteAddsAllKeysOfABatchOrNone(t *testing.T) {
	for _, count := range []int32{heldKeysMax, heldKeysMax + 3*blockRecords} {
		end := kafka.Offset(count)
		keys, work := NewKeyMap(4<<20, 900_000), new(Work)
		keys.Reset(Secret{1, 2}, 0, end)
		covered, err := keys.Note(distinctKeys(0, count, true), 0, end, work)
		if covered != end || err == nil || keys.Keys() != 0 {
			t.Errorf("%d malformed: %d keys up to %d, %v", count, keys.Keys(), covered, err)
		}
		valid := distinctKeys(0, count, false)
		covered, err = keys.Note(valid, 0, end, work)
		if covered != end || err != nil || keys.Keys() != int64(count) {
			t.Errorf("%d valid: %d keys up to %d, %v", count, keys.Keys(), covered, err)
		}
		small := NewKeyMap(1<<12, 900_000)
		small.Reset(Secret{1, 2}, 0, end)
		covered, err = small.Note(valid, 0, end, work)
		if covered == end || err != nil || small.Keys() != int64(covered) {
			t.Errorf("%d in a small map: %d keys up to %d, %v", count, small.Keys(), covered, err)
		}
	}
}

// An operator moves consumers past the reported batch, so a later one would skip valid records.
func TestTheEarliestMalformedBatchIsReported(t *testing.T) {
	keys := NewKeyMap(1<<10, 900_000)
	keys.Reset(Secret{1, 2}, 0, 20)
	thin := Thinning{Keys: keys, End: 20, Work: new(Work)}
	for _, base := range []kafka.Offset{3, 10} {
		if _, err := thin.Batch(distinctKeys(base, 2, true), false); err != nil {
			t.Fatal(err)
		}
	}
	if m := thin.Malformed; m.Batches != 2 || m.First != 3 || m.Last != 4 {
		t.Errorf("got %+v", m)
	}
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
