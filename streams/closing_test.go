package streams_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

type (
	logStream  = *streams.Stream[string, string]
	logContext = *streams.Context[string, string, string]
	logStep    = func(*streams.Topology, logStream) logStream
)

// alerts drives a topology that reads the topics "log" and "other". Times are in seconds.
type alerts struct {
	*streamstest.Driver
	t   *testing.T
	out *streamstest.OutputTopic[string, string]
}

func newAlerts(t *testing.T, config streamstest.DriverConfig, steps ...logStep) alerts {
	topology := streams.NewTopology("alerts")
	s := logTopic(topology, "log")
	for _, step := range steps {
		s = step(topology, s)
	}
	s.To("out", streams.String, streams.String)
	d := streamstest.NewDriver(t, topology, config)
	return alerts{d, t, streamstest.Output(d, "out", streams.String, streams.String)}
}

func logTopic(t *streams.Topology, name string) logStream {
	return streams.From(t, name, streams.String, streams.String)
}

func (a alerts) pipe(topic, key, value string, seconds int64) {
	in := streamstest.Input(a.Driver, topic, streams.String, streams.String)
	in.PipeAt(key, value, time.Unix(seconds, 0))
}

func (a alerts) expect(want ...string) {
	a.t.Helper()
	if got := a.out.ReadValues(); !slices.Equal(got, want) {
		a.t.Fatalf("got %q, want %q", got, want)
	}
	if late := a.Counters().Late; late > 0 {
		a.t.Fatalf("%d records are late", late)
	}
}

func isFailure(_, value string) bool { return strings.HasPrefix(value, "E") }

func onlyFailures(_ *streams.Topology, s logStream) logStream { return s.Filter(isFailure) }

func viaTopic(name string) logStep {
	return func(_ *streams.Topology, s logStream) logStream {
		return s.WithCodecs(streams.String, streams.String).Repartition(name, 0)
	}
}

func inPlace(_ *streams.Topology, s logStream) logStream { return s }

func toOneKey(t *streams.Topology, s logStream) logStream {
	return viaTopic("all")(t, streams.SelectKey(s, func(_, _ string) string { return "all" }))
}

// finalResults concatenates the values of each window.
func finalResults(name string, w streams.Windows) logStep {
	return func(_ *streams.Topology, s logStream) logStream {
		grouped := s.WithCodecs(streams.String, streams.String).GroupByKey()
		results := streams.WindowedBy(grouped, w.EmitOnClose()).
			Reduce(name, func(a, b string) string { return a + b }).ToStream()
		return streams.SelectKey(results,
			func(w streams.Windowed[string], _ string) string { return w.Key })
	}
}

func perMinute(name string) logStep {
	return finalResults(name, streams.TumblingWindows(time.Minute).Grace(0))
}

func unmatchedInOther(t *streams.Topology, s logStream) logStream {
	within := streams.JoinWindows{After: time.Minute, Grace: streams.NoGrace}
	return streams.LeftJoin(s.WithCodecs(streams.String, streams.String), logTopic(t, "other"),
		"join", within, func(l string, r *string) string {
			if r != nil {
				return "matched"
			}
			return l
		})
}

func afterAMinute(_ *streams.Topology, s logStream) logStream {
	return streams.Process(s, "timer", streams.Processor[string, string, string, string]{
		OnRecord: func(c logContext, r streams.Record[string, string]) error {
			c.SetTimer(streams.Timer[string]{Key: r.Key, Name: r.Value, Time: r.Time.Add(time.Minute)})
			return nil
		},
		OnTimer: func(c logContext, timer streams.Timer[string]) error {
			c.Emit(timer.Key, timer.Name)
			return nil
		},
		KeepsKey: true,
	})
}

// forwardFailures drops the other records, and moves the failures back in time.
func forwardFailures(back time.Duration) logStep {
	return func(_ *streams.Topology, s logStream) logStream {
		return streams.Process(s, "failures", streams.Processor[string, string, string, string]{
			OnRecord: func(c logContext, r streams.Record[string, string]) error {
				if isFailure(r.Key, r.Value) {
					r.Time = r.Time.Add(-back)
					c.Forward(r)
				}
				return nil
			},
			KeepsKey: true,
		})
	}
}

func logPaths() map[string]logStep {
	return map[string]logStep{
		"same task":   inPlace,
		"repartition": viaTopic("first"),
		"two repartitions": func(t *streams.Topology, s logStream) logStream {
			return viaTopic("second")(t, viaTopic("first")(t, s))
		},
	}
}

