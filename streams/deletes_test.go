package streams_test

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

func isEuropean(_, region string) bool { return region == "eu" }

// enriched joins a stream with a table that has a row for the key k.
func enriched(t *streams.Topology, s textStream) textStream {
	rows := streams.FromTable(t, "rows", "rows", streams.String, streams.String)
	return streams.JoinTable(s, rows, "j", func(l, _ string) string { return l })
}

type textStep = func(*streams.Topology, textStream) textStream

// changeSteps leave the row k=eu as it is.
func changeSteps() map[string]textStep {
	type pair = streams.KeyValue[string, string]
	present := func(v string) string {
		if v == "" {
			panic("called for a delete")
		}
		return v
	}
	return map[string]textStep{
		"MapValues": func(_ *streams.Topology, s textStream) textStream {
			return streams.MapValues(s, present)
		},
		"TryMapValues": func(_ *streams.Topology, s textStream) textStream {
			return streams.TryMapValues(s, func(v string) (string, error) { return present(v), nil })
		},
		"TryMapValuesContext": func(_ *streams.Topology, s textStream) textStream {
			return streams.TryMapValuesContext(s,
				func(_ context.Context, v string) (string, error) { return present(v), nil })
		},
		"FlatMapValues": func(_ *streams.Topology, s textStream) textStream {
			return streams.FlatMapValues(s, strings.Fields)
		},
		"Map": func(_ *streams.Topology, s textStream) textStream {
			return streams.Map(s, func(k, v string) (string, string) { return k, v })
		},
		"FlatMap": func(_ *streams.Topology, s textStream) textStream {
			return streams.FlatMap(s, func(k, v string) []pair { return []pair{{Key: k, Value: v}} })
		},
		"SelectKey": func(_ *streams.Topology, s textStream) textStream {
			return streams.SelectKey(s, func(k, _ string) string { return k })
		},
		"pointer": func(_ *streams.Topology, s textStream) textStream {
			pointers := streams.MapValues(s, func(v string) *string { return &v }).
				Peek(func(_ string, v *string) { _ = *v })
			return streams.MapValues(pointers, func(v *string) string { return present(*v) })
		},
		"slice and map": func(_ *streams.Topology, s textStream) textStream {
			lists := streams.MapValues(s, strings.Fields)
			rows := streams.MapValues(lists, func(l []string) map[int]string {
				return map[int]string{0: l[0]}
			})
			return streams.MapValues(rows, func(m map[int]string) string { return m[0] })
		},
	}
}

// selectingSteps drop the zero value, and leave the row k=eu as it is.
func selectingSteps() map[string]textStep {
	return map[string]textStep{
		"Filter": func(_ *streams.Topology, s textStream) textStream { return s.Filter(isEuropean) },
		"Branch": func(_ *streams.Topology, s textStream) textStream {
			matched, _ := s.Branch(isEuropean)
			return matched
		},
		"JoinTable": enriched,
		"several": func(t *streams.Topology, s textStream) textStream {
			s = streams.FlatMapValues(s.Filter(isEuropean), strings.Fields).Repartition("r", 0)
			return enriched(t, s).Filter(isEuropean)
		},
	}
}

// expectDelete inserts and deletes the row k=eu.
func expectDelete(t *testing.T, build textStep, want string) {
	t.Helper()
	hasRows := false
	a := newTextApp(t, streamstest.DriverConfig{}, func(t *streams.Topology, s textStream) textStream {
		out := build(t, s)
		hasRows = strings.Contains(t.String(), "topic rows")
		return out
	})
	if hasRows {
		streamstest.Input(a.Driver, "rows", streams.String, streams.String).Pipe("k", "row")
	}
	a.pipe("k", "eu", 1, "k=eu@1")
	a.Restart()
	a.pipe("k", "-", 2, want)
}

func TestDeletesReachTopics(t *testing.T) {
	for name, step := range changeSteps() {
		t.Run(name, func(t *testing.T) {
			expectDelete(t, step, "k=-@2")
			expectDelete(t, func(t *streams.Topology, s textStream) textStream {
				return step(t, s.ToTable("before").ToStream())
			}, "k=-@2")
		})
	}
}

