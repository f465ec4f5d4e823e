package server_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/server"
)

// chartCluster has the settings of the Helm chart: static voters, and one more broker.
type chartCluster struct {
	*rig
	voters int
}

func newChartCluster(t *testing.T, seed uint64, voters int, clusterID string) chartCluster {
	c := chartCluster{newRig(t, sim.Config{Seed: seed, Log: true}), voters}
	ids := nodeIDs(1, 2, 3, 4, 5, 6)
	flags := []config.Entry{{Name: config.QuorumAutoJoin, Value: "true"}}
	for _, id := range ids[:voters+1] {
		n := c.addNode(server.Config{ID: id, Cluster: ids[:voters],
			Settings: config.Sources{Flags: flags}})
		n.ClusterID = clusterID
		n.KeepDown()
	}
	return c
}

// form creates the topic orders on the first three nodes, and returns the cluster ID.
func (c chartCluster) form() string {
	c.t.Helper()
	id := c.awaitAllVoters()
	if code := c.create(c.nodes[0], "orders", 1, 2, 3); code != kafka.None {
		c.t.Fatal(code)
	}
	c.world.RunFor(time.Second)
	return id
}

// stopAll kills the nodes, and empties the disks of some.
func (c chartCluster) stopAll(emptied ...kafka.BrokerID) {
	for _, n := range c.nodes {
		if n.Up() {
			n.Kill()
		}
	}
	c.world.RunFor(time.Second)
	for _, id := range emptied {
		c.emptyDisk(c.nodes[id-1])
	}
}

// start starts nodes one after another, with time for an election between them.
func (c chartCluster) start(ids ...kafka.BrokerID) {
	for _, id := range ids {
		c.nodes[id-1].Start()
		c.world.RunFor(5 * time.Second)
	}
}

// declareLost sets --lost-voters on all voters, as recovery.lostVoters does.
func (c chartCluster) declareLost(ids ...kafka.BrokerID) {
	for _, n := range c.nodes[:c.voters] {
		c.giveUpVoters(n, ids...)
	}
}

// awaitAllVoters waits until all nodes serve in one quorum with all voters, and returns its ID.
func (c chartCluster) awaitAllVoters() string {
	c.t.Helper()
	check := func() error {
		for _, n := range c.nodes {
			q := n.Quorum()
			if q == nil || !n.Serves() {
				return fmt.Errorf("node %d does not serve: %v", n.ID, n.LastWord())
			}
			first := c.nodes[0].Quorum()
			if q.ClusterID != first.ClusterID || q.Epoch() != first.Epoch() || !q.HasLeader() ||
				q.Votes() != n.IsController() || len(q.Voters()) != c.voters {
				return fmt.Errorf("node %d is in epoch %d of cluster %s, with voters %v", n.ID,
					q.Epoch(), q.ClusterID, q.Voters())
			}
		}
		return nil
	}
	deadline := c.world.Now().Plus(time.Minute)
	for check() != nil && c.world.Now() < deadline {
		c.world.RunFor(500 * time.Millisecond)
	}
	suite.NoError(c.t, check())
	return c.nodes[0].Quorum().ClusterID
}

// expectIntact requires all voters, the cluster ID and the topic of form.
func (c chartCluster) expectIntact(id string) {
	c.t.Helper()
	if got := c.awaitAllVoters(); got != id {
		c.t.Fatalf("the cluster ID has changed from %s to %s", id, got)
	}
	c.world.RunFor(time.Second)
	for _, n := range c.nodes {
		if n.ShardMetadata(0).Topic("orders") == nil {
			c.t.Fatalf("node %d has lost the topic", n.ID)
		}
	}
}

func (c chartCluster) expectUnformatted(ids ...kafka.BrokerID) {
	c.t.Helper()
	for _, id := range ids {
		if n := c.nodes[id-1]; !n.Up() || n.Quorum() != nil {
			c.t.Fatalf("node %d is not waiting for its cluster: %v", id, n.LastWord())
		}
	}
}

func TestStaticVotersChooseARandomClusterID(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	seen := map[string]bool{"random": true}
	for seed, voters := range []int{3, 3, 5} {
		id := newChartCluster(t, uint64(seed), voters, []string{"", "random"}[seed%2]).awaitAllVoters()
		if seen[id] {
			t.Errorf("%d voters have chosen the ID %s", voters, id)
		}
		seen[id] = true
	}
}

func TestRandomClusterIDSurvivesACrashDuringFormation(t *testing.T) {
	t.Parallel()
	suite.LongOnly(t)
	for step := range 48 {
		c := newChartCluster(t, uint64(step), 3, "random")
		// The first voter formats its disk within milliseconds, and the election takes seconds.
		c.world.RunFor(time.Duration(step*step) * time.Millisecond)
		n := c.nodes[step%3]
		if n.Up() {
			n.PowerLoss()
			c.world.RunFor(time.Second)
			if step%2 == 0 {
				c.emptyDisk(n)
			}
			n.Start()
		}
		c.awaitAllVoters()
	}
}

func TestNewClusterNeedsAllVoters(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	for _, clusterID := range []string{"", "fixedByTheDeployment0A"} {
		c := newChartCluster(t, 1, 3, clusterID)
		id := c.form()
		c.stopAll()
		restore := []func(){c.backUpDisk(c.nodes[0]), c.backUpDisk(c.nodes[1])}
		c.stopAll(1, 2)
		c.start(1, 2)
		c.world.RunFor(30 * time.Second)
		c.expectUnformatted(1, 2)
		if c.countLogged("all voters of a new cluster; node 3: ") == 0 {
			t.Error("the log does not name the missing voter")
		}
		c.start(3)
		c.expectUnformatted(1, 2)
		c.stopAll()
		for _, mount := range restore {
			mount()
		}
		c.start(1, 2, 3, 4)
		c.expectIntact(id)
	}
}

