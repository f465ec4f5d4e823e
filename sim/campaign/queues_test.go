package campaign_test

import (
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/campaign/internal/harness"
)

func queuesRun(seed uint64, nodes int) sim.Config {
	c := defaultConfig(seed)
	c.Workload, c.Nodes = campaign.Queues, nodes
	return c
}

// A short campaign with share groups passes and reaches its coverage sites.
func TestQueues(t *testing.T) {
	runs := []seedRun{{queuesRun(143, 3), "queues, 3 nodes"}}
	for seed := range uint64(20) {
		runs = append(runs, seedRun{queuesRun(seed+1, 1), "queues"})
	}
	expectSites(t, runs, harness.QueueSites())
}

// expectSites checks that all runs pass and that together they reach the given coverage sites.
func expectSites(t *testing.T, runs []seedRun, sites []string) {
	t.Helper()
	hits := map[string]uint64{}
	runAll(t, suite.Sample(runs, quickRuns), func(r *campaign.Result) {
		for _, site := range r.Report.Sites {
			hits[site.Name] += site.Hit
		}
	})
	for _, name := range sites {
		if hits[name] == 0 && suite.Long() {
			t.Errorf("coverage site not reached: %s", name)
		}
	}
}

func TestQueuesAreDeterministic(t *testing.T) {
	suite.LongOnly(t)
	if _, d := sim.RunTwice(campaign.Runner, queuesRun(3, 1)); d != nil {
		t.Fatal(d)
	}
}
