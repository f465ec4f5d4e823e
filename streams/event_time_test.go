package streams_test

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/internal/graph"
	"odradek/streams/streamstest"
)

const yearMillis = 365 * 24 * 3600 * 1000

func TestTryEventTime(t *testing.T) {
	topology, text := streams.NewTopology("app"), streams.String
	at := streams.TryEventTime(func(r textRecord) (time.Time, error) {
		if len(r.Headers) == 0 {
			return r.Time, nil
		}
		delay, err := strconv.Atoi(string(r.Headers[0].Value))
		return r.Time.Add(-time.Duration(delay) * time.Millisecond), err
	})
	streams.From(topology, "in", text, text, at).ToTable("rows").ToStream().To("out", text, text)
	d := streamstest.NewDriver(t, topology,
		streamstest.DriverConfig{OnError: streams.ErrorPolicy{Skip: true}})
	a := &textApp{d, t,
		streamstest.Input(d, "in", text, text), streamstest.Output(d, "out", text, text)}
	a.pipe("a", "1", 50, "a=1@50")
	for _, delay := range []string{"never", "7"} {
		a.in.PipeRecord(textRecord{Key: "a", NullValue: true, Time: time.UnixMilli(60),
			Headers: []streams.Header{{Key: "delay", Value: []byte(delay)}}})
	}
	a.expect(a.out.Read(), "a=-@53")
	if f := d.Failures(); len(f) != 1 || !errors.Is(f[0], strconv.ErrSyntax) {
		t.Errorf("the failures are %v", f)
	}
}

func TestRecordAheadLeavesStreamTimeAlone(t *testing.T) {
	a := newTextApp(t, streamstest.DriverConfig{}, func(t *streams.Topology, s textStream) textStream {
		t.LimitTimeAhead(time.Second)
		return commands(t, s.Repartition("again", 0))
	})
	future := fmt.Sprint(yearMillis)
	a.pipe("first", "clocks", yearMillis, "first=0/0@"+future)
	a.pipe("a", "put:1 timer:500", 10, "")
	a.pipe("a", "get clocks", yearMillis, "a=1@"+future+" a=10/0@"+future)
	a.pipe("a", "clocks", 1010, "a=fired@500 a=1010/0@1010")
	if ahead := a.Counters().Ahead; ahead != 4 {
		t.Errorf("%d records were ahead, want 2 in each of the 2 tasks", ahead)
	}

	// If all input is ahead, stream time follows the wall clock once that has reached the input.
	a.pipe("a", "clocks", 5000, "a=1010/0@5000")
	a.Restart()
	a.wait(4999, "")
	a.pipe("a", "clocks", 9999, "a=1010/4999@9999")
	a.wait(1, "")
	a.pipe("a", "clocks", 10000, "a=5000/5000@10000")
}

func TestRecordAheadClosesNoWindow(t *testing.T) {
	for name, step := range closingSteps() {
		topology := streams.NewTopology(name)
		topology.LimitTimeAhead(time.Hour)
		step(topology).To("out", streams.String, streams.String)
		d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{Start: afterNoon(0)})
		in := streamstest.Input(d, "in", streams.String, streams.String)
		out := streamstest.Output(d, "out", streams.String, streams.String)
		future := d.Now().AddDate(1, 0, 0)
		expect := func(at time.Time, value string, want ...string) {
			t.Helper()
			in.PipeAt("k", value, at)
			if got := out.ReadValues(); !slices.Equal(got, want) || d.Counters().Late > 0 {
				t.Errorf("%s, after %s: got %q and %+v, want %q", name, value, got, d.Counters(), want)
			}
		}
		expect(future, "future")
		expect(d.Now(), "now")
		expect(future.Add(time.Hour), "distant")
		expect(d.Now().Add(10*time.Minute), "soon", "now")
		d.AdvanceWallClock(future.Sub(d.Now()))
		expect(future.Add(10*time.Minute), "next year", "soon", "future")
	}
}

func TestRecordsAheadJoin(t *testing.T) {
	topology, text := streams.NewTopology("app"), streams.String
	topology.LimitTimeAhead(time.Hour)
	streams.Join(streams.From(topology, "l", text, text), streams.From(topology, "r", text, text),
		"s", streams.JoinWindows{After: time.Minute, Grace: streams.NoGrace},
		func(l, r string) string { return l + r }).
		To("out", text, text)
	d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{})
	for _, topic := range []string{"l", "r"} {
		streamstest.Input(d, topic, text, text).PipeAt("k", "1", time.UnixMilli(5))
		streamstest.Input(d, topic, text, text).PipeAt("k", "2", time.UnixMilli(yearMillis))
	}
	got := streamstest.Output(d, "out", text, text).ReadValues()
	if !slices.Equal(got, []string{"11", "22"}) {
		t.Errorf("got %q", got)
	}
}

