package mirror

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestFirstRemovedLooksPastAbortedRecords(t *testing.T) {
	log := &partitionLog{to: 8,
		window: []*kgo.Record{{Offset: 1}, {Offset: 2}, {Offset: 4}, {Offset: 5}}}
	for gap, want := range map[[2]int64]int64{{1, 5}: 3, {0, 5}: 0, {1, 2}: 2, {4, 8}: 6} {
		if got, err := log.FirstRemoved(t.Context(), gap[0], gap[1]); got != want || err != nil {
			t.Errorf("offsets %v: got %d %v, want %d", gap, got, err, want)
		}
	}
}
