package campaign_test

import (
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/fault"
)

func withScenario(seed uint64, s campaign.Scenario) sim.Config {
	c := defaultConfig(seed)
	c.Scenario = s.Name
	c.Nodes = s.Nodes(3)
	return c
}

func TestEveryScenarioRunsByName(t *testing.T) {
	var runs []seedRun
	names := map[uint64]string{}
	for i, s := range campaign.Scenarios() {
		seed := uint64(i + 1)
		runs = append(runs, seedRun{withScenario(seed, s), s.Name})
		names[seed] = s.Name
	}
	runAll(t, suite.Sample(runs, quickRuns), func(r *campaign.Result) {
		if want := names[r.Report.Seed]; r.Scenario != want {
			t.Errorf("seed %d has played %q, want %q", r.Report.Seed, r.Scenario, want)
		}
	})
}

// Naming the scenario that a seed has chosen, or none, does not change its run. So a planted bug
// that names its scenario keeps its seed when other scenarios are added.
func TestNamedScenarioIsTheSameRun(t *testing.T) {
	compared := map[bool]bool{}
	for seed := uint64(1); len(compared) < 2; seed++ {
		c := defaultConfig(seed)
		chosen := campaign.Do(c)
		hasScenario := chosen.Scenario != ""
		if compared[hasScenario] {
			continue
		}
		compared[hasScenario] = true
		c.Scenario = campaign.NoScenario
		if hasScenario {
			c.Scenario = chosen.Scenario
		}
		if named := campaign.Do(c); named.Report.Hash != chosen.Report.Hash {
			t.Errorf("seed %d is another run with the scenario %s", seed, c.Scenario)
		}
	}
}

func TestUnsuitableScenarioIsRejected(t *testing.T) {
	for want, edit := range map[string]func(*sim.Config){
		"valid scenarios: none, failover": func(c *sim.Config) { c.Scenario = "lost-disc" },
		"needs at least 2 brokers":        func(c *sim.Config) { c.Nodes = 1 },
		"needs a single broker":           func(c *sim.Config) { c.Scenario = "full-disk" },
		"runs no scenarios":               func(c *sim.Config) { c.Workload = campaign.Healing },
		"needs its own settings":          func(c *sim.Config) { c.Settings = []string{"log.roll.ms=9"} },
		"node.kill, which is disabled": func(c *sim.Config) {
			c.Faults = c.Faults.Without(fault.NodeKill)
		},
		"does not suit the workload queues": func(c *sim.Config) {
			c.Scenario = "failover"
			c.Workload = campaign.Queues
		},
	} {
		c := cluster(1)
		c.Scenario = "lost-disk"
		edit(&c)
		if err := campaign.CheckScenario(c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		if failure := campaign.Do(c).Report.Failure; failure == nil {
			t.Errorf("the run that %s passes", want)
		}
	}
}
