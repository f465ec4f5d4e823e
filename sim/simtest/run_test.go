package simtest

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"weak"

	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/apprun"
)

// once is one run on one broker.
func once(script ...string) Config { return Config{Seeds: 1, Nodes: 1, Script: script} }

func expectText(t *testing.T, got any, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(fmt.Sprint(got), part) {
			t.Errorf("%q is missing from:\n%.5000v", part, got)
		}
	}
}

func TestSeeds(t *testing.T) {
	for variable, want := range map[string][]uint64{"": {5, 6}, "9": {9}, "2-4": {2, 3, 4}} {
		t.Setenv(seedVariable, variable)
		var got []uint64
		Run(t, Config{Seeds: 2, FirstSeed: 5}, func(c *Cluster) error {
			got = append(got, c.Seed())
			expectText(t, c.Addrs(), "[broker-1:9092 broker-2:9092 broker-3:9092]")
			return ping(c)
		})
		if !slices.Equal(got, want) {
			t.Errorf("%s=%s runs %v, want %v", seedVariable, variable, got, want)
		}
	}
	for _, variable := range []string{"x", "3-1", "-1", "1-"} {
		t.Setenv(seedVariable, variable)
		_, _, err := Config{}.seeds()
		expectText(t, err, "invalid ODRADEK_SEED")
	}
}

func TestInvalidConfig(t *testing.T) {
	for want, config := range map[string]Config{
		"must not be negative":     {Seeds: -1},
		"at least 100ms":           {Watchdog: 30},
		"TimeLimit":                {TimeLimit: 30},
		"1 to 9 nodes":             {Nodes: 10},
		"NAME=VALUE":               {Settings: []string{"x"}},
		"Config.Faults":            {Faults: "disk"},
		"entry 1 of Config.Script": once("kill"),
		"no fault took effect":     {Seeds: 1, Nodes: 1, Faults: "broker"},
	} {
		s := &search{t: t, test: func(*Cluster) error { return nil }}
		_, err := s.run(config)
		expectText(t, err, want)
	}
}

func TestStartWithoutFaultsIsNoPass(t *testing.T) {
	s := &search{t: t, test: func(c *Cluster) error {
		c.Start("app", 1, idle)
		elapse(time.Second)
		return nil
	}}
	_, err := s.run(once())
	expectText(t, err, "no fault took effect", "Cluster.StartFaults")
}

func TestSettleDefaultsToTimeout(t *testing.T) {
	for _, c := range []struct{ timeout, settle, want time.Duration }{
		{0, 0, 90 * time.Second},
		{time.Minute, 0, time.Minute},
		{time.Minute, time.Second, time.Second},
	} {
		p := Pipeline{App: idle, Input: "in", Output: "out", Timeout: c.timeout, Settle: c.settle}
		if got := suite.Must(p.plan()).Settle; got != c.want {
			t.Errorf("%v: got %v", c, got)
		}
	}
}

func TestCheck(t *testing.T) {
	const before, after = "kill app before produce for 100ms", "kill app after produce for 100ms"
	for _, c := range []struct {
		fault      string
		savesFirst bool
		expect     Guarantee
		rule       string
	}{
		{before, true, AtLeastOnce, "at-least-once"},
		{before, false, ExactlyOnce, ""},
		{after, false, AtLeastOnce, ""},
		{after, false, ExactlyOnce, "exactly-once"},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			t.Parallel()
			f := Find(t, once(c.fault), func(cluster *Cluster) error {
				p := copier(c.savesFirst)
				p.Expect = c.expect
				p.Transactions = CommittedTransactions
				p.Match = "header:order"
				for _, id := range []string{"a", "b", "c"} {
					p.Records = append(p.Records, Record{Headers: map[string]string{"order": id}})
				}
				_ = cluster.Check(p) // fails the run all the same
				return nil
			})
			if f == nil && c.rule == "" {
				return
			}
			if f == nil || f.Rule != c.rule || f.Seed != 1 || len(f.Script) != 1 {
				t.Fatalf("got %+v", f)
			}
			expectText(t, f.Err, `record "a"`, "kill app-1")
		})
	}
}

