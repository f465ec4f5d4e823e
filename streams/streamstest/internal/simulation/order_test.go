package simulation_test

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
	"odradek/streams/streamstest/internal/simulation"
)

// event is an input record of topic "a", "b" or "c". Its value is its index, and so is unique.
type event struct {
	topic string
	record
}

// orderCase pairs a topology with a model in plain Go. The model receives the events in timestamp
// order, and returns the values of the output.
type orderCase struct {
	name   string
	topics []string
	build  func(*streams.Topology) stream
	model  func([]event) []int64
}

// TestOrderCampaign checks that a backlog gives the result of timestamp order across repartition
// topics. It assigns the seeds as TestCampaign does.
func TestOrderCampaign(t *testing.T) {
	runOrderCampaign(t, orderCases(), orderCase.produce)
}

func runOrderCampaign(
	t *testing.T, all []orderCase, produce func(orderCase, *streamstest.Run) []event,
) {
	first, last := 1, suite.Size(1, 3*len(all))
	if n, _ := fmt.Sscanf(os.Getenv("ODRADEK_SEED"), "%d-%d", &first, &last); n == 1 {
		last = first
	}
	for seed := first; seed <= last; seed++ {
		c := all[seed%len(all)]
		t.Run(fmt.Sprint(c.name, "-", seed), func(t *testing.T) {
			t.Setenv("ODRADEK_SEED", fmt.Sprint(seed))
			streamstest.Simulate(t, c.simulation(produce))
		})
	}
}

func (c orderCase) simulation(
	produce func(orderCase, *streamstest.Run) []event,
) streamstest.Simulation {
	var events []event
	s := newFamily(c.name, func(t *streams.Topology) {
		t.LimitTimeAhead(time.Hour)
		to(c.build(t), "out")
	}).Simulation
	s.Input = func(run *streamstest.Run) { events = produce(c, run) }
	s.Check = func(run *streamstest.Run) error {
		var got []int64
		for _, r := range streamstest.Consume(run, "out", streams.String, streams.Decimal) {
			got = append(got, r.Value)
		}
		want := c.model(events)
		slices.Sort(got)
		slices.Sort(want)
		if diff := cmp.Diff(want, got); diff != "" {
			return fmt.Errorf("the output differs from that of timestamp order (-want +got):\n%s", diff)
		}
		return nil
	}
	return s
}

// produce generates the input in the order in which it must take effect. A record whose time is out
// of order, or far in the future, belongs directly after its predecessor in the partition.
func (c orderCase) produce(run *streamstest.Run) (events []event) {
	simulation.Schedule(run, simulation.Incident{Backlog: true})
	keys := 2 + run.Rand.Int64N(7) // few keys leave partitions empty
	wrongTimes := slices.Contains([]string{"stream", "table", "both", "aggregate"}, c.name)
	for i := range int64(120) {
		r := record{Key: bucket(run.Rand.Int64(), keys), Value: i, Time: time.UnixMilli(10 * i)}
		e := event{c.topics[run.Rand.IntN(len(c.topics))], r}
		if wrongTimes && i%7 == 6 {
			e = events[i-1]
			e.Value = i
			e.Time = time.UnixMilli(run.Rand.Int64N(e.Time.UnixMilli()))
			if i%2 == 0 {
				e.Time = e.Time.AddDate(250, 0, 0)
			}
		}
		events = append(events, e)
		streamstest.Produce(run, e.topic, streams.String, streams.Decimal, e.record)
	}
	return events
}

