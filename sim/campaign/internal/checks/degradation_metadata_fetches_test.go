package checks

import (
	"slices"
	"testing"
	"time"

	"odradek/core/kafka"
)

func TestOnlyFullMetadataFetchesExtendADeadline(t *testing.T) {
	batches := []string{"metadata records per batch"}
	fetches := []string{"fetched bytes of metadata"}
	both := slices.Concat(batches, fetches)
	before := []kafka.Offset{40, 20, kafka.NoOffset}
	caughtUp := []kafka.Offset{70, 70, 70}
	for _, c := range []struct {
		name    string
		lowered []string
		after   []kafka.Offset
		want    time.Duration
	}{
		{"production limits", nil, caughtUp, 0},
		{"small batches share a fetch", batches, caughtUp, 0},
		{"a small fetch returns a whole batch", fetches, caughtUp, 0},
		{"one record per fetch", both, caughtUp, 250 * time.Millisecond},
		{"a stuck quorum", both, before, 0},
		{"one node stops and one starts", both, []kafka.Offset{40, kafka.NoOffset, 40}, 0},
	} {
		perFetch := recordsPerMetadataFetch(func(name string, lowest, usual int) int {
			if slices.Contains(c.lowered, name) {
				return lowest
			}
			return usual
		})
		if got := fetchingTime(before, c.after, perFetch); got != c.want {
			t.Errorf("%s: allows %v, want %v", c.name, got, c.want)
		}
	}
}
