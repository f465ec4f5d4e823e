package tiering

import (
	"testing"

	"odradek/core/kafka"
	"odradek/core/remote"
)

func TestFutureSegmentsExpire(t *testing.T) {
	const old, now, future = 1000, 1_000_000, 9_000_000
	for name, c := range map[string]struct {
		// times has the newest timestamp and the upload time of each segment.
		times   [][2]kafka.Timestamp
		expired int
	}{
		"by upload":             {[][2]kafka.Timestamp{{future, old}, {old, now}, {future, now}}, 2},
		"with the next":         {[][2]kafka.Timestamp{{future, future}, {old, -1}, {old, old}}, 3},
		"not by a late arrival": {[][2]kafka.Timestamp{{future, -1}, {old, now}}, 0},
		"not past a young one":  {[][2]kafka.Timestamp{{future, -1}, {now, -1}, {old, old}}, 0},
	} {
		age := ageLimit{now: now, limitMs: 5000}
		expired := 0
		for i, times := range c.times {
			e := &remote.Entry{MaxTimestamp: times[0], Uploaded: times[1]}
			if age.defers(e) {
				continue
			}
			if !age.isExceededBy(e) {
				break
			}
			expired = i + 1
		}
		if expired != c.expired {
			t.Errorf("%s: %d segments expire, want %d", name, expired, c.expired)
		}
	}
}