func orderCases() []orderCase {
	ab, abc := []string{"a", "b"}, []string{"a", "b", "c"}
	return []orderCase{
		{"stream", ab, func(t *streams.Topology) stream {
			return lookUp(moved(from(t, "a"), "events"), fromTable(t, "b"))
		}, lookupModel(movedKey, ownKey, replaceRow)},
		{"table", ab, func(t *streams.Topology) stream {
			return lookUp(from(t, "a"), moved(from(t, "b"), "rows").ToTable("rows"))
		}, lookupModel(ownKey, movedKey, replaceRow)},
		{"windows", []string{"a"}, func(t *streams.Topology) stream {
			return windowSums(moved(from(t, "a"), "moved"))
		}, windowModel(movedKey)},
		{"both", ab, func(t *streams.Topology) stream {
			return lookUp(moved(from(t, "a"), "events"), moved(from(t, "b"), "rows").ToTable("rows"))
		}, lookupModel(movedKey, movedKey, replaceRow)},
		{"chain", ab, func(t *streams.Topology) stream {
			rows := from(t, "b").Repartition("first", 4).Filter(outsideGap).Repartition("second", 2)
			return lookUp(from(t, "a"), moved(rows, "rows").ToTable("rows"))
		}, lookupModel(ownKey, filteredKey, replaceRow)},
		{"aggregate", ab, func(t *streams.Topology) stream {
			counts := moved(from(t, "b"), "rows").GroupByKey().Count("counts")
			return lookUp(from(t, "a"), counts.Coalesce())
		}, lookupModel(ownKey, movedKey, func(count, _ int64) int64 { return count + 1 })},
		{"regrouped", ab, regroupedSums, regroupedModel},
		{"stream-join", ab, func(t *streams.Topology) stream {
			within := streams.JoinWindows{Before: 100 * ms, After: 100 * ms, Grace: streams.NoGrace}
			return streams.Join(from(t, "a"), moved(from(t, "b"), "moved"), "join", within, pair)
		}, streamJoinModel},
		{"foreign-key", abc, func(t *streams.Topology) stream {
			return lookUp(from(t, "a"), referencing(t))
		}, foreignKeyModel},
		{"foreign-key-moved", abc, func(t *streams.Topology) stream {
			return lookUp(from(t, "a"), referencing(t).ToStream().Repartition("rows", 0).ToTable("rows"))
		}, foreignKeyModel},
		{"merged-windows", ab, func(t *streams.Topology) stream {
			return windowSums(from(t, "a").Merge(from(t, "b")))
		}, windowModel(ownKey)},
		{"relayed-windows", ab, func(t *streams.Topology) stream {
			type custom struct{ streams.Codec[int64] }
			return windowSums(from(t, "a").Merge(from(t, "b")).WithCodecs(nil, custom{streams.Decimal}))
		}, windowModel(ownKey)},
		{"same-table-twice", ab, func(t *streams.Topology) stream {
			rows := fromTable(t, "b")
			first := streams.LeftJoinTable(from(t, "a"), rows, "first",
				func(v int64, _ *int64) int64 { return v })
			return lookUp(moved(first, "events"), rows)
		}, lookupModel(movedKey, ownKey, replaceRow)},
		{"own-table", []string{"a"}, func(t *streams.Topology) stream {
			in := from(t, "a")
			return lookUp(in, moved(in, "rows").ToTable("rows"))
		}, ownTableModel},
		{"rejoined-branches", []string{"a"}, rejoinedBranches, windowModel(movedKey)},
	}
}

// rejoinedBranches sends half of the records through an additional topic.
func rejoinedBranches(t *streams.Topology) stream {
	in := from(t, "a")
	even := in.Filter(func(_ string, v int64) bool { return v%2 == 0 })
	odd := in.Filter(func(_ string, v int64) bool { return v%2 == 1 })
	return windowSums(moved(even.Merge(odd.Repartition("detour", 0)), "moved"))
}

func ownKey(key string, _ int64) string { return key }
func movedKey(_ string, v int64) string { return bucket(v, 5) }
func replaceRow(_, v int64) int64       { return v }
func outsideGap(_ string, v int64) bool { return v < 30 || v > 80 }

func filteredKey(key string, v int64) string {
	if outsideGap(key, v) {
		return movedKey(key, v)
	}
	return "filtered"
}