func TestOneOfTwoVotersGetsANewDisk(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	for _, replaced := range nodeIDs(1, 2) {
		c := newChartCluster(t, 1, 2, "")
		id := c.form()
		c.stopAll(replaced)
		c.start(1, 2, 3)
		c.expectIntact(id)
	}
}

// The cluster has another ID, as it does after an upgrade from the chart of release 0.5.
func TestEmptyVotersWaitForTheirCluster(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	c := newChartCluster(t, 1, 3, "bc4c91338d2f626342cc0A")
	id := c.form()
	for _, n := range c.nodes {
		n.ClusterID = "random"
	}
	c.stopAll(1, 4)
	c.start(1, 4, 2)
	c.expectUnformatted(1, 4)
	c.start(3)
	c.expectIntact(id)

	c.stopAll(1, 2)
	c.start(1, 2, 4)
	c.expectUnformatted(1, 2)
	c.start(3)
	c.expectUnformatted(1, 2)
}

func TestAllVotersReturnAfterARecovery(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	for _, recovery := range []struct {
		clusterID   string
		lost, order []kafka.BrokerID
	}{
		{"random", nodeIDs(1, 2), nodeIDs(1, 2, 3, 4)},
		{"random", nodeIDs(2, 3), nodeIDs(4, 1, 3, 2)},
		{"random", nodeIDs(1, 2, 4), nodeIDs(3, 1, 2, 6, 5, 4)},
		{"", nodeIDs(1, 3), nodeIDs(1, 3, 2, 4)},
		{"formattedByKafkaTool0A", nodeIDs(2, 3), nodeIDs(2, 3, 4, 1)},
	} {
		t.Run(fmt.Sprint(recovery), func(t *testing.T) {
			c := newChartCluster(t, 1, len(recovery.order)-1, recovery.clusterID)
			id := c.form()
			c.stopAll(recovery.lost...)
			c.declareLost(recovery.lost...)
			c.start(recovery.order...)
			c.expectIntact(id)

			c.declareLost()
			c.stopAll(2, kafka.BrokerID(len(c.nodes)))
			c.start(recovery.order...)
			c.expectIntact(id)
		})
	}
}

func TestReplacementsDoNotReportTheFlagAsIgnored(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	c := newChartCluster(t, 1, 3, "random")
	id := c.form()
	c.stopAll(2, 3)
	c.declareLost(2, 3)
	c.start(1, 2, 3, 4)
	c.expectIntact(id)
	report := c.close()
	expectLogged(t, report, "forking the metadata")
	for _, line := range report.Story {
		if strings.Contains(line, "--lost-voters is ignored") {
			t.Error(line)
		}
	}
}

func TestLostVotersCanStaySet(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	for _, clusterID := range []string{"random", "formattedByKafkaTool0A"} {
		t.Run(clusterID, func(t *testing.T) { leaveLostVotersSet(t, clusterID) })
	}
}

func leaveLostVotersSet(t *testing.T, clusterID string) {
	c := newChartCluster(t, 1, 3, clusterID)
	id := c.form()
	recoverQuorum := func() {
		c.stopAll(2, 3)
		c.declareLost(2, 3)
		c.start(1, 2, 3, 4)
		c.expectIntact(id)
	}
	restart := func(emptied ...kafka.BrokerID) {
		t.Helper()
		c.stopAll(emptied...)
		c.start(1)
		if q := c.nodes[0].Quorum(); q != nil && q.HasLeader() {
			t.Fatal("node 1 has forked the quorum again")
		}
		c.start(2, 3, 4)
		c.expectIntact(id)
	}
	recoverQuorum()
	restart()
	restart(1)
	restart() // the new disk has no record of the fork
	restart(2)

	c.declareLost()
	restart()
	recoverQuorum()
}

func TestReplacementSurvivesACrashWhileItRejoins(t *testing.T) {
	t.Parallel()
	suite.LongOnly(t)
	for step := range 40 {
		c := newChartCluster(t, uint64(step), 3, "random")
		id := c.form()
		c.stopAll(2, 3)
		c.declareLost(2, 3)
		c.start(1, 4, 3)
		n := c.nodes[1]
		n.Start()
		c.world.RunFor(time.Duration(step*step*step) * 50 * time.Microsecond)
		n.PowerLoss()
		c.world.RunFor(time.Second)
		n.Start()
		c.expectIntact(id)
	}
}

func TestReplacementsDoNotElectALeaderOfTheirOwn(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	c := newChartCluster(t, 1, 3, "random")
	id := c.form()
	c.stopAll(2, 3)
	c.declareLost(2, 3)
	c.start(1, 4)
	replacements := c.nodes[1:3]
	for _, n := range replacements {
		// Kill the node after it has adopted the cluster ID, and before it fetches.
		n.Start()
		c.world.RunWhile(c.world.Now().Plus(time.Minute),
			func() bool { return !slices.Contains(n.Disk().Names(""), "meta.properties") })
		n.Kill()
		c.world.RunFor(time.Second)
	}
	c.kill(c.nodes[0], time.Second)
	c.start(2, 3)
	for _, n := range replacements {
		if q := n.Quorum(); q != nil && q.HasLeader() {
			t.Fatalf("node %d is in a quorum without the survivor", n.ID)
		}
	}
	c.start(1)
	c.expectIntact(id)
}
