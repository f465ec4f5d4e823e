package tiered

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/remote"
)

// Producer 7 aborts a transaction that began earlier, commits the next, and aborts a third after
// the segment. Two responses list the first one.
func TestACopiedSegmentListsEachAbortOnce(t *testing.T) {
	f := fetched{next: 20, aborted: []kmsg.FetchResponseTopicPartitionAbortedTransaction{
		{ProducerID: 7, FirstOffset: 3}, {ProducerID: 7, FirstOffset: 3},
		{ProducerID: 7, FirstOffset: 17}, {ProducerID: 7, FirstOffset: 25},
		{ProducerID: 8, FirstOffset: 30}}}
	for i, marker := range []batch.Batch{
		batch.BuildMarker(batch.Abort, batch.TransactionMarker{}, 7, 0, 1),
		batch.BuildMarker(batch.Commit, batch.TransactionMarker{}, 7, 0, 1),
	} {
		marker.SetBaseOffset(kafka.Offset(12 + 3*i))
		f.batches = append(f.batches, marker...)
	}
	want := []remote.AbortedTransaction{{ProducerID: 7, FirstOffset: 3, LastOffset: 12},
		{ProducerID: 7, FirstOffset: 17, LastOffset: 20}}
	if got := f.segment().Aborted; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
