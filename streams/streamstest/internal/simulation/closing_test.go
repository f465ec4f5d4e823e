package simulation_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
	"odradek/streams/streamstest/internal/simulation"
)

// TestClosingCampaign checks that filtered records close everything, and make no record late.
func TestClosingCampaign(t *testing.T) {
	runOrderCampaign(t, closingCases(), produceRare)
}

// produceRare generates a backlog, which ends with later records that isRare drops.
func produceRare(c orderCase, run *streamstest.Run) (events []event) {
	simulation.Schedule(run, simulation.Incident{Backlog: true})
	keys := 2 + run.Rand.Int64N(7)
	for i := range int64(160) {
		r := record{Key: bucket(run.Rand.Int64(), keys), Value: i, Time: time.UnixMilli(10 * i)}
		if i >= 160-keys {
			r.Key = bucket(i, keys)
			r.Time = r.Time.Add(time.Minute)
		}
		if isRare(r.Key, r.Value) {
			events = append(events, event{"a", r})
		}
		streamstest.Produce(run, "a", streams.String, streams.Decimal, r)
	}
	return events
}

func isRare(_ string, v int64) bool { return v < 140 && v%3 == 1 }

func closingCases() []orderCase {
	rare := func(t *streams.Topology) stream { return from(t, "a").Filter(isRare) }
	a := []string{"a"}
	return []orderCase{
		{"same-task", a, func(t *streams.Topology) stream {
			return finalSums(rare(t), "sums", 200*ms)
		}, finalModel(ownKey, 0)},
		{"moved", a, func(t *streams.Topology) stream {
			return finalSums(moved(rare(t), "moved"), "sums", 200*ms)
		}, finalModel(movedKey, 0)},
		{"moved-twice", a, func(t *streams.Topology) stream {
			return finalSums(moved(rare(t).Repartition("first", 4), "moved"), "sums", 200*ms)
		}, finalModel(movedKey, 0)},
		{"chained", a, func(t *streams.Topology) stream {
			first := finalSums(moved(rare(t), "moved"), "first", 50*ms)
			return finalSums(first, "second", 10*time.Second)
		}, func(events []event) []int64 {
			sums := map[string]int64{}
			for _, e := range events {
				sums[movedKey(e.Key, e.Value)] += e.Value
			}
			return slices.Collect(maps.Values(sums))
		}},
		{"unmatched", a, func(t *streams.Topology) stream {
			within := streams.JoinWindows{After: 100 * ms, Grace: streams.NoGrace}
			unmatched := streams.LeftJoin(moved(rare(t), "moved"), from(t, "b"), "join", within,
				func(v int64, _ *int64) int64 { return v })
			return finalSums(unmatched, "sums", 200*ms)
		}, finalModel(movedKey, 0)},
		{"timers", a, func(t *streams.Topology) stream {
			return finalSums(delayed(moved(rare(t), "moved"), 300*ms), "sums", 200*ms)
		}, finalModel(movedKey, 300)},
	}
}

func finalSums(s stream, name string, size time.Duration) stream {
	grouped := s.WithCodecs(streams.String, streams.Decimal).GroupByKey()
	sums := streams.WindowedBy(grouped, streams.TumblingWindows(size).Grace(0).EmitOnClose()).
		Reduce(name, sum)
	return streams.SelectKey(sums.ToStream(),
		func(w streams.Windowed[string], _ int64) string { return w.Key })
}

// delayed emits each value from a timer.
func delayed(s stream, delay time.Duration) stream {
	return streams.Process(s, "delay", streams.Processor[string, int64, string, int64]{
		OnRecord: func(c context, r record) error {
			c.SetTimer(streams.Timer[string]{Key: r.Key, Name: fmt.Sprint(r.Value), Time: r.Time.Add(delay)})
			return nil
		},
		OnTimer: func(c context, timer streams.Timer[string]) error {
			c.Emit(timer.Key, timer.Time.Add(-delay).UnixMilli()/10)
			return nil
		},
		KeepsKey: true,
	})
}

func finalModel(keyOf func(string, int64) string, delayMillis int64) func([]event) []int64 {
	return func(events []event) []int64 {
		sums := map[string]int64{}
		for _, e := range events {
			sums[fmt.Sprint(keyOf(e.Key, e.Value), "@", (e.Time.UnixMilli()+delayMillis)/200)] += e.Value
		}
		return slices.Collect(maps.Values(sums))
	}
}
