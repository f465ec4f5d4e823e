package server_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/server"
)

// newLoggedCluster starts three brokers and a producer, and runs them for 5 seconds.
func newLoggedCluster(t *testing.T, logs bool) *ordersCluster {
	c := withOrders(newRig(t, sim.Config{Seed: 1, Log: logs}))
	c.addNodes(server.Config{Cluster: nodeIDs(1, 2, 3)}, 1, 2, 3)
	c.spawn(c.write)
	c.world.RunFor(5 * time.Second)
	return c
}

func expectLogged(t testing.TB, report *sim.Report, patterns ...string) {
	t.Helper()
	log := strings.Join(report.Story, "\n")
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(log) {
			t.Fatalf("no line matches %s:\n%s", pattern, log)
		}
	}
}

func TestAFailoverIsLoggedWithoutChangingTheRun(t *testing.T) {
	suite.LongOnly(t)
	run := func(logs bool) *sim.Report {
		c := newLoggedCluster(t, logs)
		n := c.leader()
		n.KeepDown()
		n.Kill()
		c.world.RunFor(3 * time.Second)
		n.ComeBack()
		c.world.RunFor(4 * time.Second)
		return c.close()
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
	suite.LongOnly(t)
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
	expectLogged(t, c.close(), `no quorum leader .* voters="\[1 2 3\]"`,
		`waiting for followers .* topic=orders partition=0 followers=("\[\d \d\]"|\[\d\])`,
		`startup is waiting .* cause="waiting for a quorum leader"`,
		`wait ended event="no quorum leader"`)
}

func TestAStalledDiskIsLogged(t *testing.T) {
	suite.LongOnly(t)
	c := newLoggedCluster(t, true)
	c.leader().Disk().StallUntil(c.world.Now().Plus(9 * time.Second))
	c.world.RunFor(12 * time.Second)
	expectLogged(t, c.close(), "WARN +journal commit is waiting for the disk",
		`wait ended event="journal commit`)
}

func TestOnlyAnUnplannedStopWarnsOfTheISR(t *testing.T) {
	suite.LongOnly(t)
	for level, stop := range map[string]func(*server.Node){
		"INFO": (*server.Node).Stop, "WARN": (*server.Node).Kill} {
		c := newLoggedCluster(t, true)
		follower := c.nodes[int(c.leader().ID)%len(c.nodes)]
		follower.KeepDown()
		stop(follower)
		c.world.RunFor(12 * time.Second)
		report := c.close()
		expectLogged(t, report, level+" +ISR shrank")
		noise := regexp.MustCompile(`WARN +(ISR shrank|broker refuses|peer is unr.*: closed)`)
		if line := noise.FindString(strings.Join(report.Story, "\n")); level == "INFO" && line != "" {
			t.Errorf("a controlled shutdown logs %s", line)
		}
	}
}