func TestExpiredWriteIsKept(t *testing.T) {
	a := newTextApp(t, streamstest.DriverConfig{OnError: streams.ErrorPolicy{Skip: true}}, commands)
	a.pipe("b", "", 5000, "")
	a.pipe("a", "put:0 fail", 1, "")
	a.pipe("a", "put:1 get", 1, "a=1@1")
	a.Restart()
	a.pipe("a", "get", 5999, "a=1@5999")
	a.pipe("a", "get", 6000, "")
	if expired := a.Counters().Expired; expired != 1 {
		t.Errorf("%d expired writes, want 1", expired)
	}
}

// boundByClock gives a test the treatment of future times that is the default in production.
func boundByClock(t *streams.Topology) {
	graph.Of(t).AheadMillis = time.Hour.Milliseconds()
	graph.Of(t).ClockBound = true
}

func TestRecordAheadDelaysNoUnmatchedResult(t *testing.T) {
	config := streamstest.DriverConfig{Start: time.UnixMilli(100_000)}
	a := newTextApp(t, config, func(t *streams.Topology, s textStream) textStream {
		boundByClock(t)
		left, right := s.Branch(func(_, side string) bool { return side == "l" })
		within := streams.JoinWindows{After: 10 * time.Millisecond, Grace: streams.NoGrace}
		return streams.LeftJoin(left, right, "j", within, func(l string, _ *string) string { return l })
	})
	a.pipe("a", "l", 1, "")
	a.pipe("ahead", "l", yearMillis, "")
	a.pipe("b", "l", 5, "")
	a.pipe("x", "r", 12, "a=l@1")
	a.pipe("x", "r", 1000, "b=l@5")
}

func TestStreamTimeDoesNotPassTheWallClock(t *testing.T) {
	config := streamstest.DriverConfig{Start: time.UnixMilli(100_000)}
	a := newTextApp(t, config, func(t *streams.Topology, s textStream) textStream {
		boundByClock(t)
		return commands(t, s.Repartition("again", 0))
	})
	a.pipe("a", "clocks timer:100001", 50_000, "a=50000/100000@50000")
	a.pipe("a", "clocks", 700_000, "a=50000/100000@700000") // the rest of a backlog stays punctual
	a.pipe("a", "clocks", 100_050, "a=100000/100000@100050")
	if ahead := a.Counters().Ahead; ahead != 2 {
		t.Errorf("%d records were ahead, want 1 in each of the 2 tasks", ahead)
	}
	a.wait(1, "")
	a.pipe("a", "", 100_051, "a=fired@100001")
}

func TestStoredStreamTimeWaitsForTheWallClock(t *testing.T) {
	build := func(t *streams.Topology, s textStream) textStream {
		t.AdvanceWhenIdle(time.Second)
		return commands(t, s)
	}
	a := newTextApp(t, streamstest.DriverConfig{}, build)
	a.pipe("a", "timer:60001", 60_000, "")
	next := streams.NewTopology("app")
	boundByClock(next)
	build(next, input(next, "in")).To("out", streams.String, streams.String)
	a.Upgrade(next)
	a.wait(30_000, "")
	a.pipe("a", "clocks", 61_000, "a=60000/30000@61000")
	a.wait(30_001, "a=fired@60001")
}

func TestEarlyRecordMakesNoneLate(t *testing.T) {
	for name, step := range closingSteps() {
		for _, lead := range []time.Duration{3 * time.Second, 10 * time.Minute} {
			topology := streams.NewTopology(name)
			boundByClock(topology)
			step(topology).To("out", streams.String, streams.String)
			start := afterNoon(1).Add(-time.Second)
			d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{Start: start})
			in := streamstest.Input(d, "in", streams.String, streams.String)
			in.PipeAt("early", "early", start.Add(lead))
			in.PipeAt("punctual", "punctual", start)
			d.AdvanceWallClock(time.Hour)
			in.Pipe("next", "next")
			got := streamstest.Output(d, "out", streams.String, streams.String).ReadValues()
			if !slices.Equal(got, []string{"punctual", "early"}) || d.Counters().Late > 0 {
				t.Errorf("%s, %v ahead: got %q and %+v", name, lead, got, d.Counters())
			}
		}
	}
}