func moved(s stream, name string) stream {
	return streams.SelectKey(s, movedKey).WithCodecs(streams.String, streams.Decimal).
		Repartition(name, 0)
}

func lookUp(s stream, rows table) stream {
	return streams.LeftJoinTable(s, rows, "join", func(v int64, row *int64) int64 {
		if row == nil {
			return pair(v, 0)
		}
		return pair(v, *row)
	})
}

func lookupModel(
	eventKey, rowKey func(string, int64) string, fold func(row, v int64) int64,
) func([]event) []int64 {
	return func(events []event) (out []int64) {
		rows := map[string]int64{}
		for _, e := range events {
			if e.topic == "a" {
				out = append(out, pair(e.Value, rows[eventKey(e.Key, e.Value)]))
				continue
			}
			key := rowKey(e.Key, e.Value)
			rows[key] = fold(rows[key], e.Value)
		}
		return out
	}
}

func ownTableModel(events []event) (out []int64) {
	rows := map[string]int64{}
	for _, e := range events {
		out = append(out, pair(e.Value, rows[e.Key]))
		rows[movedKey(e.Key, e.Value)] = e.Value
	}
	return out
}

// windowSums has no grace, so any disorder drops records.
func windowSums(s stream) stream {
	sums := streams.WindowedBy(s.GroupByKey(), streams.TumblingWindows(200*ms).Grace(0)).
		Reduce("sums", sum)
	return streams.SelectKey(sums.ToStream(),
		func(w streams.Windowed[string], _ int64) string { return w.Key })
}

func windowModel(keyOf func(string, int64) string) func([]event) []int64 {
	return func(events []event) (out []int64) {
		sums := map[string]int64{}
		for _, e := range events {
			window := fmt.Sprint(keyOf(e.Key, e.Value), "@", e.Time.UnixMilli()/200)
			sums[window] += e.Value
			out = append(out, sums[window])
		}
		return out
	}
}

func regroupedSums(t *streams.Topology) stream {
	groups := streams.GroupTableBy(fromTable(t, "b").Coalesce(), "groups",
		func(key string, v int64) (string, int64) { return movedKey(key, v), v },
		streams.String, streams.Decimal)
	return lookUp(from(t, "a"), groups.Reduce("sums", sum, func(a, b int64) int64 { return a - b }))
}

func regroupedModel(events []event) (out []int64) {
	rows := map[string]int64{}
	for _, e := range events {
		if e.topic == "b" {
			rows[e.Key] = e.Value
			continue
		}
		var total int64
		for key, v := range rows {
			if movedKey(key, v) == e.Key {
				total += v
			}
		}
		out = append(out, pair(e.Value, total))
	}
	return out
}

func streamJoinModel(events []event) (out []int64) {
	for _, a := range events {
		for _, b := range events {
			partners := a.topic == "a" && b.topic == "b" && a.Key == movedKey(b.Key, b.Value)
			if partners && a.Time.Sub(b.Time).Abs() <= 100*ms {
				out = append(out, pair(a.Value, b.Value))
			}
		}
	}
	return out
}

func referencing(t *streams.Topology) table {
	reference := func(key string, v int64) (string, bool) { return movedKey(key, v), true }
	return streams.JoinForeignKey(fromTable(t, "b"), fromTable(t, "c"), "references", reference, sum,
		streams.Decimal)
}

func foreignKeyModel(events []event) (out []int64) {
	tables := map[string]map[string]int64{"b": {}, "c": {}}
	for _, e := range events {
		if e.topic != "a" {
			tables[e.topic][e.Key] = e.Value
			continue
		}
		l, hasLeft := tables["b"][e.Key]
		r, hasRight := tables["c"][movedKey(e.Key, l)]
		if hasLeft && hasRight {
			out = append(out, pair(e.Value, l+r))
		} else {
			out = append(out, pair(e.Value, 0))
		}
	}
	return out
}
