package cluster_test

import (
	"errors"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/invariants"
	"odradek/sim/server"
)

// start returns a cluster that is ready.
func start(t *testing.T, size int) *cluster.Cluster {
	c := cluster.New(sim.New(sim.Config{Seed: 1}), invariants.Config{})
	t.Cleanup(func() { c.World.Close() })
	config := server.Config{Cluster: cluster.Voters(size), Shards: 1}
	for range size {
		config.ID++
		suite.Must(c.Add(config))
	}
	c.World.RunFor(5 * time.Second)
	if !c.Ready() {
		t.Fatal(c.WhyNotReady(), c.World.Failure())
	}
	return c
}

// violatedRule runs a cluster for a while, and returns the rule that it has violated, or "".
func violatedRule(c *cluster.Cluster) string {
	if c.World.RunFor(10 * time.Second) {
		return ""
	}
	return c.World.Failure().Rule
}

func TestAHaltNeedsACause(t *testing.T) {
	planned := errors.New("planned")
	for _, test := range []struct {
		reason error
		rule   string
	}{
		{planned, ""},
		{errors.New("unplanned"), "halt-has-cause"},
		{env.ErrIO, "halt-has-cause"},
		{nil, "halt-has-cause"},
	} {
		c := start(t, 1)
		c.AddHaltCause(func(_ *server.Node, reason error) bool { return errors.Is(reason, planned) })
		reported := false
		c.OnHalt(func(*server.Node, error) { reported = true })
		c.Nodes[0].Spawn(0, "halt", func(_ *task.Task, w *env.World) { w.Halt(test.reason) })
		if got := violatedRule(c); got != test.rule || reported != (got == "") {
			t.Errorf("%v: rule %q, want %q; reported: %v", test.reason, got, test.rule, reported)
		}
	}
}

func TestLostMetadataViolatesAnInvariantUnlessDeclared(t *testing.T) {
	for name, declare := range map[string]func(*cluster.Cluster){
		"undeclared": func(*cluster.Cluster) {},
		"waived":     (*cluster.Cluster).WaiveMetadataHistory,
		"begun":      (*cluster.Cluster).BeginHistory,
	} {
		c := start(t, 3)
		for _, n := range c.Nodes {
			n.Kill()
			cluster.RestoreFiles(n.Disk(), nil)
		}
		declare(c)
		if got := violatedRule(c); (got != "") != (name == "undeclared") {
			t.Errorf("%s: the violated rule is %q", name, got)
		}
	}
}

func TestAnIsolatedControllerIsReplaced(t *testing.T) {
	c := start(t, 3)
	old := c.Controller()
	c.Isolate(old)
	c.World.RunFor(15 * time.Second)
	if now := c.Controller(); now == nil || now == old || c.Ready() {
		t.Fatalf("replaced: %v, ready: %v", now != nil && now != old, c.Ready())
	}
	c.Reconnect(old)
	if rule := violatedRule(c); rule != "" || !c.Ready() {
		t.Error(rule, c.WhyNotReady())
	}
}
