package compact

import (
	"encoding/binary"
	"testing"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// keyedBatches returns batches of records with 100-byte values and at most keys distinct keys.
func keyedBatches(batches, keys int) (log []batch.Batch) {
	next, chance := kafka.Offset(0), uint64(1)
	for range batches {
		b := batch.NewBuilder().At(next, 0)
		for range 140 {
			chance = chance*6364136223846793005 + 1442695040888963407
			key := binary.BigEndian.AppendUint64(nil, chance>>33%uint64(keys))
			b.Append(1_700_000_000_000, key, make([]byte, 100))
		}
		built := b.Build()
		log, next = append(log, built), built.NextOffset()
	}
	return log
}

// Neither building the key map nor filtering allocates per batch or per record.
func TestAPassAllocatesNothing(t *testing.T) {
	log := keyedBatches(20, 200)
	end := log[len(log)-1].NextOffset()
	keys, work := NewKeyMap(1<<20, 900_000), new(Work)
	thin := Thinning{Keys: keys, End: end, Work: work}
	if got := testing.AllocsPerRun(10, func() {
		keys.Reset(Secret{1, 2}, 0, end)
		for _, b := range log {
			if _, err := keys.Note(b, 0, end, work); err != nil {
				t.Fatal(err)
			}
			if _, err := thin.Batch(b, false); err != nil {
				t.Fatal(err)
			}
		}
	}); got > 1 { // one allocation for the map's short last chunk
		t.Errorf("%v allocations for %d batches", got, len(log))
	}
	if thin.Stats.RecordsKept == 0 || thin.Stats.RecordsKept == thin.Stats.RecordsRead {
		t.Errorf("nothing was taken out, or everything: %+v", thin.Stats)
	}
}

// BenchmarkPass measures the cost per record of a pass whose key map exceeds the CPU cache.
func BenchmarkPass(b *testing.B) {
	log := keyedBatches(20_000, 1_000_000)
	end := log[len(log)-1].NextOffset()
	keys, work := NewKeyMap(64<<20, 900_000), new(Work)
	thin := Thinning{Keys: keys, End: end, Work: work}
	for _, step := range []struct {
		name string
		do   func(batch.Batch) error
	}{
		{"note", func(one batch.Batch) error { _, err := keys.Note(one, 0, end, work); return err }},
		{"thin", func(one batch.Batch) error { _, err := thin.Batch(one, false); return err }},
	} {
		b.Run(step.name, func(b *testing.B) {
			b.ReportAllocs()
			for i := 0; i < b.N; i += 140 {
				at := i / 140 % len(log)
				if step.name == "note" && at == 0 {
					keys.Reset(Secret{1, 2}, 0, end)
				}
				if err := step.do(log[at]); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
