package campaign_test

import (
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/campaign"
)

func tieredRun(nodes int) func(seed uint64) sim.Config {
	return func(seed uint64) sim.Config {
		c := defaultConfig(seed)
		c.Nodes, c.Workload = nodes, campaign.Tiered
		return c
	}
}

// Tiered runs pass and upload segments.
func TestTiered(t *testing.T) {
	runs := []seedRun{{tieredRun(1)(3), "short"}}
	for seed := range uint64(4) {
		runs = append(runs, seedRun{tieredRun(3)(seed + 1), "short"})
	}
	uploads := uint64(0)
	runAll(t, suite.Sample(runs, quickRuns), func(r *campaign.Result) {
		for _, site := range r.Report.Sites {
			if site.Name == "campaign: a segment is committed to the bucket" {
				uploads += site.Hit
			}
		}
	})
	if uploads == 0 {
		t.Error("no segment was uploaded")
	}
}

func TestTieredRunsAreDeterministic(t *testing.T) {
	suite.LongOnly(t)
	if _, d := sim.RunTwice(campaign.Runner, tieredRun(3)(2)); d != nil {
		t.Fatal(d)
	}
}
