package streamstest_test

import (
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

// transcript is a testing.TB that records the test's output.
type transcript struct {
	testing.TB
	text     string
	cleanups []func()
}

func (r *transcript) Cleanup(f func()) { r.cleanups = append(r.cleanups, f) }

func (r *transcript) Logf(format string, args ...any) {
	r.text += fmt.Sprintf(format+"\n", args...)
}

func (r *transcript) Fatalf(format string, args ...any) {
	r.Logf(format, args...)
	runtime.Goexit()
}

// expectPrinted runs a simulation and checks that its output contains all parts. It returns the
// reports, or nil if the simulation failed.
func expectPrinted(t *testing.T, s streamstest.Simulation, parts ...string) []streamstest.Report {
	t.Helper()
	r := &transcript{TB: t}
	var reports []streamstest.Report
	var running sync.WaitGroup
	running.Go(func() { reports = streamstest.Simulate(r, s) })
	running.Wait()
	for _, cleanup := range r.cleanups {
		cleanup()
	}
	for _, part := range parts {
		if !strings.Contains(r.text, part) {
			t.Fatalf("the output lacks %q:\n%s", part, r.text)
		}
	}
	t.Logf("%.1000s", r.text)
	return reports
}

type (
	clickStream = *streams.Stream[string, string]
	countStream = *streams.Stream[string, int64]
)

func simulateClicks(count func(clickStream) countStream) streamstest.Simulation {
	return streamstest.Simulation{
		Topology: func() *streams.Topology {
			t := streams.NewTopology("clicks")
			clicks := streams.From(t, "clicks", streams.String, streams.String)
			count(clicks).To("counts", streams.String, streams.Decimal)
			return t
		},
		Input: func(run *streamstest.Run) {
			for range 100 {
				streamstest.Produce(run, "clicks", streams.String, streams.String,
					streams.Record[string, string]{Key: fmt.Sprint("user", run.Rand.IntN(5)), Value: "/"})
			}
		},
	}
}

func countInStore(clicks clickStream) countStream {
	return clicks.GroupByKey().Count("counts").ToStream()
}

func TestSimulateCatchesStateInAClosure(t *testing.T) {
	expectPrinted(t, simulateClicks(func(clicks clickStream) countStream {
		counts := map[string]int64{}
		return streams.Map(clicks, func(user, _ string) (string, int64) {
			counts[user]++
			return user, counts[user]
		})
	}), "S-Output", `committed: key "user`, `replay:    key "user`, "plain variable",
		"ODRADEK_SEED=", "go test -run '^TestSimulateCatchesStateInAClosure$'")
}

var clicksSeen int64

func TestSimulateCatchesStateInAPackageVariable(t *testing.T) {
	suite.LongOnly(t)
	expectPrinted(t, simulateClicks(func(clicks clickStream) countStream {
		return streams.MapValues(clicks, func(string) int64 {
			clicksSeen++
			return clicksSeen
		})
	}), "S-Output", "package-level variable")
}

func TestSimulateCatchesAVariableThatOnlyReachesAStore(t *testing.T) {
	suite.LongOnly(t)
	expectPrinted(t, simulateClicks(func(clicks clickStream) countStream {
		calls := 0
		clicks.GroupByKey().Reduce("calls", func(_, _ string) string {
			calls++
			return fmt.Sprint(calls)
		})
		return countInStore(clicks)
	}), "S-State", `store "calls"`, "plain variable")
}

func TestSimulateReportsHandlerAndCheckFailures(t *testing.T) {
	expectPrinted(t, simulateClicks(func(clicks clickStream) countStream {
		return streams.MapValues(clicks, func(string) int64 { panic("boom") })
	}), "topic clicks, partition", "boom", "set Simulation.OnError", "ODRADEK_SEED=1 ")

	s := simulateClicks(countInStore)
	s.Brokers, s.Check = 1, func(*streamstest.Run) error { return errors.New("too few") }
	expectPrinted(t, s, "fails Simulation.Check", "too few", "ODRADEK_SEED=1 ")
}

func TestSimulateReplaysASeedWithItsLogs(t *testing.T) {
	suite.LongOnly(t)
	s := simulateClicks(countInStore)
	s.Seeds = 2
	all := streamstest.Simulate(t, s)
	t.Setenv("ODRADEK_SEED", "2")
	t.Setenv("ODRADEK_EXPLAIN", "1")
	again := expectPrinted(t, s, "instance-1", "assigned tasks")
	if all[0].Hash == all[1].Hash || !reflect.DeepEqual(all[1:], again) {
		t.Errorf("seeds 1 and 2: %v\nseed 2 again: %v", all, again)
	}
}

func TestSimulateEndsDespitePeriodicTimers(t *testing.T) {
	suite.LongOnly(t)
	type context = *streams.Context[string, string, string]
	beat := func(c context, key string) error {
		c.Emit(key, "beat")
		c.SetTimer(streams.Timer[string]{Key: key, Time: c.Now().Add(time.Second / 5), WallClock: true})
		return nil
	}
	s := simulateClicks(func(clicks clickStream) countStream {
		return countInStore(streams.Process(clicks, "beats",
			streams.Processor[string, string, string, string]{
				OnRecord: func(c context, r streams.Record[string, string]) error { return beat(c, r.Key) },
				OnTimer:  func(c context, timer streams.Timer[string]) error { return beat(c, timer.Key) },
			}))
	})
	s.Seeds, s.Brokers, s.Instances = 1, 1, 1
	s.Check = func(run *streamstest.Run) error {
		if n := len(streamstest.Consume(run, "counts", streams.String, streams.Decimal)); n <= 100 {
			return fmt.Errorf("%d updates, so no timer fired", n)
		}
		return nil
	}
	streamstest.Simulate(t, s)
}

func TestSimulateFailsIfMostRecordsOfAStepAreLate(t *testing.T) {
	suite.LongOnly(t)
	// Each second click is filtered out. Of the others, the first lateFrom are in time order.
	simulation := func(lateFrom int64) streamstest.Simulation {
		s := simulateClicks(func(clicks clickStream) countStream {
			kept := clicks.Filter(func(_, page string) bool { return page == "0" })
			streams.WindowedBy(kept.GroupByKey(), streams.TumblingWindows(time.Second).Grace(0)).
				Count("seconds")
			return countInStore(clicks)
		})
		s.Seeds, s.Brokers, s.Instances = 1, 1, 1
		s.Input = func(run *streamstest.Run) {
			for i := range int64(40) {
				click := streams.Record[string, string]{Key: "user", Value: fmt.Sprint(i % 2)}
				click.Time = time.Unix(1, 0)
				if i/2 < lateFrom {
					click.Time = time.Unix(100+i, 0)
				}
				streamstest.Produce(run, "clicks", streams.String, streams.String, click)
			}
		}
		return s
	}
	s := simulation(5)
	expectPrinted(t, s, "15 of 20 records were late", "simulate_test.go", "Simulation.AllowLate")
	s.AllowLate = true
	streamstest.Simulate(t, s)
	streamstest.Simulate(t, simulation(15))
}

func TestTestsRejectWhatRunRejects(t *testing.T) {
	from := func(t *streams.Topology, topic string) clickStream {
		return streams.From(t, topic, streams.String, streams.String)
	}
	// Each input waits for the table of the other.
	crossed := func() *streams.Topology {
		t := streams.NewTopology("clicks")
		clicks, rows := from(t, "clicks"), from(t, "rows")
		first := func(value string, _ *string) string { return value }
		streams.LeftJoinTable(clicks, rows.Repartition("rows", 0).ToTable("rows"), "a", first)
		streams.LeftJoinTable(rows, clicks.Repartition("clicks", 0).ToTable("clicks"), "b", first)
		return t
	}
	const rejection = "call Topology.PreferOrder"
	s := simulateClicks(countInStore)
	s.Upgrade = crossed
	expectPrinted(t, s, rejection)
	d := streamstest.NewDriver(t, s.Topology(), streamstest.DriverConfig{})
	if err := d.TryUpgrade(crossed()); !strings.Contains(fmt.Sprint(err), rejection) {
		t.Errorf("TryUpgrade returns %v", err)
	}
	s.Topology, s.Upgrade = crossed, nil
	expectPrinted(t, s, rejection)

	expectRejection := func(topology *streams.Topology, want string) {
		r := &transcript{TB: t}
		config := streamstest.DriverConfig{Partitions: map[string]int32{"clicks": 1}}
		var running sync.WaitGroup
		running.Go(func() { streamstest.NewDriver(r, topology, config) })
		running.Wait()
		if !strings.Contains(r.text, want) {
			t.Errorf("the driver prints %q, want %q", r.text, want)
		}
	}
	expectRejection(crossed(), rejection)
	patterns := streams.NewTopology("patterns")
	for _, pattern := range []string{"cl.*", ".*ks"} {
		streams.FromPattern(patterns, pattern, streams.String, streams.String).Peek(func(_, _ string) {})
	}
	expectRejection(patterns, "narrow one of the patterns")

	// A deployed application keeps its loops.
	accepted := crossed()
	accepted.PreferOrder()
	streamstest.NewDriver(t, accepted, streamstest.DriverConfig{}).Upgrade(crossed())
}

func TestSimulateRejectsMistakes(t *testing.T) {
	type simulation = *streamstest.Simulation
	for want, edit := range map[string]func(simulation){
		"set Simulation.Topology": func(s simulation) { s.Topology = nil },
		"Seeds -1":                func(s simulation) { s.Seeds = -1 },
		"set 1 or 3":              func(s simulation) { s.Brokers = 2 },
		"set 1 to 16":             func(s simulation) { s.Instances = 1000 },
		"set 0 to 1h":             func(s simulation) { s.Idle = 24 * time.Hour },
		"has no input":            func(s simulation) { s.Input = func(*streamstest.Run) {} },
		`"typo"`:                  func(s simulation) { s.Partitions = map[string]int32{"typo": 1} },
		"dead-letter topic":       func(s simulation) { s.OnError.DeadLetterTopic = "clicks" },
		"return a new topology": func(s simulation) {
			shared := s.Topology()
			s.Topology = func() *streams.Topology { return shared }
		},
		"is not an input": func(s simulation) {
			s.Input = func(run *streamstest.Run) {
				streamstest.Produce(run, "counts", streams.String, streams.String)
			}
		},
		"record too large": func(s simulation) {
			s.Input = func(run *streamstest.Run) {
				streamstest.Produce(run, "clicks", streams.String, streams.Bytes,
					streams.Record[string, []byte]{Value: make([]byte, 1100<<10)})
			}
		},
	} {
		s := simulateClicks(countInStore)
		edit(&s)
		expectPrinted(t, s, want)
	}
	for _, seeds := range []string{"x", "-1", "3-", "5-4"} {
		t.Setenv("ODRADEK_SEED", seeds)
		expectPrinted(t, simulateClicks(countInStore), "invalid ODRADEK_SEED")
	}
}
