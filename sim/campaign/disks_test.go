package campaign_test

import (
	"testing"

	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/campaign/internal/storage"
)

func disksRun(seed uint64, nodes int) sim.Config {
	c := defaultConfig(seed)
	c.Workload, c.Nodes = campaign.Disks, nodes
	return c
}

// A short campaign with several disks passes and runs every scenario.
func TestDisks(t *testing.T) {
	var runs []seedRun
	for seed := range uint64(12) {
		c := disksRun(seed+1, 1+2*int(seed%2))
		runs = append(runs, seedRun{c, "disks"})
		c.Scenario = "failed-directory"
		runs = append(runs, seedRun{c, c.Scenario})
	}
	expectSites(t, runs, storage.DiskSites())
}
