package streams_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

func ExampleDailyWindows() {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		panic(err)
	}
	t := streams.NewTopology("shop")
	sales := streams.From(t, "sales", streams.String, streams.Int64).GroupByKey()
	days := streams.DailyWindows(berlin).DayStart(18 * time.Hour).Grace(0).EmitOnClose()
	key := streams.WindowedCodec(streams.String, days)
	streams.WindowedBy(sales, days).Count("daily").ToStream().To("daily", key, streams.Int64)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	in := streamstest.Input(d, "sales", streams.String, streams.Int64)
	march := func(day, hour int) time.Time { return time.Date(2026, 3, day, hour, 0, 0, 0, berlin) }
	in.PipeAt("tea", 1, march(28, 17))
	in.PipeAt("tea", 1, march(28, 18))
	in.PipeAt("tea", 1, march(29, 17)) // daylight saving time started in the night
	in.PipeAt("tea", 1, march(29, 18))
	for _, r := range streamstest.Output(d, "daily", key, streams.Int64).Read() {
		start := r.Key.Start.In(berlin)
		fmt.Println(start.Format("Jan 2 15:04"), r.Key.End.Sub(start), r.Value)
	}
	// Output:
	// Mar 27 18:00 24h0m0s 1
	// Mar 28 18:00 23h0m0s 2
}

func zoneNamed(t *testing.T, name string) *time.Location {
	zone, err := time.LoadLocation(name)
	suite.NoError(t, err)
	return zone
}

// countingIn returns a topology whose counts pass through a repartition topic.
func countingIn(w streams.Windows) *streams.Topology {
	t := streams.NewTopology("app")
	t.AdvanceWhenIdle(time.Second)
	in := streams.From(t, "in", streams.String, streams.String).GroupByKey()
	counts := streams.WindowedBy(in, w).Count("n").ToStream().Repartition("counts", 0)
	streams.Map(counts, func(w streams.Windowed[string], n int64) (string, string) {
		return w.Key, fmt.Sprint(w.End.Sub(w.Start), " ", n)
	}).To("out", streams.String, streams.String)
	return t
}

func TestCalendarWindowsCloseAfterTheirGrace(t *testing.T) {
	zone := zoneNamed(t, "Europe/Berlin")
	end := time.Date(2026, 10, 26, 0, 0, 0, 0, zone)
	topology := countingIn(streams.DailyWindows(zone).Grace(time.Hour).EmitOnClose())
	d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{Start: end})
	in := streamstest.Input(d, "in", streams.String, streams.String)
	out := streamstest.Output(d, "out", streams.String, streams.String)
	for _, step := range []struct {
		afterEnd time.Duration
		want     []string
	}{
		{-25 * time.Hour, nil},
		{time.Hour - time.Millisecond, nil},
		{-time.Millisecond, nil},
		{time.Hour, []string{"25h0m0s 2"}},
		{-time.Millisecond, nil}, // late
	} {
		in.PipeAt("k", "v", end.Add(step.afterEnd))
		d.Restart()
		if got := out.ReadValues(); !slices.Equal(got, step.want) {
			t.Errorf("at %v: got %q, want %q", step.afterEnd, got, step.want)
		}
	}
	d.AdvanceWallClock(25 * time.Hour)
	if got := fmt.Sprint(out.ReadValues(), d.Counters().Late); got != "[24h0m0s 2] 1" {
		t.Errorf("after an idle day, the output and the late count are %s", got)
	}
}

func TestChangedCalendarIsRejected(t *testing.T) {
	berlin := zoneNamed(t, "Europe/Berlin")
	days := streams.DailyWindows(berlin)
	fixed := func(offset int) streams.Windows {
		return streams.DailyWindows(time.FixedZone("", offset))
	}
	for name, test := range map[string]struct {
		from, to   streams.Windows
		compatible bool
	}{
		"reloaded zone": {days, streams.DailyWindows(zoneNamed(t, "Europe/Berlin")), true},
		"grace":         {days, days.Grace(time.Hour).Retention(48 * time.Hour), true},
		"zone":          {days, streams.DailyWindows(zoneNamed(t, "Africa/Lagos")), false},
		"offset":        {fixed(0), fixed(3600), false},
		"unit":          {days, streams.MonthlyWindows(berlin, 1), false},
		"day start":     {days, days.DayStart(time.Hour), false},
		"months":        {streams.MonthlyWindows(berlin, 1), streams.MonthlyWindows(berlin, 3), false},
		"weekday": {streams.WeeklyWindows(berlin, time.Monday),
			streams.WeeklyWindows(berlin, time.Sunday), false},
		"tumbling": {streams.TumblingWindows(24 * time.Hour), days, false},
	} {
		d := streamstest.NewDriver(t, countingIn(test.from.Grace(0)), streamstest.DriverConfig{})
		streamstest.Input(d, "in", streams.String, streams.String).Pipe("k", "v")
		err := d.TryUpgrade(countingIn(test.to.Grace(0)))
		rejected := errors.Is(err, streams.ErrIncompatible) && strings.Contains(err.Error(), "calendar")
		if (test.compatible && err != nil) || (!test.compatible && !rejected) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestCalendarMistakes(t *testing.T) {
	days := streams.DailyWindows(time.UTC)
	for want, w := range map[string]streams.Windows{
		"the time zone is nil":   streams.DailyWindows(nil),
		"load the zone by name":  streams.DailyWindows(time.FixedZone("Local", 0)), // whatever TZ is
		"day of the week is 7":   streams.WeeklyWindows(time.UTC, 7),
		"have 0 months":          streams.MonthlyWindows(time.UTC, 0),
		"have 5 months":          streams.MonthlyWindows(time.UTC, 5),
		"starts at 24h0m0s":      days.DayStart(24 * time.Hour),
		"starts at -1h0m0s":      days.DayStart(-time.Hour),
		"starts at 18ns":         days.DayStart(18),
		"DayStart needs DailyWi": streams.TumblingWindows(time.Hour).DayStart(time.Minute),
	} {
		got := fmt.Sprint(countingIn(w).Err())
		if !strings.Contains(got, want) || strings.Count(got, "_test.go:") != 1 {
			t.Errorf("got %s, want one mistake with %q", got, want)
		}
		if streams.WindowedCodec(streams.String, w) != nil {
			t.Errorf("%s: the windows have a codec", want)
		}
	}
}

func TestWindowedCodecOfOtherWindows(t *testing.T) {
	for w, want := range map[streams.Windows]streams.Codec[streams.Windowed[string]]{
		streams.HoppingWindows(time.Hour, time.Minute): streams.TimeWindowed(streams.String, time.Hour),
		streams.SlidingWindows(time.Hour):              streams.TimeWindowed(streams.String, time.Hour),
		streams.SessionWindows(time.Hour):              streams.SessionWindowed(streams.String),
		{}:                                             nil,
	} {
		if got := streams.WindowedCodec(streams.String, w); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
