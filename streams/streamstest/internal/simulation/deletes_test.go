package simulation_test

import (
	"fmt"
	"maps"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

// selecting keeps the changes of "c" in a table, and sums "a" and "b" through relay topics. Its
// versions have equal results, but run the given number of filters before those topics.
func selecting(t *streams.Topology, leading int) {
	type row struct{ n int64 }
	rows := func(topic string) *streams.Stream[string, row] {
		s := from(t, topic)
		for i, keep := range []func(string, int64) bool{
			func(_ string, n int64) bool { return n%3 != 0 },
			func(_ string, n int64) bool { return n%3 != 2 },
		} {
			if i == leading {
				s = streams.MapValues(s, func(n int64) int64 { return n })
			}
			s = s.Filter(keep)
		}
		return streams.MapValues(s, func(n int64) row { return row{n} })
	}
	add := func(_ string, r row, total int64) int64 { return total + r.n }
	merged := rows("a").Merge(rows("b")).
		Filter(func(key string, _ row) bool { return key != "k0" }).GroupByKey()
	to(streams.Aggregate(merged, "sums", nil, add, streams.Decimal).ToStream(), "sums")
	changes := streams.MapValues(rows("c"), func(r row) int64 { return r.n })
	to(changes.WithCodecs(nil, streams.Decimal).ToTable("rows").ToStream(), "rows")
}

func isSelected(n int64) bool { return n%3 == 1 }

func checkSelected(run *streamstest.Run) error {
	read := func(topic string) []record {
		return streamstest.Consume(run, topic, streams.String, streams.Decimal)
	}
	latest := func(topic string, keep func(int64) bool) map[string]int64 {
		rows := map[string]int64{}
		for _, r := range read(topic) {
			if r.NullValue {
				delete(rows, r.Key)
			} else if !r.NullKey && keep(r.Value) {
				rows[r.Key] = r.Value
			}
		}
		return rows
	}
	all := func(int64) bool { return true }
	if got, want := latest("rows", all), latest("c", isSelected); !maps.Equal(got, want) {
		return fmt.Errorf("the rows are %v, want %v", got, want)
	}
	sums := map[string]int64{}
	for _, r := range append(read("a"), read("b")...) {
		if !r.NullKey && r.Key != "k0" && isSelected(r.Value) {
			sums[r.Key] += r.Value
		}
	}
	if got := latest("sums", all); len(got) == 0 || !maps.Equal(got, sums) {
		return fmt.Errorf("the sums are %v, want %v", got, sums)
	}
	return nil
}

func TestSelectedDeletesAndRelays(t *testing.T) {
	suite.LongOnly(t)
	leading := func(filters int) part { return func(t *streams.Topology) { selecting(t, filters) } }
	for _, filters := range [][2]int{{2, 0}, {1, 2}} {
		f := newFamily("app", leading(filters[0]), "a", "b", "c")
		f.Upgrade = version(leading(filters[1]))
		f.Check = checkSelected
		f.Seeds = 1
		streamstest.Simulate(t, f.Simulation)
	}
}
