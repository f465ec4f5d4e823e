package campaign_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/disk"
	"odradek/sim/fault"
)

func defaultConfig(seed uint64) sim.Config {
	return sim.Config{Seed: seed, Faults: campaign.Everything(), Swarm: true}
}

// seedRun is a seed and the reason for running it.
type seedRun struct {
	config sim.Config
	reason string
}

// describeDisabled returns a line with the flag that the report's replay command lacks, or "".
func describeDisabled(c sim.Config) string {
	var names []string
	for k := range fault.Kinds {
		if campaign.Everything().Has(k) && !c.Faults.Has(k) {
			names = append(names, k.String())
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "add this flag to the replay: --without " + strings.Join(names, ",") + "\n"
}

// runAll executes two runs at a time and fails the test for each that does not pass. It delivers
// the results serially, in any order.
func runAll(t *testing.T, runs []seedRun, handle func(*campaign.Result)) {
	t.Helper()
	var workers sync.WaitGroup
	var mu sync.Mutex
	next := make(chan seedRun)
	for range 2 {
		workers.Go(func() {
			for run := range next {
				r := campaign.Do(run.config)
				if r.Verdict != check.Pass {
					t.Errorf("seed %d (%s): %v\n%s%s%s", run.config.Seed, run.reason, r.Verdict,
						describeDisabled(run.config), r.Report, strings.Join(r.Open, "\n"))
				}
				mu.Lock()
				handle(r)
				mu.Unlock()
			}
		})
	}
	for _, run := range runs {
		next <- run
	}
	close(next)
	workers.Wait()
}

// quickRuns is how many of a test's runs the quick suite executes. That is too few for assertions
// about coverage.
const quickRuns = 1

// shortSeeds is how many seeds the long suite runs. Longer campaigns run from the command line.
const shortSeeds = 100

// A short campaign passes and reaches the required coverage sites.
func TestShortSeeds(t *testing.T) {
	runs := firstSeeds(shortSeeds, defaultConfig)
	hits := map[string]uint64{}
	var places []disk.Reached
	runAll(t, suite.Sample(runs, quickRuns), func(r *campaign.Result) {
		for _, site := range r.Report.Sites {
			hits[site.Name] += site.Hit
		}
		if r.Scenario != "failed-directory" { // moves between directories have their own crash points
			places = disk.Merge(places, r.Report.Places)
		}
	})
	if h := campaign.CountPlaces(places); len(h.Unnamed) > 0 {
		t.Errorf("crash points missing from internal/shape/crash_points_places.go: %q", h.Unnamed)
	}
	if !suite.Long() {
		return
	}
	for _, name := range campaign.MustHappen() {
		if hits[name] == 0 {
			t.Errorf("coverage site not reached in %d seeds: %s", shortSeeds, name)
		}
		t.Logf("%6d %s", hits[name], name)
	}
}

// firstSeeds returns the runs of the seeds from 1 to count.
func firstSeeds(count uint64, config func(seed uint64) sim.Config) (runs []seedRun) {
	for seed := range count {
		runs = append(runs, seedRun{config(seed + 1), "short"})
	}
	return runs
}

// childSeeds is the environment variable that makes a child process print its hashes for the
// parent.
const childSeeds = "ODRADEK_TEST_CAMPAIGN_CHILD"

// Runs are identical across processes and runtime settings.
func TestSameSeedsInAnotherProcess(t *testing.T) {
	suite.LongOnly(t)
	const seeds = 6
	var hashes strings.Builder
	for seed := range uint64(seeds) {
		fmt.Fprintf(&hashes, "%d=%s\n", seed, campaign.Do(defaultConfig(seed)).Report.Hash)
	}
	if os.Getenv(childSeeds) != "" {
		fmt.Print(hashes.String())
		return
	}
	for _, settings := range [][]string{
		{"GOMAXPROCS=1", "GOGC=20"}, {"GOMAXPROCS=4", "GOGC=400", "PAD=" + strings.Repeat("x", 2000)},
	} {
		child := exec.Command(os.Args[0], "-test.run=^TestSameSeedsInAnotherProcess$", "-test.v")
		child.Env = append(append(os.Environ(), settings...), childSeeds+"=1")
		out, err := child.CombinedOutput()
		if err != nil || !strings.Contains(string(out), hashes.String()) {
			t.Fatalf("%v: %v, want\n%s, got\n%s", settings[:2], err, hashes.String(), out)
		}
	}
}

// Two runs of a seed have identical events.
func TestRunsAreDeterministic(t *testing.T) {
	for seed := range suite.Size[uint64](1, 4) {
		if _, d := sim.RunTwice(campaign.Runner, defaultConfig(seed+500)); d != nil {
			t.Fatalf("seed %d: %v", seed+500, d)
		}
	}
}