// Each test returns nil, if it returns.
func TestNoFalsePass(t *testing.T) {
	offline := func(context.Context, *Instance) error { return errors.New("no route") }
	panics := func(context.Context, *Instance) error { panic("boom") }
	for _, c := range []struct {
		text    string
		verdict apprun.Verdict
		test    func(*Cluster)
	}{
		{"the test panicked: boom", apprun.Fail, func(*Cluster) { panic("boom") }},
		{"app-1 panicked: boom", apprun.Fail, func(c *Cluster) { c.Start("app", 1, panics) }},
		{"runtime.Goexit", apprun.Inconclusive, func(*Cluster) { runtime.Goexit() }},
		{"invalid fault", apprun.Inconclusive, func(c *Cluster) { c.Inject("explode") }},
		{"unknown target", apprun.Inconclusive, func(c *Cluster) { c.Inject("kill broker-7") }},
		{"Config.Script", apprun.Inconclusive, func(c *Cluster) { c.Inject("kill app-1 in 2s") }},
		{"never took effect", apprun.Inconclusive, func(c *Cluster) { c.Inject("kill broker-1 in 1h") }},
		{"create topic", apprun.Inconclusive, func(c *Cluster) { c.CreateTopic("a b", 1) }},
		{"instances, not 0", apprun.Inconclusive, func(c *Cluster) { c.Start("app", 0, idle) }},
		{"Start is nil", apprun.Inconclusive, func(c *Cluster) { c.Start("app", 1, nil) }},
		{"invalid Pipeline", apprun.Inconclusive, func(c *Cluster) { c.Check(Pipeline{}) }},
		{"Instance.DialContext", apprun.Inconclusive, func(c *Cluster) { c.Start("app", 1, offline) }},
		{"no route", apprun.Inconclusive, func(c *Cluster) {
			c.Check(Pipeline{App: offline, Input: "in", Output: "out"})
		}},
		{"Check was running", apprun.Inconclusive, func(c *Cluster) {
			go c.Check(copier(true))
			elapse(time.Millisecond)
		}},
		{"Config.TimeLimit", apprun.Inconclusive, func(c *Cluster) { <-c.Context().Done() }},
		{"run_test.go", apprun.Inconclusive, func(*Cluster) { select {} }},
	} {
		t.Run(c.text, func(t *testing.T) {
			s := &search{t: t, test: func(cluster *Cluster) error {
				c.test(cluster)
				return nil
			}}
			o := suite.Must(s.run(Config{Seeds: 1, Nodes: 1, TimeLimit: 2 * time.Second}))
			if o == nil {
				t.Fatal("the run passed")
			}
			expectText(t, o.Verdict, string(c.verdict))
			expectText(t, o.Err, c.text)
		})
	}
}

func TestInstanceLifecycle(t *testing.T) {
	Run(t, once(), func(c *Cluster) error {
		ends := make(chan string, 3)
		c.Start("worker", 1, func(ctx context.Context, in *Instance) error {
			if err := idle(ctx, in); err != nil {
				return err
			}
			ends <- fmt.Sprintf("%s crashed=%v connects=%v", in.Name(), in.Crashed(), ping(in) == nil)
			if in.Crashed() {
				panic("a dead process cannot fail the run")
			}
			return nil
		})
		elapse(time.Second)
		c.Inject("kill worker-1")
		expectText(t, <-ends, "worker-1 crashed=true connects=false")
		c.Heal()
		elapse(time.Second)
		c.Inject("stop worker-1")
		expectText(t, <-ends, "worker-1 crashed=false connects=true")
		return nil
	})
}

func TestAbandonedGoroutinesKeepNoWorld(t *testing.T) {
	var worlds []weak.Pointer[sim.World]
	Run(t, Config{Seeds: 2, Nodes: 1, Faults: "none"}, func(c *Cluster) error {
		worlds = append(worlds, weak.Make(c.run.Load().Cluster.World))
		c.Start("app", 1, func(_ context.Context, in *Instance) error {
			conn := suite.Must(in.Dial("tcp", in.Addrs()[0]))
			defer conn.Close()
			for {
				c.Annotate("%v", ping(in))
				elapse(time.Second)
			}
		})
		elapse(time.Second)
		return nil
	})
	runtime.GC()
	for i, world := range worlds {
		if world.Value() != nil {
			t.Errorf("the world of run %d is still reachable", i+1)
		}
	}
}

func TestPooledChannelsStayInTheirBubble(t *testing.T) {
	pool := sync.Pool{New: func() any { return make(chan error, 1) }}
	use := func(*Cluster) error {
		results := pool.Get().(chan error)
		defer pool.Put(results)
		results <- nil
		return <-results
	}
	Run(t, Config{Seeds: 3, Nodes: 1}, use)
	suite.NoError(t, use(nil))
}
