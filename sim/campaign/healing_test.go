package campaign_test

import (
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/campaign/internal/healing"
)

func healingRun(seed uint64) sim.Config {
	c := defaultConfig(seed)
	c.Workload = campaign.Healing
	c.Nodes = campaign.NodesFor(c.Workload, seed)
	return c
}

// A short campaign passes, and makes the healer start and cancel moves of each kind.
func TestHealing(t *testing.T) {
	suite.LongOnly(t)
	var runs []seedRun
	for seed := range uint64(40) {
		runs = append(runs, seedRun{healingRun(seed + 1), "healing"})
	}
	expectSites(t, runs, healing.Sites())
}

func TestHealingIsDeterministic(t *testing.T) {
	suite.LongOnly(t)
	if _, d := sim.RunTwice(campaign.Runner, healingRun(1)); d != nil {
		t.Fatal(d)
	}
}
