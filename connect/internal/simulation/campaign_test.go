package simulation

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim/testbed"
)

// seedsDefault applies unless ODRADEK_SEED selects a seed or a range.
const seedsDefault = 12

// A campaign of at least coverageSeedsMin seeds must reach every coverage event.
const coverageSeedsMin, restoreCoverageSeedsMin = 200, 50

func TestCampaign(t *testing.T) {
	// Do not require the testbed's file events: workers have no local files.
	wanted := slices.DeleteFunc(testbed.Events(),
		func(name string) bool { return strings.HasPrefix(name, "files.") })
	wanted = append(wanted, strings.Fields(`task.zombie task.stall connector.hang source.error
		sink.request-lost sink.response-lost sink.conflict sink.range-repeated
		instance.pause.after-confirm instance.pause.before-write instance.crash.after-write
		operator.PAUSED operator.restart operator.delete operator.seek operator.halt operator.gap
		operator.delete-topic operator.add-partitions operator.await-start target.restored
		operator.delete-records operator.deleted-input operator.skip
		errors.tolerance.none sink.topic-error source.suspended parts.isolated`)...)
	runSeeds(t, Run, coverageSeedsMin, wanted)
}

func TestSinkRestoreCampaign(t *testing.T) {
	runSeeds(t, RunSinkRestores, restoreCoverageSeedsMin, strings.Fields(
		"restore.offsets-behind restore.target-ahead restore.twice operator.alter"))
}

func TestDiskRestoreCampaign(t *testing.T) {
	runSeeds(t, RunSinkTruncation, restoreCoverageSeedsMin, []string{"operator.alter"})
}

// runSeeds runs a campaign that should reach the wanted events, if it has seedsMin seeds.
func runSeeds(t *testing.T, run func(seed uint64, log bool) testbed.Report, seedsMin uint64,
	wanted []string) {
	var first, last uint64 = 1, suite.Size[uint64](1, seedsDefault)
	seeds, explain := os.Getenv("ODRADEK_SEED"), os.Getenv("ODRADEK_EXPLAIN") == "1"
	if n, _ := fmt.Sscanf(seeds, "%d-%d", &first, &last); n == 1 {
		last = first
	} else if n == 0 && seeds != "" || last < first {
		t.Fatalf("invalid ODRADEK_SEED %q; set a seed such as 7 or a range such as 1-1000", seeds)
	}
	events := map[string]int{}
	for seed := first; seed <= last; seed++ {
		report := run(seed, explain)
		if explain {
			t.Log(strings.Join(report.Story, "\n"))
		}
		if f := report.Failure; f != nil {
			t.Errorf("seed %d violates %s: %v\n%sreplay: ODRADEK_SEED=%[1]d ODRADEK_EXPLAIN=1 "+
				"go test ./connect/internal/simulation -run %[5]s", seed, f.Rule, f, f.Detail, t.Name())
			if flag.Lookup("test.failfast").Value.String() == "true" {
				return
			}
		} else if testing.Verbose() {
			t.Logf("seed %d: hash %s, %v, %d commits",
				seed, report.Hash, report.Simulated, report.Reached["commit.committed"])
		}
		for name, count := range report.Reached {
			events[name] += count
		}
	}
	if last-first+1 >= seedsMin {
		checkCoverage(t, events, wanted)
	}
}

func checkCoverage(t *testing.T, events map[string]int, wanted []string) {
	for _, name := range slices.Sorted(maps.Keys(events)) {
		t.Logf("%8d %s", events[name], name)
	}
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
