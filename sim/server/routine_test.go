package server_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/server"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// operatedCluster is a cluster whose log a test examines. Its nodes start only when told to.
type operatedCluster struct {
	*rig
	voters []kafka.BrokerID
	joins  bool
}

func newOperatedCluster(t *testing.T, seed uint64, joins bool,
	voters ...kafka.BrokerID) *operatedCluster {
	return &operatedCluster{newRig(t, sim.Config{Seed: seed, Log: true}), voters, joins}
}

// add starts a new node with the next ID, and then waits.
func (c *operatedCluster) add(wait time.Duration) *server.Node {
	id := kafka.BrokerID(len(c.nodes) + 1)
	n := c.addNode(server.Config{ID: id, Cluster: c.voters, Joins: c.joins,
		Settings: config.Sources{Flags: []config.Entry{{Name: config.BrokerRack, Value: rackOf(id)},
			{Name: config.ReplicaSelector, Value: config.RackAwareSelector}}}})
	c.world.RunFor(wait)
	return n
}

// stop shuts nodes down, and waits after each.
func (c *operatedCluster) stop(wait time.Duration, nodes ...*server.Node) {
	for _, n := range nodes {
		n.KeepDown()
		n.Stop()
		c.world.RunFor(wait)
	}
	c.await("the nodes stop", func() bool { return !slices.ContainsFunc(nodes, (*server.Node).Up) })
}

// start restarts nodes, and waits after each. It returns when the cluster has settled.
func (c *operatedCluster) start(wait time.Duration, nodes ...*server.Node) {
	for _, n := range nodes {
		n.ComeBack()
		c.world.RunFor(wait)
	}
	c.world.RunFor(6 * time.Second)
	for _, n := range nodes {
		if reason := n.NotReady(); reason != "" {
			c.t.Fatalf("%s is not ready: %s", n.Name(), reason)
		}
	}
}

func (c *operatedCluster) mustCreate(topic string, replicas ...int32) {
	c.t.Helper()
	if code := c.create(c.nodes[0], topic, replicas...); code != 0 {
		c.t.Fatalf("create %s: %v", topic, code)
	}
	c.world.RunFor(time.Second)
}

// configure changes a setting of all brokers.
func (c *operatedCluster) configure(name, value string) {
	c.t.Helper()
	c.setConfigs(c.nodes[0], allBrokers, name+"="+value)
}

// move reassigns a partition, and waits for the result.
func (c *operatedCluster) move(topic string, replicas ...int32) {
	c.t.Helper()
	c.reassign(c.nodes[0], topic, replicas...)
	c.await("the reassignment ends", func() bool {
		return fmt.Sprint(c.partition(c.nodes[0], topic).Replicas) == fmt.Sprint(replicas)
	})
}

// underLoad runs events while a producer writes to the topic orders, which it creates.
func (c *operatedCluster) underLoad(events func()) {
	load := withOrders(c.rig)
	load.done = c.spawn(load.write)
	c.world.RunFor(time.Second)
	events()
	load.end()
}

// end ends the run, and returns its report and the warnings and errors of all nodes.
func (c *operatedCluster) end() (report *sim.Report, warnings []string) {
	report = c.close()
	isWarning := regexp.MustCompile(`\b(WARN|ERROR) `)
	for _, line := range report.Story {
		if isWarning.MatchString(line) {
			warnings = append(warnings, line)
		}
	}
	return report, warnings
}

// expectNoWarning ends the run. The patterns prove that the log has recorded the events.
func (c *operatedCluster) expectNoWarning(patterns ...string) {
	c.t.Helper()
	report, warnings := c.end()
	if len(warnings) > 0 {
		c.t.Errorf("routine events are logged as faults:\n%s", strings.Join(warnings, "\n"))
	}
	expectLogged(c.t, report, patterns...)
}

// routinely runs a test on static and dynamic quorums whose nodes have started seconds apart. Each
// node has a partition of its own, and the topic shared is on all of them.
func routinely(t *testing.T, test func(c *operatedCluster)) {
	for seed := range suite.Size[uint64](2, 12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { test(startInTurn(t, seed, seed%2 == 1)) })
	}
}

func startInTurn(t *testing.T, seed uint64, joins bool) *operatedCluster {
	c := newOperatedCluster(t, seed, joins, 1, 2, 3)
	for range c.voters {
		c.add(8 * time.Second)
	}
	for _, id := range c.voters {
		c.mustCreate(fmt.Sprint("only-", id), int32(id))
	}
	c.mustCreate("shared", 1, 2, 3)
	return c
}

func TestAFullRestartLogsNoWarning(t *testing.T) {
	suite.LongOnly(t)
	routinely(t, func(c *operatedCluster) {
		a, b, last := c.nodes[0], c.nodes[1], c.nodes[2]
		c.stop(0, a, b, last)
		c.start(0, a, b, last)
		c.stop(8*time.Second, a, b, last)
		c.start(8*time.Second, a, b, last)
		c.stop(time.Second, a, b, last)
		c.start(8*time.Second, last, b, a)
		c.world.RunFor(40 * time.Second)
		c.expectNoWarning("INFO +partition has no leader", "INFO +startup is waiting",
			"INFO +broker fenced broker=3")
	})
}