func TestFilteredRecordsMoveTime(t *testing.T) {
	filters := map[string]logStep{
		"filter":    onlyFailures,
		"processor": forwardFailures(0),
		"flat map": func(_ *streams.Topology, s logStream) logStream {
			return streams.FlatMapValues(s, func(v string) []string {
				return slices.Repeat([]string{v}, strings.Count(v, "E"))
			})
		},
	}
	closers := map[string]logStep{
		"tumbling":  perMinute("s"),
		"sliding":   finalResults("s", streams.SlidingWindows(time.Second).Grace(time.Minute)),
		"session":   finalResults("s", streams.SessionWindows(30*time.Second).Grace(30*time.Second)),
		"left join": unmatchedInOther,
		"timer":     afterAMinute,
		"outer join": func(t *streams.Topology, s logStream) logStream {
			return streams.OuterJoin(logTopic(t, "other"), s.WithCodecs(streams.String, streams.String),
				"join", streams.JoinWindows{Before: time.Minute, Grace: streams.NoGrace},
				func(_, r *string) string { return *r })
		},
	}
	for filterName, filter := range filters {
		for pathName, path := range logPaths() {
			for name, closer := range closers {
				t.Run(fmt.Sprint(filterName, ", ", pathName, ", ", name), func(t *testing.T) {
					a := newAlerts(t, streamstest.DriverConfig{}, filter, path, closer)
					a.pipe("log", "k", "E", 600)
					a.pipe("log", "k", "info", 659)
					a.expect()
					a.Restart()
					a.pipe("log", "k", "info", 661)
					a.expect("E")
					a.Restart()
					a.pipe("log", "k", "info", 900)
					a.expect()
				})
			}
		}
	}
}

func TestTableOfAJoinClosesNoWindow(t *testing.T) {
	join := func(t *streams.Topology, s logStream) logStream {
		rows := streams.FromTable(t, "other", "rows", streams.String, streams.String)
		return streams.JoinTable(s, rows, "join", func(v, _ string) string { return v })
	}
	a := newAlerts(t, streamstest.DriverConfig{}, join, perMinute("s"))
	a.pipe("other", "k", "row", 9000)
	a.pipe("log", "k", "E1", 600)
	a.pipe("other", "k", "row", 9001)
	a.AdvanceWallClock(time.Hour)
	a.pipe("log", "k", "E2", 601)
	a.pipe("log", "unknown", "E3", 660)
	a.expect("E1E2")
}

func TestPartitionThatIsBehindCountsUntilItIsQuiet(t *testing.T) {
	config := streamstest.DriverConfig{Partitions: map[string]int32{"log": 16}}
	a := newAlerts(t, config, onlyFailures, toOneKey, perMinute("s"))
	for i := range int64(4) {
		a.pipe("log", "behind", "E", 600+i)
		a.pipe("log", "ahead", "info", 900+i)
		a.AdvanceWallClock(3 * time.Second)
	}
	a.expect()
	a.Restart()
	a.AdvanceWallClock(time.Minute)
	a.expect("EEEE")
}

func TestJoinWaitsForTheSideThatIsBehind(t *testing.T) {
	for name, path := range logPaths() {
		t.Run(name, func(t *testing.T) {
			a := newAlerts(t, streamstest.DriverConfig{}, onlyFailures, path, unmatchedInOther)
			a.pipe("other", "x", "", 590)
			a.pipe("log", "k", "E1", 600)
			a.pipe("log", "l", "E2", 601)
			a.pipe("log", "k", "info", 900)
			a.pipe("other", "k", "", 610)
			a.expect("matched")
			a.AdvanceWallClock(time.Minute)
			a.expect("E2")
		})
	}
}

func TestTimerWaitsForTheTableThatIsBehind(t *testing.T) {
	for name, path := range logPaths() {
		lookUpLater := func(t *streams.Topology, s logStream) logStream {
			rows := path(t, logTopic(t, "other")).ToTable("rows")
			return streams.Process(s, "timer", streams.Processor[string, string, string, string]{
				Stores: []streams.AnyStore{rows},
				OnRecord: func(c logContext, r streams.Record[string, string]) error {
					c.SetTimer(streams.Timer[string]{Key: r.Key, Time: r.Time.Add(time.Minute)})
					return nil
				},
				OnTimer: func(c logContext, timer streams.Timer[string]) error {
					row, _ := rows.Get(c, timer.Key)
					c.Emit(timer.Key, row)
					return nil
				},
			})
		}
		t.Run(name, func(t *testing.T) {
			a := newAlerts(t, streamstest.DriverConfig{}, onlyFailures, viaTopic("failures"), lookUpLater)
			a.pipe("other", "k", "open", 590)
			a.pipe("log", "k", "E", 600)
			a.pipe("log", "k", "info", 900)
			a.pipe("other", "k", "solved", 610)
			a.expect()
			a.AdvanceWallClock(time.Minute)
			a.expect("solved")
		})
	}
}

func TestIdleAdvanceMovesTheTimeOfAWallClockPunctuator(t *testing.T) {
	heartbeat := func(t *streams.Topology, s logStream) logStream {
		t.AdvanceWhenIdle(10 * time.Second)
		emit := func(c logContext, _ time.Time) error {
			c.Emit("k", fmt.Sprint(c.StreamTime().Unix() > 600))
			return nil
		}
		return streams.Process(s, "heartbeat", streams.Processor[string, string, string, string]{
			OnRecord: func(logContext, streams.Record[string, string]) error { return nil },
			Punctuators: []streams.Punctuator[string, string, string]{
				{Interval: time.Minute, WallClock: true, Punctuate: emit},
			},
		})
	}
	a := newAlerts(t, streamstest.DriverConfig{Start: time.Unix(600, 0)}, heartbeat)
	a.pipe("log", "k", "E", 600)
	a.AdvanceWallClock(30 * time.Second)
	a.AdvanceWallClock(30 * time.Second)
	a.expect("true")
}

