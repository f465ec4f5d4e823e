package simulation_test

import (
	"fmt"
	"slices"
	"testing"
	"time"
	_ "time/tzdata"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

// TestCalendarWindowsAndLateRecords checks that each record is either in the final result of its
// local day or in the late topic, and in only one of them. Each record's value is its index.
func TestCalendarWindowsAndLateRecords(t *testing.T) {
	const records = 200
	zone, err := time.LoadLocation("America/Sao_Paulo") // it skipped midnight on November 4, 2018
	suite.NoError(t, err)
	first := time.Date(2018, time.November, 1, 12, 0, 0, 0, zone)
	days := streams.DailyWindows(zone).Grace(time.Hour)
	key, list := streams.WindowedCodec(streams.String, days), streams.JSON[[]int64]()
	topology := func() *streams.Topology {
		t := streams.NewTopology("calendar")
		group := func(_ string, v int64) string { return bucket(v, 5) }
		grouped := streams.GroupBy(from(t, "a"), "groups", group, streams.String, streams.Decimal)
		windowed := streams.WindowedBy(grouped, days)
		add := func(_ string, v int64, all []int64) []int64 { return append(all, v) }
		streams.AggregateWindows(windowed, "days", nil, add, list).ToStream().To("days", key, list)
		to(windowed.Late("days"), "late")
		return t
	}
	input := func(run *streamstest.Run) {
		for i := range int64(records) {
			minutes := 40*i - run.Rand.Int64N(60<<run.Rand.IntN(7))
			streamstest.Produce(run, "a", streams.String, streams.Decimal,
				record{Key: bucket(i, 8), Value: i, Time: first.Add(time.Duration(minutes) * time.Minute)})
		}
	}
	check := func(run *streamstest.Run) error {
		date := func(t time.Time) string { return t.In(zone).Format(time.DateOnly) }
		final := map[streams.Windowed[string]][]int64{}
		for _, r := range streamstest.Consume(run, "days", key, list) {
			final[r.Key] = r.Value
		}
		dates := map[int64][]string{}
		for w, values := range final {
			for _, v := range values {
				dates[v] = append(dates[v], date(w.Start))
			}
		}
		for _, r := range streamstest.Consume(run, "late", streams.String, streams.Decimal) {
			dates[r.Value] = append(dates[r.Value], date(r.Time))
		}
		for _, r := range streamstest.Consume(run, "a", streams.String, streams.Decimal) {
			if !slices.Equal(dates[r.Value], []string{date(r.Time)}) {
				return fmt.Errorf("record %d of %s is in the output for %q",
					r.Value, date(r.Time), dates[r.Value])
			}
		}
		return nil
	}
	simulation := streamstest.Simulation{
		Topology: topology, Input: input, Check: check, Seeds: suite.Size(1, 10),
	}
	for _, report := range streamstest.Simulate(t, simulation) {
		if report.Late == 0 || report.Late > records/2 {
			t.Errorf("seed %d: %d of %d records were late", report.Seed, report.Late, records)
		}
	}
}

func TestLateRecordsAreAddedByRollingRestart(t *testing.T) {
	suite.LongOnly(t)
	version := func(withLate bool) func() *streams.Topology {
		return func() *streams.Topology {
			t := streams.NewTopology("late")
			hopping := streams.HoppingWindows(300*ms, 100*ms).Grace(0).EmitOnClose()
			windowed := streams.WindowedBy(from(t, "a").GroupByKey(), hopping)
			windowed.Reduce("sums", sum).ToStream().
				To("out", streams.WindowedCodec(streams.String, hopping), streams.Decimal)
			if withLate {
				to(windowed.Late("sums"), "late")
			}
			return t
		}
	}
	streamstest.Simulate(t, streamstest.Simulation{
		Topology: version(false), Upgrade: version(true), Seeds: 10,
		Input: func(run *streamstest.Run) { numbers(run, []string{"a"}) },
	})
}
