package main

import (
	"context"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"odradek/core/base/units"
	"odradek/dev/internal/soak"
	"odradek/sim/explore"
	"odradek/sim/seedrun"
)

// genericSearch implements --generic. It measures which bugs the generic checks find: the tests
// with a soak directive, and whole runs. Of a bug, it uses only the names of the patched packages.
//
// In one draw with a minute each on a loaded 2.0 GHz Xeon, it found 38 of 46 planted bugs. The
// checks were written with knowledge of those, so expect a lower rate for new bugs.
type genericSearch struct {
	// budget is the CPU time for each bug.
	budget time.Duration
	draw   uint64
	jobs   int
	// hardOnly replaces the selection with the bugs that seeds rarely find.
	hardOnly bool

	tests []soak.Test
	// linked holds the import paths in each test binary, by package directory.
	linked map[string][]string
	shared *build
	// baselines holds the results of rounds without a bug.
	baselines memo[soak.Result]
}

// stage searches for a bug for up to the given CPU time. by describes the check that found it.
type stage func(b *bug, budget time.Duration) (by string, used time.Duration, err error)

func (g *genericSearch) run(bugs []*bug) error {
	dir, err := os.MkdirTemp("", "museum-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if g.hardOnly {
		if bugs, err = withoutKnownSeed(bugs); err != nil {
			return err
		}
	}
	if err := g.findTests(); err != nil {
		return err
	}
	if err := rejectSavedFailures(g.tests); err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "museum: building %s\n", units.Plural(int64(len(bugs)), "bug"))
	if g.shared, err = buildBugs(dir, bugs, g.programs); err != nil {
		return err
	}
	found, err := g.searchAll(bugs)
	fmt.Printf("found %d of %d in %v of CPU time each\n", found, len(bugs), g.budget)
	return err
}

// searchAll prints a row for each bug, and returns how many were found.
func (g *genericSearch) searchAll(bugs []*bug) (int64, error) {
	fmt.Printf(rowFormat, "bug", "CPU", "found by")
	var found atomic.Int64
	err := eachInParallel(g.jobs, bugs, func(b *bug) error {
		by, used, err := g.search(b)
		switch {
		case err != nil:
			fmt.Printf(rowFormat, b.name, "-", "not measured")
			return fmt.Errorf("%s: %w", b.name, err)
		case by == "" || used > g.budget:
			fmt.Printf(rowFormat, b.name, "-", "not found")
		default:
			found.Add(1)
			fmt.Printf(rowFormat, b.name, used.Round(100*time.Millisecond), by)
		}
		return nil
	})
	return found.Load(), err
}

// rejectSavedFailures returns an error if rapid has saved a failing case of a test. It would replay
// that case first, and so find a bug without a search.
func rejectSavedFailures(tests []soak.Test) error {
	for _, t := range tests {
		saved := path.Join(t.Dir, "testdata/rapid")
		if _, err := os.Stat(saved); err == nil {
			return fmt.Errorf("the failures that rapid has saved would count as found; remove %s", saved)
		}
	}
	return nil
}

func (g *genericSearch) findTests() (err error) {
	if g.tests, err = soak.Find(context.Background(), "./..."); err != nil {
		return err
	}
	packages, err := seedrun.GoTool{}.List(context.Background(), "ImportPath,Deps", "-test", "./...")
	if err != nil {
		return err
	}
	g.linked = map[string][]string{}
	for _, p := range packages {
		dir, isTest := strings.CutSuffix(strings.TrimPrefix(p.ImportPath, "odradek/"), ".test")
		if !isTest {
			continue
		}
		for _, dependency := range p.Deps {
			name, _, _ := strings.Cut(dependency, " ") // "p [q.test]" is p, compiled for q's tests
			g.linked[dir] = append(g.linked[dir], name)
		}
	}
	return nil
}

// testsFor returns the tests in or below the packages that a bug patches, and the other tests that
// link one of them.
func (g *genericSearch) testsFor(b *bug) (own, others []soak.Test) {
	for _, t := range g.tests {
		var isOwn, links bool
		for name := range b.files {
			if slices.Contains(g.linked[t.Dir], "odradek/"+path.Dir(name)) {
				links = true
				isOwn = isOwn || strings.HasPrefix(t.Dir+"/", path.Dir(name)+"/")
			}
		}
		if isOwn {
			own = append(own, t)
		} else if links {
			others = append(others, t)
		}
	}
	return own, others
}

