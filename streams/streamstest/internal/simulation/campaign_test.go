package simulation_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"

	"odradek/internal/base/suite"
	"odradek/sim/testbed"
	"odradek/streams/streamstest"
)

// seedsDefault applies unless ODRADEK_SEED selects a seed or a range.
const seedsDefault = 20

// A campaign of at least coverageSeedsMin seeds must reach every testbed event.
const coverageSeedsMin = 200

// TestCampaign assigns the seeds to the operator families round-robin.
func TestCampaign(t *testing.T) {
	first, last := 1, suite.Size(3, seedsDefault)
	if n, _ := fmt.Sscanf(os.Getenv("ODRADEK_SEED"), "%d-%d", &first, &last); n == 1 {
		last = first
	}
	all, events := families(), map[string]int{}
	for seed := first; seed <= last; seed++ {
		f := all[seed%len(all)]
		t.Run(fmt.Sprint(f.name, "-", seed), func(t *testing.T) {
			t.Setenv("ODRADEK_SEED", fmt.Sprint(seed))
			report := streamstest.Simulate(t, f.Simulation)[0]
			t.Log("hash", report.Hash)
			for name, count := range report.Events {
				events[name] += count
			}
		})
	}
	if last-first+1 < coverageSeedsMin {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(events)) {
		t.Logf("%8d %s", events[name], name)
	}
	for _, name := range testbed.Events() {
		if events[name] == 0 {
			t.Errorf("no run reached %s", name)
		}
	}
}
