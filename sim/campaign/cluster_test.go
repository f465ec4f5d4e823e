package campaign_test

import (
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/fault"
)

// clusterSeeds is how many seeds the long suite runs with a cluster.
const clusterSeeds = 12

func cluster(seed uint64) sim.Config {
	c := defaultConfig(seed)
	c.Nodes = 3
	return c
}

// A three-node cluster keeps acknowledged records whichever nodes crash.
func TestClusters(t *testing.T) {
	suite.LongOnly(t)
	runs := firstSeeds(clusterSeeds, cluster)
	for _, other := range []struct {
		workload string
		nodes    int
	}{
		{"", 5},
		{campaign.Replication, 3},
		{campaign.Replication, 5},
		{campaign.Races, 3},
	} {
		runs = append(runs, firstSeeds(4, func(seed uint64) sim.Config {
			c := defaultConfig(seed)
			c.Nodes, c.Workload = other.nodes, other.workload
			return c
		})...)
	}
	// Among all faults, a few dozen seeds may never draw a chase.
	runs = append(runs, firstSeeds(2, func(seed uint64) sim.Config {
		return sim.Config{Seed: seed, Nodes: 3, Faults: fault.Set(0).With(fault.NodeChase)}
	})...)
	for i := range runs {
		runs[i].config.Scenario = campaign.NoScenario // a scenario shortens the fault phase
	}
	fired := map[fault.Kind]int64{}
	var all campaign.Activity
	runAll(t, runs, func(r *campaign.Result) {
		all.Intervals += r.Activity.Intervals
		all.BusyIntervals += r.Activity.BusyIntervals
		all.Faults += r.Activity.Faults
		all.BusyFaults += r.Activity.BusyFaults
		for _, f := range r.Report.Faults {
			fired[f.Kind] += f.Fired
		}
	})
	// The harness paces faults so that clients keep making progress. Without that pacing, only about
	// 25% of the intervals and of the faults coincide with acknowledged writes.
	if 100*all.BusyIntervals <= 33*all.Intervals || 100*all.BusyFaults <= 50*all.Faults {
		t.Errorf("want acknowledged writes in 33%% of the intervals and at 50%% of the faults: %+v", all)
	}
	for _, k := range []fault.Kind{fault.NodeOutage, fault.NodeChase, fault.NetworkLate,
		fault.NodeAfterTransition} {
		if fired[k] == 0 {
			t.Errorf("%s never fired", k)
		}
	}
}

// A cluster keeps its guarantees while the provider of its nodes' credentials is slow or down. The
// seeds have the NodeTokens trait.
func TestUnreliableIdentityProvider(t *testing.T) {
	suite.LongOnly(t)
	var runs []seedRun
	for _, seed := range []uint64{27, 68, 161, 201} {
		runs = append(runs, seedRun{cluster(seed), "short"})
	}
	hits := map[string]uint64{}
	runAll(t, runs, func(r *campaign.Result) {
		for _, site := range r.Report.Sites {
			hits[site.Name] += site.Hit
		}
	})
	if hits["campaign: a node has no credentials"] == 0 {
		t.Error("no node was ever without credentials")
	}
}

// Every run of the Transactions workload has transactional clients. The seed selects the node
// count.
func TestTransactions(t *testing.T) {
	withTransactions := func(seed uint64) sim.Config {
		c := defaultConfig(seed)
		c.Nodes, c.Workload = campaign.NodesOf(seed), campaign.Transactions
		return c
	}
	runs := firstSeeds(clusterSeeds, withTransactions)
	runAll(t, suite.Sample(runs, quickRuns), func(r *campaign.Result) {
		if !strings.Contains(r.Shape, "transactional clients") {
			t.Errorf("seed %d has no transactions: %s", r.Report.Seed, r.Shape)
		}
	})
}

// Leader changes at critical moments lose no committed records.
func TestFailover(t *testing.T) {
	failover := func(seed uint64) sim.Config {
		c := cluster(seed)
		c.Workload = campaign.Failover
		return c
	}
	runs := firstSeeds(clusterSeeds, failover)
	runAll(t, suite.Sample(runs, quickRuns), func(*campaign.Result) {})
}

// Cluster runs are deterministic.
func TestClusterRunsAreDeterministic(t *testing.T) {
	suite.LongOnly(t)
	if _, d := sim.RunTwice(campaign.Runner, cluster(500)); d != nil {
		t.Fatal(d)
	}
}
