package streams_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

// present rejects the zero value, which no input of these tests has.
func present(v string) string {
	if v == "" {
		panic("called for a delete")
	}
	return v
}

func isEuropean(_, region string) bool { return present(region) == "eu" }

// enriched joins a stream with a table that has a row for the key k.
func enriched(t *streams.Topology, s textStream) textStream {
	rows := streams.FromTable(t, "rows", "rows", streams.String, streams.String)
	return streams.JoinTable(s, rows, "j", func(l, _ string) string { return l })
}

type textStep = func(*streams.Topology, textStream) textStream

// changeSteps leave the row k=eu as it is.
func changeSteps() map[string]textStep {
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
		"MapKeys": func(_ *streams.Topology, s textStream) textStream {
			return streams.MapKeys(s, strings.ToLower)
		},
		"Peek": func(_ *streams.Topology, s textStream) textStream {
			return s.Peek(func(_, v string) { present(v) })
		},
		"pointer": func(_ *streams.Topology, s textStream) textStream {
			pointers := streams.MapValues(s, func(v string) *string { return &v }).
				Peek(func(_ string, v *string) { present(*v) })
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

// selectingSteps can reject records, and leave the row k=eu as it is.
func selectingSteps() map[string]textStep {
	return map[string]textStep{
		"Filter": func(_ *streams.Topology, s textStream) textStream { return s.Filter(isEuropean) },
		"Branch": func(_ *streams.Topology, s textStream) textStream {
			matched, _ := s.Branch(isEuropean)
			return matched
		},
		"rest of a Branch": func(_ *streams.Topology, s textStream) textStream {
			_, rest := s.Branch(func(k, v string) bool { return !isEuropean(k, v) })
			return rest
		},
		"JoinTable": enriched,
		"LeftJoinGlobal": func(t *streams.Topology, s textStream) textStream {
			all := streams.FromGlobalTable(t, "all", "all", streams.String, streams.String)
			return streams.LeftJoinGlobal(s, all, func(_, v string) string { return present(v) },
				func(l string, _ *string) string { return present(l) })
		},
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
	steps := changeSteps()
	maps.Copy(steps, selectingSteps())
	for name, step := range steps {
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

// rekeyingSteps give the row k=eu its key again.
func rekeyingSteps() map[string]textStep {
	type pair = streams.KeyValue[string, string]
	return map[string]textStep{
		"SelectKey": func(_ *streams.Topology, s textStream) textStream {
			return streams.SelectKey(s, func(k, v string) string { present(v); return k })
		},
		"Map": func(_ *streams.Topology, s textStream) textStream {
			return streams.Map(s, func(k, v string) (string, string) { return k, present(v) })
		},
		"FlatMap": func(_ *streams.Topology, s textStream) textStream {
			same := func(k, v string) []pair { return []pair{{Key: k, Value: present(v)}} }
			return streams.FlatMap(s, same)
		},
	}
}

func TestAggregationsIgnoreDeletes(t *testing.T) {
	hours := streams.TumblingWindows(time.Hour).Grace(0)
	add := func(_, v string, n int64) int64 { present(v); return n + 1 }
	hourly := func(counts *streams.Table[streams.Windowed[string], int64]) textStream {
		return streams.Map(counts.ToStream(),
			func(w streams.Windowed[string], n int64) (string, string) { return w.Key, fmt.Sprint(n) })
	}
	aggregations := map[string]func(textStream) textStream{
		"Count": func(s textStream) textStream {
			return streams.MapValues(s.GroupByKey().Count("n").ToStream(),
				func(n int64) string { return fmt.Sprint(n) })
		},
		"windowed Count": func(s textStream) textStream {
			return hourly(streams.WindowedBy(s.GroupByKey(), hours).Count("n"))
		},
		"windowed Count of bytes": func(s textStream) textStream {
			raw := streams.MapValues(s, func(v string) []byte { return []byte(v) })
			return hourly(streams.WindowedBy(raw.WithCodecs(nil, streams.Bytes).GroupByKey(), hours).
				Count("n"))
		},
		"AggregateWindows": func(s textStream) textStream {
			windowed := streams.WindowedBy(s.GroupByKey(), hours)
			return hourly(streams.AggregateWindows(windowed, "n", nil, add, streams.Int64))
		},
	}
	steps := rekeyingSteps()
	steps["Filter"] = selectingSteps()["Filter"]
	steps["FlatMapValues"] = changeSteps()["FlatMapValues"]
	for name, aggregate := range aggregations {
		for stepName, step := range steps {
			t.Run(stepName+" and "+name, func(t *testing.T) {
				build := func(t *streams.Topology, s textStream) textStream { return aggregate(step(t, s)) }
				a := newTextApp(t, streamstest.DriverConfig{}, build)
				a.pipe("k", "-", 1, "")
				a.pipe("k", "eu", 2, "k=1@2")
			})
		}
	}
}

func TestDeleteThatNeedsItsValueStops(t *testing.T) {
	steps := rekeyingSteps()
	steps["through a join"] = func(t *streams.Topology, s textStream) textStream {
		all := streams.FromGlobalTable(t, "all", "all", streams.String, streams.String)
		return streams.LeftJoinGlobal(steps["Map"](t, s).Repartition("r", 0), all,
			func(k, _ string) string { return k }, func(l string, _ *string) string { return l })
	}
	steps["Partition"] = func(_ *streams.Topology, s textStream) textStream {
		first := func(_, v string, _ int32) int32 { present(v); return 0 }
		s.ToWith(streams.Destination[string, string]{Topic: "other", Partition: first},
			streams.String, streams.String)
		return s
	}
	steps["TopicFor"] = func(_ *streams.Topology, s textStream) textStream {
		byValue := func(r textRecord) string { return present(r.Value) }
		s.ToWith(streams.Destination[string, string]{TopicFor: byValue}, streams.String, streams.String)
		return s
	}
	skipping := streamstest.DriverConfig{OnError: streams.ErrorPolicy{Skip: true}}
	for name, step := range steps {
		t.Run(name, func(t *testing.T) {
			expectStop(newTextApp(t, skipping, step), "Nullable")
			expectDelete(t, func(t *streams.Topology, s textStream) textStream {
				return step(t, s.DropDeletes())
			}, "")
		})
	}
}

// expectStop checks that a delete of the key k stops the application with an error that has remedy.
func expectStop(a *textApp, remedy string) {
	a.t.Helper()
	err := a.in.TryPipe(textRecord{Key: "k", NullValue: true})
	if !strings.Contains(fmt.Sprint(err), remedy) {
		a.t.Fatalf("got %v, want an error that names %s", err, remedy)
	}
}

func TestFilterBeforeAMergeProtectsTheRowsOfOtherInputs(t *testing.T) {
	text, nullable := streams.String, streams.Nullable(streams.String)
	for _, name := range []string{"Filter", "Branch"} {
		t.Run(name, func(t *testing.T) {
			build := func(t *streams.Topology, s textStream) textStream {
				return s.Merge(selectingSteps()[name](t, input(t, "old"))).ToTable("t").ToStream()
			}
			a := newTextApp(t, streamstest.DriverConfig{OnError: streams.ErrorPolicy{Skip: true}}, build)
			a.pipe("k", "eu", 1, "k=eu@1")
			a.pipe("other", "-", 2, "other=-@2")
			a.in = streamstest.Input(a.Driver, "old", text, text)
			expectStop(a, "Nullable")
		})
	}
	deploy := func(t *testing.T, remedy version) *textApp {
		build := func(t *streams.Topology, s textStream) textStream {
			return s.Merge(input(t, "old").Filter(isEuropean)).ToTable("t").ToStream()
		}
		a := newTextApp(t, streamstest.DriverConfig{}, build)
		a.pipe("k", "eu", 1, "k=eu@1")
		next := streams.NewTopology("app")
		remedy(next)
		a.Upgrade(next)
		a.in = streamstest.Input(a.Driver, "old", text, text)
		return a
	}
	t.Run("Nullable", func(t *testing.T) {
		a := deploy(t, func(t *streams.Topology) {
			in, old := streams.From(t, "in", text, nullable), streams.From(t, "old", text, nullable)
			unmoved := old.Filter(func(key string, _ *string) bool { return key != "k" })
			in.Merge(unmoved).ToTable("t").ToStream().To("out", text, nullable)
		})
		a.pipe("k", "-", 2, "")
		a.pipe("other", "-", 3, "other=-@3")
	})
	t.Run("after the Merge", func(t *testing.T) {
		a := deploy(t, func(t *streams.Topology) {
			merged := input(t, "in").Merge(input(t, "old"))
			merged.Filter(isEuropean).ToTable("t").ToStream().To("out", text, text)
		})
		a.pipe("k", "-", 2, "k=-@2")
	})
}

func TestFilterBeforeAMergeProtectsTheRowsOfATopic(t *testing.T) {
	merge := func(t *streams.Topology, s textStream) textStream {
		return s.Filter(isEuropean).Merge(input(t, "other"))
	}
	for name, build := range map[string]textStep{
		"To": merge,
		"ToWith": func(t *streams.Topology, s textStream) textStream {
			copied := streams.Destination[string, string]{Topic: "copy"}
			merge(t, s).ToWith(copied, streams.String, streams.String)
			return s
		},
	} {
		t.Run(name, func(t *testing.T) {
			a := newTextApp(t, streamstest.DriverConfig{}, build)
			a.pipe("k", "eu", 1, "k=eu@1")
			expectStop(a, "DropDeletes")
		})
	}
	expectDelete(t, func(t *streams.Topology, s textStream) textStream {
		return merge(t, s.DropDeletes())
	}, "")
	expectDelete(t, func(t *streams.Topology, s textStream) textStream {
		return merge(t, s).DropDeletes()
	}, "")
}

func TestDeletesPassAFilterBeforeAJoin(t *testing.T) {
	expectDelete(t, func(t *streams.Topology, s textStream) textStream {
		return enriched(t, s.Filter(isEuropean))
	}, "k=-@2")
}

func TestDeletesPassTheMergedBranchesOfOneInput(t *testing.T) {
	expectDelete(t, func(_ *streams.Topology, s textStream) textStream {
		matched, rest := s.Branch(isEuropean)
		return matched.Merge(rest).ToTable("t").ToStream()
	}, "k=-@2 k=-@2")
	expectDelete(t, func(_ *streams.Topology, s textStream) textStream {
		matched, rest := s.ToTable("t").ToStream().Branch(isEuropean)
		return matched.Merge(rest)
	}, "k=-@2 k=-@2")
}

func TestRowMovesBetweenTheMergedViewsOfATable(t *testing.T) {
	a := newTextApp(t, streamstest.DriverConfig{}, func(_ *streams.Topology, s textStream) textStream {
		rows := s.ToTable("t")
		others := rows.Filter(func(k, v string) bool { return !isEuropean(k, v) })
		return rows.Filter(isEuropean).ToStream().Merge(others.ToStream())
	})
	a.pipe("k", "us", 1, "k=us@1")
	a.pipe("k", "eu", 2, "k=-@2 k=eu@2")
	a.pipe("k", "us", 3, "k=us@3")
	a.pipe("k", "-", 4, "k=-@4")
}

func TestMergeRejectsViewsThatAreCoalescedApart(t *testing.T) {
	isOther := func(k, v string) bool { return !isEuropean(k, v) }
	topology := streams.NewTopology("app")
	rows := input(topology, "in").ToTable("t")
	european := rows.Filter(isEuropean).Coalesce().ToStream()
	others := rows.Coalesce().Filter(isOther).ToStream()

	// None of these can delete the row of another view of its table.
	european.Merge(input(topology, "more").ToTable("more").Filter(isOther).Coalesce().ToStream())
	european.DropDeletes().Merge(others.DropDeletes())
	streams.MapKeys(european, strings.ToUpper).Merge(streams.MapKeys(others, strings.ToLower))
	rows.Coalesce().ToStream().Merge(rows.ToStream())
	european.Merge(european).To("out", streams.String, streams.String)
	if err := topology.Err(); err != nil {
		t.Fatal(err)
	}

	for name, merge := range map[string]func(a, b, unrelated textStream) textStream{
		"first":  func(a, b, _ textStream) textStream { return a.Merge(b) },
		"second": func(a, b, _ textStream) textStream { return b.Merge(streams.MapValues(a, present)) },
		"nested": func(a, b, unrelated textStream) textStream { return unrelated.Merge(a).Merge(b) },
	} {
		t.Run(name, func(t *testing.T) {
			topology := streams.NewTopology("app")
			rows := input(topology, "in").ToTable("t")
			merge(rows.Filter(isEuropean).Coalesce().ToStream(), rows.Filter(isOther).ToStream(),
				input(topology, "more")).To("out", streams.String, streams.String)
			expectMatch(t, topology.Err(), "call Coalesce once")
		})
	}

	a := newTextApp(t, streamstest.DriverConfig{}, func(_ *streams.Topology, s textStream) textStream {
		rows := s.ToTable("t").Coalesce()
		return rows.Filter(isEuropean).ToStream().Merge(rows.Filter(isOther).ToStream())
	})
	a.pipe("k", "us", 1, "k=us@1")
	a.pipe("k", "eu", 2, "k=eu@2")
	a.pipe("k", "us", 3, "k=-@3 k=us@3")
}

func TestJoinOfStreamsStopsAtADeleteOnlyBeforeATable(t *testing.T) {
	join := func(s textStream) textStream {
		windows := streams.JoinWindows{After: time.Second, Grace: streams.NoGrace}
		return streams.Join(s, s, "j", windows, func(l, _ string) string { return l })
	}
	start := func(build textStep) *textApp { return newTextApp(t, streamstest.DriverConfig{}, build) }
	expectStop(start(func(_ *streams.Topology, s textStream) textStream {
		return join(s).ToTable("t").ToStream()
	}), "JoinTables")
	expectStop(start(func(t *streams.Topology, s textStream) textStream {
		return join(rekeyingSteps()["SelectKey"](t, s)).ToTable("t").ToStream()
	}), "DropDeletes")
	expectDelete(t, func(_ *streams.Topology, s textStream) textStream {
		return join(s.DropDeletes()).ToTable("t").ToStream()
	}, "")
	expectDelete(t, func(_ *streams.Topology, s textStream) textStream { return join(s) }, "")
}

func TestMapKeysKeepsANullKey(t *testing.T) {
	a := newTextApp(t, streamstest.DriverConfig{}, func(_ *streams.Topology, s textStream) textStream {
		return streams.MapKeys(s, present)
	})
	a.in.PipeRecord(textRecord{NullKey: true, Value: "v"})
	if out := a.out.Read(); len(out) != 1 || !out[0].NullKey {
		t.Errorf("got %+v, want one record with a null key", out)
	}
}

func TestRemediesForDeletesContinueTheState(t *testing.T) {
	text, nullable := streams.String, streams.Nullable(streams.String)
	key := func(k, _ string) string { return k }
	for name, remedy := range map[string]version{
		"MapKeys": func(t *streams.Topology) {
			streams.MapKeys(input(t, "in"), strings.ToLower).ToTable("t")
		},
		"DropDeletes": func(t *streams.Topology) {
			streams.SelectKey(input(t, "in").DropDeletes(), key).ToTable("t")
		},
		"Nullable": func(t *streams.Topology) {
			in := streams.From(t, "in", text, nullable)
			streams.SelectKey(in, func(k string, _ *string) string { return k }).ToTable("t")
		},
	} {
		t.Run(name, func(t *testing.T) {
			first, next := streams.NewTopology("app"), streams.NewTopology("app")
			streams.SelectKey(input(first, "in"), key).ToTable("t")
			remedy(next)
			d := streamstest.NewDriver(t, first, streamstest.DriverConfig{})
			in := streamstest.Input(d, "in", text, nullable)
			in.Pipe("k", new("v"))
			d.Upgrade(next)
			in.Pipe("k", nil)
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
