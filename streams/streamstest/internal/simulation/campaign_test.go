package simulation_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim/testbed"
	"odradek/streams/streamstest"
)

// A campaign of at least coverageSeedsMin seeds must reach every testbed event, and the events that
// each family lists.
const coverageSeedsMin = 200

// TestCampaign assigns the seeds to the families round-robin. Unless ODRADEK_SEED selects a seed or
// a range, the long suite runs each family once.
func TestCampaign(t *testing.T) {
	all, events := families(), map[string]int{}
	first, last := 1, suite.Size(3, len(all))
	if n, _ := fmt.Sscanf(os.Getenv("ODRADEK_SEED"), "%d-%d", &first, &last); n == 1 {
		last = first
	}
	if len(all)%2 == 0 || len(all)%3 == 0 {
		t.Fatalf("with %d families, each would always get the same variant or partition count", len(all))
	}
	for seed := first; seed <= last; seed++ {
		f := all[seed%len(all)]
		t.Run(fmt.Sprint(f.name, "-", seed), func(t *testing.T) {
			t.Setenv("ODRADEK_SEED", fmt.Sprint(seed))
			report := streamstest.Simulate(t, f.Simulation)[0]
			t.Log("hash", report.Hash)
			for name, count := range report.Events {
				events[name] += count
				if slices.Contains(f.reaches, name) {
					events[f.name+": "+name] += count
				}
			}
		})
	}
	if last-first+1 < coverageSeedsMin {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(events)) {
		t.Logf("%8d %s", events[name], name)
	}
	wanted := append(testbed.Events(), "deploy.mixed-commits", "deploy.old-restarted")
	for _, f := range all {
		for _, name := range f.reaches {
			wanted = append(wanted, f.name+": "+name)
		}
	}
	for _, name := range wanted {
		if events[name] == 0 {
			t.Errorf("no run reached %s", name)
		}
	}
}
