package simulation

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

// seedsDefault applies unless ODRADEK_SEED selects a seed or a range.
const seedsDefault = 8

// restoreOneIn selects the seeds in which the cluster is lost and restored.
const restoreOneIn = 7

// A campaign of at least coverageSeedsMin seeds must reach every coverage event.
const coverageSeedsMin = 100

func TestCampaign(t *testing.T) {
	var first, last uint64 = 1, suite.Size[uint64](1, seedsDefault)
	seeds, explain := os.Getenv("ODRADEK_SEED"), os.Getenv("ODRADEK_EXPLAIN") == "1"
	if n, _ := fmt.Sscanf(seeds, "%d-%d", &first, &last); n == 1 {
		last = first
	} else if n == 0 && seeds != "" || last < first {
		t.Fatalf("invalid ODRADEK_SEED %q; set a seed such as 7 or a range such as 1-1000", seeds)
	}
	events := map[string]int{}
	for seed := first; seed <= last; seed++ {
		run := Run
		if seed%restoreOneIn == 0 {
			run = RunRestores
		}
		report := run(seed, explain)
		if explain {
			t.Log(strings.Join(report.Story, "\n"))
		}
		if f := report.Failure; f != nil {
			t.Errorf("seed %d violates %s: %v\n%sreplay: ODRADEK_SEED=%[1]d ODRADEK_EXPLAIN=1 "+
				"go test ./schema/registry/internal/simulation -run Campaign",
				seed, f.Rule, f, f.Detail)
		} else if testing.Verbose() {
			t.Logf("seed %d: hash %s, %v, %d commits", seed, report.Hash,
				report.Simulated, report.Reached["commit.committed"])
		}
		for name, count := range report.Reached {
			events[name] += count
		}
	}
	if last-first+1 >= coverageSeedsMin {
		checkCoverage(t, events)
	}
}

func checkCoverage(t *testing.T, events map[string]int) {
	for _, name := range slices.Sorted(maps.Keys(events)) {
		t.Logf("%8d %s", events[name], name)
	}
	wanted := strings.Fields(`instance.crash instance.pause instance.restart
		compacted.schema compacted.tombstone reload instance.disconnected
		commit.fenced commit.unknown.committed commit.unknown.aborted
		topic.deleted topic.deleted-while-down topic.ids-deleted cluster.restored schema.lost
		broker.isolated cluster.copied register delete-version delete-subject set-level error.409`)
	for _, name := range wanted {
		if events[name] == 0 {
			t.Errorf("no run reached %s", name)
		}
	}
}

func TestSeedIsDeterministic(t *testing.T) {
	suite.LongOnly(t)
	if first, second := Run(2, false), Run(2, true); first.Hash != second.Hash {
		t.Errorf("hash %s, then %s", first.Hash, second.Hash)
	}
}