func TestDeletesReachTables(t *testing.T) {
	for _, steps := range []map[string]textStep{changeSteps(), selectingSteps()} {
		for name, step := range steps {
			t.Run(name, func(t *testing.T) {
				expectDelete(t, func(t *streams.Topology, s textStream) textStream {
					return step(t, s).WithCodecs(streams.String, streams.String).ToTable("t").ToStream()
				}, "k=-@2")
			})
		}
	}
}

func TestSelectedEventsGainNoDeletes(t *testing.T) {
	for name, step := range selectingSteps() {
		t.Run(name, func(t *testing.T) { expectDelete(t, step, "") })
	}
}

func TestFilterBeforeAMergeProtectsTheRowsOfOtherInputs(t *testing.T) {
	a := newTextApp(t, streamstest.DriverConfig{}, func(t *streams.Topology, s textStream) textStream {
		old := streams.From(t, "old", streams.String, streams.String)
		unmoved := old.Filter(func(key, _ string) bool { return key != "k" })
		return s.Merge(unmoved).ToTable("t").ToStream()
	})
	a.pipe("k", "eu", 1, "k=eu@1")
	a.in = streamstest.Input(a.Driver, "old", streams.String, streams.String)
	a.pipe("k", "-", 2, "")
}

func TestWindowsCountNoDeleteThatAStepHasRejected(t *testing.T) {
	for name, step := range map[string]textStep{
		"Filter": selectingSteps()["Filter"], "FlatMapValues": changeSteps()["FlatMapValues"],
	} {
		t.Run(name, func(t *testing.T) {
			build := func(t *streams.Topology, s textStream) textStream {
				hours := streams.TumblingWindows(time.Hour).Grace(0)
				hourly := streams.WindowedBy(step(t, s).GroupByKey(), hours)
				return streams.Map(hourly.Count("n").ToStream(),
					func(w streams.Windowed[string], n int64) (string, string) { return w.Key, fmt.Sprint(n) })
			}
			a := newTextApp(t, streamstest.DriverConfig{}, build)
			a.pipe("k", "-", 1, "")
			a.pipe("k", "eu", 2, "k=1@2")
		})
	}
}

func TestDeleteWithAKeyFromItsValueSparesTheZeroKey(t *testing.T) {
	type pair = streams.KeyValue[string, string]
	for name, step := range map[string]textStep{
		"SelectKey": func(_ *streams.Topology, s textStream) textStream {
			return streams.SelectKey(s, func(_, v string) string { return v })
		},
		"Map": func(_ *streams.Topology, s textStream) textStream {
			return streams.Map(s, func(_, v string) (string, string) { return v, v })
		},
		"FlatMap": func(_ *streams.Topology, s textStream) textStream {
			return streams.FlatMap(s, func(_, v string) []pair { return []pair{{Key: v, Value: v}} })
		},
	} {
		t.Run(name, func(t *testing.T) {
			a := newTextApp(t, streamstest.DriverConfig{}, step)
			a.pipe("k", "", 1, "=@1")
			a.pipe("k", "-", 2, "")
			a.pipe("", "-", 3, "=-@3")
		})
	}
}

func TestCallbacksDecideOnDeletesThatTheyCanSee(t *testing.T) {
	build := func(t *streams.Topology, _ textStream) textStream {
		in := streams.From(t, "nullable", streams.String, streams.Nullable(streams.String))
		in = in.Filter(func(key string, v *string) bool { return v != nil || key != "kept" })
		return streams.MapValues(in, func(v *string) string { return fmt.Sprint(v == nil) }).
			WithCodecs(nil, streams.String).ToTable("t").ToStream()
	}
	a := newTextApp(t, streamstest.DriverConfig{}, build)
	a.in = streamstest.Input(a.Driver, "nullable", streams.String, streams.String)
	a.pipe("k", "-", 1, "k=true@1")
	a.pipe("kept", "-", 2, "")
}

func TestTableOfMappedPointersEmitsNilForADelete(t *testing.T) {
	expectDelete(t, func(_ *streams.Topology, s textStream) textStream {
		rows := streams.MapValues(s, func(v string) *string { return &v }).
			WithCodecs(nil, streams.Nullable(streams.String)).ToTable("t")
		return streams.MapValues(rows.ToStream(), func(v *string) string {
			return *cmp.Or(v, new("deleted"))
		})
	}, "k=deleted@2")
}
