package coordination

import (
	"testing"

	"odradek/core/batch"
	"odradek/replica/partitions"
)

func TestBatchLimitIncludesStorageLimits(t *testing.T) {
	for _, c := range []struct{ message, segment, want int }{
		{1 << 20, 100 << 20, 1 << 20},
		{8 << 20, 2 << 20, 2 << 20},
		{64 << 20, 100 << 20, 31 << 20},
	} {
		l := coordinatorLog{Hosted: &partitions.Hosted{
			Rules: batch.Rules{MaxMessageBytes: c.message}, SegmentBytes: c.segment}}
		if got := l.BatchBytesMax(); got != c.want {
			t.Errorf("%+v: the limit is %d", c, got)
		}
	}
}