func TestARollingRestartLogsNoWarning(t *testing.T) {
	suite.LongOnly(t)
	routinely(t, func(c *operatedCluster) {
		c.configure(config.MinInsyncReplicas, "2")
		c.underLoad(func() {
			for _, n := range c.nodes {
				c.stop(time.Second, n)
				c.start(0, n)
			}
		})
		c.call(c.nodes[0], &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 10_000,
			TopicNames: []string{"only-3"}})
		c.stop(2*time.Minute, c.nodes[2])
		c.start(0, c.nodes[2])
		c.expectNoWarning("INFO +waiting for a peer", "INFO +ISR shrank", "topic deleted")
	})
}

func TestAddingAndDrainingABrokerLogsNoWarning(t *testing.T) {
	suite.LongOnly(t)
	routinely(t, func(c *operatedCluster) {
		added := c.add(5 * time.Second)
		c.move("shared", 4, 2, 3)
		c.move("only-1", 4)
		c.move("only-1", 1)
		c.stop(0, added)
		c.move("shared", 1, 2, 3)
		c.start(0, added)
		c.stop(0, added)
		c.call(c.nodes[0], &kmsg.UnregisterBrokerRequest{BrokerID: 4})
		c.world.RunFor(40 * time.Second)
		c.expectNoWarning("reassigned while this node was down",
			"deleting the log of a reassigned replica", "broker unregistered")
	})
}

func TestWaitingToJoinDoesNotFloodTheLog(t *testing.T) {
	c := newOperatedCluster(t, 1, true, 1, 2, 3)
	c.stop(0, c.add(time.Second))
	c.add(10 * time.Second)
	report, _ := c.end()
	expectLogged(t, report, "INFO +startup is waiting .*connection refused")
	if count := strings.Count(strings.Join(report.Story, "\n"), "waiting for a peer"); count > 3 {
		t.Errorf("%d lines report the same wait", count)
	}
}

func TestOnlyAStartAfterACrashReportsIt(t *testing.T) {
	suite.LongOnly(t)
	for name, crash := range map[string]func(*server.Node){
		"kill": (*server.Node).Kill, "power loss": (*server.Node).PowerLoss} {
		c := newOperatedCluster(t, 1, false)
		n := c.add(time.Second)
		c.mustCreate("orders", 1)
		c.stop(0, n)
		c.start(0, n)
		n.KeepDown()
		crash(n)
		c.start(0, n)
		c.stop(0, n)
		c.start(0, n)
		_, warnings := c.end()
		if len(warnings) != 1 || !strings.Contains(warnings[0], "the last shutdown was not clean") {
			t.Errorf("%s: %q", name, warnings)
		}
	}
}

func TestFaultsThatResembleRoutineEventsWarn(t *testing.T) {
	suite.LongOnly(t)
	for _, test := range []struct {
		name     string
		fault    func(c *operatedCluster)
		warnings []string
	}{
		{"a node dies", func(c *operatedCluster) { c.kill(c.nodes[2], 0) },
			[]string{"broker fenced broker=3", "partition has no leader topic=only-3", "ISR shrank",
				"peer is unreachable broker=3"}},
		{"a sole replica stays stopped", func(c *operatedCluster) { c.stop(0, c.nodes[2]) },
			[]string{"partitions have no leader .* count=1 example=only-3-0"}},
		{"a required replica stays stopped", func(c *operatedCluster) {
			c.configure(config.MinInsyncReplicas, "2")
			c.mustCreate("pair", 1, 3)
			c.stop(0, c.nodes[2])
		}, []string{"partitions are below min.insync.replicas .* count=1 example=pair-0"}},
		{"a stopped broker never returns", func(c *operatedCluster) {
			c.configure(healingconfig.Mode, healingconfig.Off)
			c.configure(healingconfig.Delay, "20000")
			c.stop(0, c.nodes[2])
		}, []string{"broker has not returned broker=3"}},
		{"the majority stays stopped", func(c *operatedCluster) { c.stop(time.Second, c.nodes[1:]...) },
			[]string{"no quorum leader"}},
		{"a node misses a full restart", func(c *operatedCluster) {
			c.stop(time.Second, c.nodes...)
			c.start(0, c.nodes[:2]...)
		}, []string{"peer is unreachable broker=3", "partitions have no leader"}},
		{"a node restarts alone", func(c *operatedCluster) {
			c.stop(0, c.nodes...)
			c.nodes[0].ComeBack()
		}, []string{"startup is waiting", "peer is unreachable broker=2"}},
		{"a node dies after a rolling restart", func(c *operatedCluster) {
			for _, n := range c.nodes[:2] {
				c.stop(0, n)
				c.start(0, n)
			}
			c.kill(c.nodes[2], 0)
		}, []string{"broker fenced broker=3"}},
		{"most brokers die", func(c *operatedCluster) {
			lost := []*server.Node{c.add(0), c.add(0), c.add(5 * time.Second), c.nodes[2]}
			c.mustCreate("wide", 4, 5, 6)
			for _, n := range lost {
				c.kill(n, 0)
			}
		}, []string{"healing obstacle kind=mass_failure"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := startInTurn(t, 1, false)
			test.fault(c)
			c.world.RunFor(45 * time.Second)
			report, _ := c.end()
			for _, warning := range test.warnings {
				expectLogged(t, report, "WARN +"+warning)
			}
		})
	}
}
