package server_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/server"
)

// newLoggedCluster starts three brokers and a producer, and runs them for 5 seconds.
func newLoggedCluster(t *testing.T, logs bool) *cluster {
	c := &cluster{t: t, world: sim.New(sim.Config{Seed: 1, Log: logs}),
		acknowledged: map[kafka.Offset]uint32{}}
	ids := []kafka.BrokerID{1, 2, 3}
	for _, id := range ids {
		n, err := server.Add(c.world, server.Config{ID: id, Cluster: ids, Shards: 1})
		if err != nil {
			t.Fatal(err)
		}
		c.nodes = append(c.nodes, n)
	}
	c.world.AddClient("client", func(w *env.World) {
		w.Loop.Spawn("write", func(on *task.Task) { c.write(on, w) })
	})
	c.world.RunFor(5 * time.Second)
	return c
}

func expectLogged(t *testing.T, report *sim.Report, patterns ...string) {
	t.Helper()
	log := strings.Join(report.Story, "\n")
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(log) {
			t.Fatalf("no line matches %s:\n%s", pattern, log)
		}
	}
}

func TestAFailoverIsLoggedWithoutChangingTheRun(t *testing.T) {
	run := func(logs bool) *sim.Report {
		c := newLoggedCluster(t, logs)
		n := c.leader()
		n.KeepDown()
		n.Kill()
		c.world.RunFor(3 * time.Second)
		n.ComeBack()
		c.world.RunFor(4 * time.Second)
		return c.world.Close()
	}
	report := run(true)
	expectLogged(t, report, "quorum leader elected", "topic created topic=orders",
		"WARN +broker fenced", "partition leader changed topic=orders partition=0", "ISR expanded")
	if strings.Contains(strings.Join(report.Story, ""), "waited=") {
		t.Errorf("a long wait is logged: %q", report.Story)
	}
	if report.Hash != run(false).Hash {
		t.Error("logging changes the run")
	}
}

func TestALostQuorumIsLoggedAndUnready(t *testing.T) {
	c := newLoggedCluster(t, true)
	survivor := c.leader()
	expect := func(want string) {
		t.Helper()
		c.world.RunFor(12 * time.Second)
		if got := survivor.NotReady(); got != want {
			t.Errorf("readiness is %q, want %q", got, want)
		}
	}
	for _, n := range c.nodes {
		if n != survivor {
			n.KeepDown()
			n.Kill()
		}
	}
	expect("no quorum leader")
	survivor.Kill()
	expect("starting: waiting for a quorum leader")
	for _, n := range c.nodes {
		n.ComeBack()
	}
	expect("")
	expectLogged(t, c.world.Close(), `no quorum leader .* voters="\[1 2 3\]"`,
		`waiting for followers .* topic=orders partition=0 followers=("\[\d \d\]"|\[\d\])`,
		`startup is waiting .* cause="waiting for a quorum leader"`,
		`wait ended event="no quorum leader"`)
}

func TestAStalledDiskIsLogged(t *testing.T) {
	c := newLoggedCluster(t, true)
	c.leader().Disk().StallUntil(c.world.Now().Plus(9 * time.Second))
	c.world.RunFor(12 * time.Second)
	expectLogged(t, c.world.Close(), "WARN +journal commit is waiting for the disk",
		`wait ended event="journal commit`)
}

func TestOnlyAnUnplannedStopWarnsOfTheISR(t *testing.T) {
	for level, stop := range map[string]func(*server.Node){
		"INFO": (*server.Node).Stop, "WARN": (*server.Node).Kill} {
		c := newLoggedCluster(t, true)
		follower := c.nodes[int(c.leader().ID)%len(c.nodes)]
		follower.KeepDown()
		stop(follower)
		c.world.RunFor(12 * time.Second)
		report := c.world.Close()
		expectLogged(t, report, level+" +ISR shrank")
		noise := regexp.MustCompile(`WARN +(ISR shrank|broker refuses|peer is unr.*: closed)`)
		if line := noise.FindString(strings.Join(report.Story, "\n")); level == "INFO" && line != "" {
			t.Errorf("a controlled shutdown logs %s", line)
		}
	}
}
