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
	runs := []seedRun{
		{disksRun(434, 1), "a directory fails while the process exits"},
		{disksRun(2017, 1), "a half-open connection holds request memory"},
		{disksRun(132, 3), "a replica is reported as lost before it is created"},
		{disksRun(30, 1), "a deleted topic's recovery point is in an unreadable directory"},
		{disksRun(221, 3), "logs are created in a failed directory, and their files stay open"},
		{disksRun(300, 3), "a deposed controller with a stalled disk responds from stale metadata"},
		{disksRun(322, 3), "a node gives up all roles just before a deletion is detached"},
		{disksRun(1814, 3), "a move waits for a throttled compaction"},
		{disksRun(511, 1), "the metadata disk hangs inside a transaction"},
		{disksRun(1006, 1), "the target of a move returns while its source is absent"},
		{disksRun(3020, 3), "the last ISR member has an outdated copy, and its disk is absent"},
		{disksRun(3431, 3), "the metadata disk hangs when the voter set changes"},
	}
	for seed := range uint64(8) {
		if runs = append(runs, seedRun{disksRun(seed+1, 1), "disks"}); seed < 4 {
			runs = append(runs, seedRun{disksRun(seed+1, 3), "disks, 3 nodes"})
		}
	}
	expectSites(t, runs, storage.DiskSites())
}
