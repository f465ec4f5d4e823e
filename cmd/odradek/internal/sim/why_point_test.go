package sim

import (
	"slices"
	"testing"

	"odradek/core/kafka"
)

func TestInterval(t *testing.T) {
	for _, c := range []struct{ same, runs, low, high int }{
		{0, 8, 0, 324}, {8, 8, 676, 1000}, {5, 10, 237, 763}, {1, 1, 207, 1000},
		{81, 263, 255, 366}, {500_000, 1_000_000, 499, 501}, {0, 0, 1000, 1000},
	} {
		low, high := whyPoint{Runs: c.runs, Same: c.same}.Interval()
		if low != c.low || high != c.high {
			t.Errorf("%d of %d: got %d-%d, want %d-%d", c.same, c.runs, low, high, c.low, c.high)
		}
	}
}

func TestFindRises(t *testing.T) {
	for _, c := range []struct {
		name string
		runs int
		same []int
		want [][2]kafka.Instant
	}{
		{"noise", 8, []int{2, 5, 1, 6, 3}, nil},
		{"a step", 16, []int{0, 1, 0, 16, 16}, [][2]kafka.Instant{{2, 3}}},
		{"two steps", 40, []int{0, 20, 21, 40}, [][2]kafka.Instant{{0, 1}, {2, 3}}},
		{"a slope", 8, []int{0, 0, 2, 4, 6, 6}, [][2]kafka.Instant{{1, 4}}},
		{"a fall between rises", 16, []int{0, 14, 1, 16}, [][2]kafka.Instant{{0, 1}, {2, 3}}},
		{"significant but small", 1000, []int{0, 100}, nil},
	} {
		var points []whyPoint
		for i, same := range c.same {
			points = append(points, whyPoint{At: kafka.Instant(i), Runs: c.runs, Same: same})
		}
		var got [][2]kafka.Instant
		for _, r := range findRises(points) {
			got = append(got, [2]kafka.Instant{r.From.At, r.To.At})
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
