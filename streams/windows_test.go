package streams_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

// closingSteps returns steps that emit a lone record's value once its window has closed.
func closingSteps() map[string]func(*streams.Topology) *streams.Stream[string, string] {
	type step = func(*streams.Topology) *streams.Stream[string, string]
	reduce := func(w streams.Windows) step {
		return func(t *streams.Topology) *streams.Stream[string, string] {
			in := streams.From(t, "in", streams.String, streams.String).GroupByKey()
			out := streams.WindowedBy(in, w.EmitOnClose()).
				Reduce("s", func(a, b string) string { return a + b }).ToStream()
			return streams.SelectKey(out, func(w streams.Windowed[string], _ string) string {
				return w.Key
			})
		}
	}
	return map[string]step{
		"tumbling": reduce(streams.TumblingWindows(time.Minute).Grace(0)),
		"sliding":  reduce(streams.SlidingWindows(time.Minute).Grace(time.Minute)),
		"session":  reduce(streams.SessionWindows(time.Minute).Grace(0)),
		"join": func(t *streams.Topology) *streams.Stream[string, string] {
			return streams.LeftJoin(
				streams.From(t, "in", streams.String, streams.String),
				streams.From(t, "other", streams.String, streams.String),
				"s", streams.JoinWindows{After: time.Minute, Grace: streams.NoGrace},
				func(l string, _ *string) string { return l })
		},
	}
}

func TestWindowsCloseOnceOnIdleInput(t *testing.T) {
	for name, step := range closingSteps() {
		topology := streams.NewTopology(name)
		topology.AdvanceWhenIdle(time.Second)
		step(topology).To("out", streams.String, streams.String)
		d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{Start: afterNoon(0)})
		in := streamstest.Input(d, "in", streams.String, streams.String)
		out := streamstest.Output(d, "out", streams.String, streams.String)
		in.PipeAt("k", "old", time.Unix(600, 0))
		for i, want := range [][]string{nil, {"old"}, nil} {
			d.Restart()
			d.AdvanceWallClock(40 * time.Second)
			if got := out.ReadValues(); !slices.Equal(got, want) {
				t.Errorf("%s, idle period %d: got %q, want %q", name, i, got, want)
			}
		}
		d.Restart()
		if in.PipeAt("k", "late", time.Unix(600, 0)); d.Counters().Late != 1 {
			t.Errorf("%s: %+v, want 1 late record", name, d.Counters())
		}
	}
}

func TestFailedFinalResultIsSkippedAlone(t *testing.T) {
	for name, step := range closingSteps() {
		topology := streams.NewTopology(name)
		streams.MapValues(step(topology), func(v string) string {
			if v == "b" {
				panic("rejected")
			}
			return v
		}).To("out", streams.String, streams.String)
		config := streamstest.DriverConfig{OnError: streams.ErrorPolicy{DeadLetterTopic: "dead"}}
		d := streamstest.NewDriver(t, topology, config)
		in := streamstest.Input(d, "in", streams.String, streams.String)
		for i, minutes := range []int{0, 0, 0, 10, 20} {
			in.PipeAt(fmt.Sprint(i), "abcde"[i:i+1], afterNoon(minutes))
		}
		got := fmt.Sprint(
			streamstest.Output(d, "out", streams.String, streams.String).ReadValues(),
			streamstest.Output(d, "dead", streams.String, streams.String).ReadValues())
		if want := "[a c d] [b]"; got != want {
			t.Errorf("%s: output and dead letters are %s, want %s", name, got, want)
		}
	}
}

func TestWindowChangelogsStayBounded(t *testing.T) {
	for name, step := range closingSteps() {
		topology := streams.NewTopology(name)
		step(topology)
		d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{})
		in := streamstest.Input(d, "in", streams.String, streams.String)
		for i := range 500 {
			in.PipeAt(fmt.Sprint(i), "v", afterNoon(i))
		}
		compacted := map[string]bool{}
		changelog := streamstest.Output(d, name+"-s-changelog", streams.String, streams.Bytes)
		for _, r := range changelog.Read() {
			if compacted[r.Key] = true; r.NullValue {
				delete(compacted, r.Key)
			}
		}
		if n := len(compacted); n < 2 || n > 10 {
			t.Errorf("%s: %d keys remain after compaction, want 2 to 10", name, n)
		}
	}
}

func TestWindowMistakes(t *testing.T) {
	type input = *streams.Stream[string, string]
	count := func(w streams.Windows) func(input) {
		return func(in input) { streams.WindowedBy(in.GroupByKey(), w).Count("s") }
	}
	for want, build := range map[string]func(input){
		"windows are undefined":     count(streams.Windows{}),
		"is 5ns; pass at least 1ms": count(streams.TumblingWindows(5)),
		"pass whole milliseconds":   count(streams.SessionWindows(1500 * time.Microsecond)),
		"pass at most the size, 1s": count(streams.HoppingWindows(time.Second, time.Minute)),
		"pass at least 36ms":        count(streams.HoppingWindows(time.Hour, time.Millisecond)),
		"the grace is -1s":          count(streams.SlidingWindows(time.Hour).Grace(-time.Second)),
		"call AggregateSessions": func(in input) {
			w := streams.WindowedBy(in.GroupByKey(), streams.SessionWindows(time.Hour))
			streams.AggregateWindows(w, "s", nil, strings.ReplaceAll, streams.String)
		},
		"Before is -1s": func(in input) {
			streams.Join(in, in, "s", streams.JoinWindows{Before: -time.Second}, strings.Compare)
		},
		"call WithCodecs": func(in input) {
			lists := streams.MapValues(in, strings.Fields)
			streams.Join(lists, in, "s", streams.JoinWindows{}, strings.Join)
		},
	} {
		topology := streams.NewTopology("app")
		build(streams.From(topology, "in", streams.String, streams.String))
		got := fmt.Sprint(topology.Err())
		if !strings.Contains(got, want) || strings.Count(got, "windows_test.go:") != 1 {
			t.Errorf("got %s, want one mistake with %q", got, want)
		}
	}
}

func FuzzWindowedCodecs(f *testing.F) {
	for _, seed := range []string{"", "12345678", "key1234567887654321"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for suffix, codec := range map[int]streams.Codec[streams.Windowed[string]]{
			8:  streams.TimeWindowed(streams.String, time.Hour),
			16: streams.SessionWindowed(streams.String),
		} {
			key, err := codec.Decode(data)
			if (err != nil) != (len(data) < suffix) {
				t.Fatalf("Decode(%q): %v", data, err)
			}
			if again, _ := codec.Append(nil, key); err == nil && !bytes.Equal(again, data) {
				t.Fatalf("%q was encoded again as %q", data, again)
			}
		}
	})
}
