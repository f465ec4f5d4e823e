package storage

import (
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// The second batch originally had offset 224, below the log start offset of 225. A bit flip has
// changed its base offset to 226, but it must not count as live.
func TestDeletedBatchWithFlippedOffsetIsNotLive(t *testing.T) {
	var all []storedBatch
	for position, base := range []kafka.Offset{223, 226, 225, 226} {
		b := batch.NewBuilder()
		b.Append(1, nil, nil)
		all = append(all, storedBatch{Batch: b.At(base, 1).Build(), position: position})
	}
	var positions []int
	for _, b := range liveBatches(all, 225, 227) {
		positions = append(positions, b.position)
	}
	if !slices.Equal(positions, []int{2, 3}) {
		t.Errorf("the batches at %v are live, want 2 and 3", positions)
	}
}
