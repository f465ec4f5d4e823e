package campaign_test

import (
	"bufio"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"

	"odradek/internal/testing/suite"
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/disk"
)

func defaultConfig(seed uint64) sim.Config {
	return sim.Config{Seed: seed, Faults: campaign.Everything(), Swarm: true}
}

// seedRun is a seed and the reason for running it.
type seedRun struct {
	config sim.Config
	reason string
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
					t.Errorf("seed %d (%s): %v\n%s%s", run.config.Seed, run.reason, r.Verdict, r.Report,
						strings.Join(r.Open, "\n"))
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
	var runs []seedRun
	for seed := range uint64(shortSeeds) {
		runs = append(runs, seedRun{defaultConfig(seed + 1), "short"})
	}
	hits := map[string]uint64{}
	var places []disk.Reached
	runAll(t, suite.Sample(runs, quickRuns), func(r *campaign.Result) {
		for _, site := range r.Report.Sites {
			hits[site.Name] += site.Hit
		}
		places = disk.Merge(places, r.Report.Places)
	})
	if h := campaign.CountPlaces(places); len(h.Unnamed) > 0 {
		t.Errorf("crash points missing from internal/crashpoints: %q", h.Unnamed)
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

// regressions reads the seeds that once found a bug, with their descriptions.
func regressions(t *testing.T, name string, config func(seed uint64) sim.Config) []seedRun {
	t.Helper()
	file, err := os.Open("../seeds/" + name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	var runs []seedRun
	for lines.Scan() {
		number, found, _ := strings.Cut(lines.Text(), " ")
		if number == "" || number == "#" {
			continue
		}
		seed, err := strconv.ParseUint(number, 10, 64)
		if err != nil {
			t.Fatalf("%s: %q does not begin with a seed", name, lines.Text())
		}
		runs = append(runs, seedRun{config(seed), found})
	}
	if len(runs) == 0 {
		t.Fatalf("%s names no seed", name)
	}
	return runs
}

var runRegressions = flag.Bool("regressions", false, "run the seeds of sim/seeds/regressions.txt")

func TestRegressions(t *testing.T) {
	if !*runRegressions {
		t.Skip("takes 40 s; `make seeds` runs it with -regressions")
	}
	runs := regressions(t, "regressions.txt", defaultConfig)
	for _, workload := range []string{campaign.Requests, campaign.Races} {
		runs = append(runs, regressions(t, workload+".txt", func(seed uint64) sim.Config {
			c := defaultConfig(seed)
			c.Nodes, c.Workload = 1, workload
			return c
		})...)
	}
	runAll(t, runs, func(*campaign.Result) {})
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
