package stats

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "odradek/dev/testkit/suite/fixedseed"
)

func TestQuantileErrorBound(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var l Latency
		l.Observe(1000 * time.Hour)
		earlier := l
		micros := rapid.SliceOfN(rapid.Int64Range(0, 1<<microsBits-1), 10, 10).Draw(t, "micros")
		for _, m := range micros {
			l.Observe(time.Duration(m) * time.Microsecond)
		}
		slices.Sort(micros)
		for i, want := range micros {
			got := l.Quantile(int64(i+1)*100, &earlier).Microseconds()
			if got < want || got > want+want/steps {
				t.Fatalf("decile %d is %d, not %d", i+1, got, want)
			}
		}
	})
}
