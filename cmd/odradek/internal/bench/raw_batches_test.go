package bench

import (
	"math"
	"testing"
)

// A batch fills its size limit and has at least one record.
func TestBuildBatch(t *testing.T) {
	for _, c := range []struct{ batch, value, records int }{
		{10, 100, 1}, {1000, 100, 8}, {1 << 20, 1024, 1014}} {
		built, records := buildBatch(c.batch, c.value)
		if records != int64(c.records) || c.batch > 10 && len(built) > c.batch {
			t.Errorf("%d records in %d bytes for %+v", records, len(built), c)
		}
	}
}

func TestBatchCountRoundsUp(t *testing.T) {
	for bytes, want := range map[int64]int64{1: 1, 8: 1, 9: 2, math.MaxInt64: 1 << 60} {
		if got := batchCount(make([]byte, 8), bytes); got != want {
			t.Errorf("got %d batches for %d bytes, want %d", got, bytes, want)
		}
	}
}