func TestResultsThatAreHeldBackAreNotLate(t *testing.T) {
	holders := map[string]logStep{
		"window":    finalResults("first", streams.TumblingWindows(time.Second).Grace(time.Minute)),
		"left join": unmatchedInOther,
	}
	for pathName, path := range logPaths() {
		for name, holder := range holders {
			t.Run(name+", "+pathName, func(t *testing.T) {
				a := newAlerts(t, streamstest.DriverConfig{}, onlyFailures, holder, path, perMinute("s"))
				a.pipe("log", "k", "E1", 600)
				a.pipe("log", "k", "E2", 650)
				a.pipe("log", "k", "info", 670)
				a.Restart()
				a.pipe("log", "k", "info", 700)
				a.expect()
				a.pipe("log", "k", "info", 720)
				a.expect("E1E2")
			})
		}
	}
}

func TestCoalescedUpdateIsNotLate(t *testing.T) {
	coalesce := func(_ *streams.Topology, s logStream) logStream {
		return s.ToTable("rows").Coalesce().ToStream()
	}
	for name, path := range logPaths() {
		t.Run(name, func(t *testing.T) {
			config := streamstest.DriverConfig{ManualCommit: true}
			a := newAlerts(t, config, onlyFailures, coalesce, path, perMinute("s"))
			a.pipe("log", "k", "E1", 600)
			a.Commit()
			a.pipe("log", "k", "E2", 601)
			a.pipe("log", "k", "info", 700)
			a.expect()
			a.Commit()
			a.expect("E1E2")
		})
	}
}

func TestRecordsWithEarlierTimesAreNotLate(t *testing.T) {
	for name, path := range logPaths() {
		t.Run(name, func(t *testing.T) {
			a := newAlerts(t, streamstest.DriverConfig{}, forwardFailures(time.Hour), path, perMinute("s"))
			a.pipe("log", "k", "E1", 6000)
			a.Restart()
			a.pipe("log", "k", "info", 6001)
			a.pipe("log", "k", "E2", 6002)
			a.pipe("log", "k", "E3", 6060)
			a.expect("E1E2")
		})
	}
}

func TestFilteredRecordWithAWrongTimeClosesNoLaterWindow(t *testing.T) {
	a := newAlerts(t, streamstest.DriverConfig{}, onlyFailures, perMinute("s"))
	a.pipe("log", "k", "E1", 600)
	a.pipe("log", "k", "info", 9000)
	a.expect("E1")
	a.pipe("log", "k", "E2", 660)
	a.pipe("log", "k", "E3", 661)
	a.pipe("log", "k", "info", 720)
	a.expect("E2E3")
}

func TestFilteredRecordFromTheFutureClosesNothing(t *testing.T) {
	limit := func(t *streams.Topology, s logStream) logStream {
		t.LimitTimeAhead(time.Hour)
		return s
	}
	config := streamstest.DriverConfig{Start: time.Unix(610, 0)}
	a := newAlerts(t, config, limit, onlyFailures, perMinute("s"))
	a.pipe("log", "k", "E1", 600)
	a.pipe("log", "k", "info", 900)
	a.pipe("log", "k", "E2", 610)
	a.AdvanceWallClock(time.Minute)
	a.pipe("log", "k", "info", 670)
	a.expect("E1E2")
}

func TestSkippedRecordClosesNothing(t *testing.T) {
	failing := func(_ *streams.Topology, s logStream) logStream {
		return s.Filter(func(_, value string) bool { return value[0] == 'E' })
	}
	config := streamstest.DriverConfig{OnError: streams.ErrorPolicy{Skip: true}}
	a := newAlerts(t, config, failing, perMinute("s"))
	a.pipe("log", "k", "E", 600)
	a.pipe("log", "k", "", 900)
	a.expect()
	a.pipe("log", "k", "info", 660)
	a.expect("E")
}

func TestFilteredRecordsFirePunctuatorsAfterARepartitionTopic(t *testing.T) {
	everyMinute := func(_ *streams.Topology, s logStream) logStream {
		emitTime := func(c logContext, now time.Time) error {
			c.Emit("k", fmt.Sprint(now.Unix()))
			return nil
		}
		return streams.Process(s, "clock", streams.Processor[string, string, string, string]{
			OnRecord: func(logContext, streams.Record[string, string]) error { return nil },
			Punctuators: []streams.Punctuator[string, string, string]{
				{Interval: time.Minute, Punctuate: emitTime},
			},
		})
	}
	a := newAlerts(t, streamstest.DriverConfig{}, onlyFailures, viaTopic("first"), everyMinute)
	a.pipe("log", "k", "E", 600)
	a.pipe("log", "k", "info", 659)
	a.pipe("log", "k", "info", 661)
	a.expect("600", "661")
}