func (g *genericSearch) programs(b *bug) programs {
	own, others := g.testsFor(b)
	return programs{seeds: true, testDirs: soak.Dirs(slices.Concat(own, others))}
}

// search gives each stage an equal share of the time that is left.
func (g *genericSearch) search(b *bug) (by string, used time.Duration, err error) {
	if b.problem != nil {
		return "", 0, b.problem
	}
	var stages []stage
	own, others := g.testsFor(b)
	for _, tests := range [][]soak.Test{own, others} {
		if len(tests) > 0 {
			stages = append(stages, g.testStage(tests))
		}
	}
	stages = append(stages, g.runSeeds)
	for i, search := range stages {
		by, more, err := search(b, (g.budget-used)/time.Duration(len(stages)-i))
		used += more
		if by != "" || err != nil {
			return by, used, err
		}
	}
	return "", used, nil
}

// testStage returns a stage that shares its time among tests, as dev/soak does.
// It starts them in the order of `dev/soak --list`, and its time may end before the last one.
func (g *genericSearch) testStage(tests []soak.Test) stage {
	return func(b *bug, budget time.Duration) (by string, used time.Duration, err error) {
		schedule := soak.NewSchedule(tests, g.draw)
		for round, ok := schedule.Next(); ok && used < budget; round, ok = schedule.Next() {
			with, err := b.build.runRound(round, b.number, budget-used)
			if err != nil {
				return "", used, err
			}
			used += with.CPU
			schedule.Record(round, with)
			if !with.Failed {
				continue
			}
			without, err := g.baselines.get(round.Command(), func() (soak.Result, error) {
				return g.shared.runRound(round, 0, 0)
			})
			if err != nil || !without.Failed {
				return round.Command() + " # " + firstMessage(with.Output), used, err
			}
			fmt.Fprintf(os.Stderr, "museum: fails without a bug: %s\n", round.Command())
		}
		return "", used, nil
	}
}

var (
	testMessage = regexp.MustCompile(`(?ms)^( +\w+\.go:\d+|panic|fatal error): .*`)
	// preamble matches rapid's report of success, and the trace before an enumeration's failure.
	preamble = regexp.MustCompile(`.*\[rapid\] OK.*\n|choices \(.*\n(( +\d+ [ *] | {17}).*\n)*`)
)

// firstMessage summarizes the output of a failed test.
func firstMessage(output []byte) string {
	message := testMessage.Find(preamble.ReplaceAll(output, nil))
	return strings.Join(strings.Fields(summary(string(message))), " ")
}

// runRound runs a test with a bug enabled, or with none if number is 0. It shrinks no failure.
func (b *build) runRound(round soak.Round, number int, limit time.Duration) (soak.Result, error) {
	runner := soak.Runner{Binaries: b.testBinaries, CPULimit: limit,
		Environment: []string{fmt.Sprintf("%s=%d", bugVariable, number), "RAPID_SHRINKTIME=0s"}}
	return runner.Run(context.Background(), round)
}

// runSeeds is the stage of whole runs, in which the workloads take turns.
func (g *genericSearch) runSeeds(b *bug, budget time.Duration) (string, time.Duration, error) {
	runner := seedrun.NewRunner(context.Background(), b.binary)
	defer runner.Close()
	targets := explore.DefaultTargets()
	var used time.Duration
	for i := 0; used < budget; i++ {
		seed := g.draw*1_000_000 + uint64(i)
		target := targets[i%len(targets)]
		runs := runKind{nodes: target.Nodes, workload: target.Workload}
		with, err := runner.Run(runs.request(seed, budget-used+time.Millisecond, b.number))
		if err != nil {
			return "", used, err
		}
		used += with.CPU()
		if !runs.detects(with) {
			continue
		}
		by := fmt.Sprintf("odradek sim run --seed %d %v # %s", seed, runs, failure(with))
		without, err := runOnce(g.shared.binary, seed, 0, runs)
		if err != nil || without.Verdict == "pass" {
			return by, used, err
		}
		fmt.Fprintf(os.Stderr, "museum: fails without a bug: %s\n", by)
	}
	return "", used, nil
}
