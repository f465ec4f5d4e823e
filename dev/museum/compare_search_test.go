package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/sim/explore"
)

// runCPU is the CPU time of every fake run. The method's own time is negligible beside it.
const runCPU = time.Hour

// fakeSimulator is a simulator. The method runs the seeds 101, 102 and so on.
type fakeSimulator struct {
	// needs holds, by seed, the bugs that must all be enabled for the run to fail.
	needs map[uint64][]int
	// verdict is that of a failed run, if not "fail".
	verdict string
	// loud is a bug that changes every run from its start.
	loud int
	runs []compareRun
}

func (f *fakeSimulator) execute(r compareRun) (compareResult, error) {
	f.runs = append(f.runs, r)
	result := compareResult{CPU: runCPU, Reached: r.Bugs, Outcome: explore.Outcome{Verdict: "pass"},
		Checkpoints: []uint64{0}}
	if slices.Contains(r.Bugs, f.loud) {
		result.Checkpoints[0] = 1
	}
	if f.verdict == "died" {
		result.Reached = nil
	}
	needed, canFail := f.needs[r.Recipe.Seed]
	disabled := func(number int) bool { return !slices.Contains(r.Bugs, number) }
	if canFail && !slices.ContainsFunc(needed, disabled) {
		if result.Verdict = "fail"; f.verdict != "" {
			result.Verdict = f.verdict
		}
	}
	return result, nil
}

// newSearch returns a search of 10 runs for the bugs 1 to count, each in its own function.
func newSearch(t *testing.T, count int, execute executor) *compareSearch {
	seed := uint64(100)
	s := &compareSearch{Budget: 10 * runCPU, Execute: execute, Dir: t.TempDir(), Log: io.Discard,
		Method: searchMethod{Name: "fake", Next: func() explore.Recipe {
			seed++
			return explore.Recipe{Seed: seed, Nodes: 1, Workload: "mixed"}
		}}}
	for n := 1; n <= count; n++ {
		s.Bugs = append(s.Bugs, &compareBug{ID: fmt.Sprint(n), Name: fmt.Sprint("b", n), Number: n,
			Functions: []string{fmt.Sprint("f", n)}})
	}
	return s
}

// results runs a search and lists its findings and the files that it saved.
func results(t *testing.T, s *compareSearch) string {
	if err := s.Do(); err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, b := range s.Bugs {
		if f := s.tallies[b].found; f != nil {
			all = append(all, b.Name+" "+s.cell(b)+f.describeOthers())
		}
	}
	files, _ := os.ReadDir(s.Dir)
	for _, file := range files {
		text, _ := os.ReadFile(filepath.Join(s.Dir, file.Name()))
		f, err := explore.ParseFinding(text)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, fmt.Sprint(file.Name(), " has seed ", f.Seed))
	}
	return strings.Join(all, "; ")
}

func TestAttribution(t *testing.T) {
	for name, c := range map[string]struct {
		fakeSimulator
		want string
	}{
		"a bug is disabled once it is found": {
			fakeSimulator{needs: map[uint64][]int{102: {7}, 103: {7}, 105: {20}}},
			"b7 found at 2h0m0s, run 2; b20 found at 5h0m0s, run 5; " +
				"fake-2-bug-7.json has seed 102; fake-5-bug-20.json has seed 105"},
		"a run that fails without a bug is saved": {
			fakeSimulator{needs: map[uint64][]int{104: {}}}, "fake-4-real.json has seed 104"},
		"of bugs that fail together, the last to act is blamed, a limited number of times": {
			fakeSimulator{needs: map[uint64][]int{101: {3, 15}, 102: {3, 15}, 103: {3, 15}, 104: {15}},
				loud: 3},
			"b15 with other bugs at 1h0m0s, run 1, only together with b3; fake-1-bug-15.json has " +
				"seed 101; fake-2-bug-15.json has seed 102; fake-3-bug-15.json has seed 103"},
		"such a bug can still be found alone": {
			fakeSimulator{needs: map[uint64][]int{101: {3, 15}, 102: {3}}, loud: 15},
			"b3 found at 2h0m0s, run 2; fake-1-bug-3.json has seed 101; fake-2-bug-3.json has seed 102"},
		"a crash is a detection": {
			fakeSimulator{needs: map[uint64][]int{101: {1}}, verdict: "died"},
			"b1 found at 1h0m0s, run 1; fake-1-bug-1.json has seed 101"},
		"an endless run is not": {
			fakeSimulator{needs: map[uint64][]int{101: {1}}, verdict: endless},
			"b1 endless at 1h0m0s, not counted; fake-1-bug-1.json has seed 101"},
		"a run beyond the budget is not executed": {fakeSimulator{needs: map[uint64][]int{111: {1}}}, ""},
	} {
		s := newSearch(t, 20, c.execute)
		if got := results(t, s); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
		replays := time.Duration(len(c.runs)-10) * runCPU
		if s.runs != 10 || s.used.Truncate(runCPU) != s.Budget || s.replayed != replays {
			t.Errorf("%s: %d runs, %v charged, %v replayed", name, s.runs, s.used, s.replayed)
		}
	}
}

func TestAFailureThatDoesNotRepeatBlamesNoBug(t *testing.T) {
	f := &fakeSimulator{needs: map[uint64][]int{101: {1}}}
	s := newSearch(t, 2, func(r compareRun) (compareResult, error) {
		defer clear(f.needs)
		return f.execute(r)
	})
	if got, want := results(t, s), "fake-1-unrepeated.json has seed 101"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAnErrorInAReplayBlamesNoBug(t *testing.T) {
	f, broken := &fakeSimulator{needs: map[uint64][]int{101: {1}}}, errors.New("interrupted")
	s := newSearch(t, 8, func(r compareRun) (compareResult, error) {
		if len(f.runs) == 3 {
			return compareResult{}, broken
		}
		return f.execute(r)
	})
	if err := s.Do(); !errors.Is(err, broken) || s.count(notFound) != 8 {
		t.Errorf("%v, and %d bugs are left", err, s.count(notFound))
	}
}

func TestBugsInOneFunctionTakeTurns(t *testing.T) {
	f := &fakeSimulator{}
	s := newSearch(t, 4, f.execute)
	s.Bugs[1].Functions = []string{"f2", "f1"}
	s.Bugs[3].Problem = "it needs a separate build"
	results(t, s)
	for _, r := range f.runs {
		if slices.Contains(r.Bugs, 1) == slices.Contains(r.Bugs, 2) || len(r.Bugs) != 2 {
			t.Errorf("a run has the bugs %v", r.Bugs)
		}
	}
	var table strings.Builder
	if err := printComparison(&table, []*compareSearch{s}); err != nil {
		t.Fatal(err)
	}
	const want = "bug fake b1 - (5 of 5 runs reach it) b2 - (5 of 5 runs reach it) " +
		"b3 - (10 of 10 runs reach it) b4 not searched: it needs a separate build found 0 of 4"
	if got := strings.Join(strings.Fields(table.String()), " "); !strings.HasPrefix(got, want) {
		t.Errorf("the table is\n%s", &table)
	}
}

func TestBranchesKeepTheBugsOfTheirSeed(t *testing.T) {
	f := &fakeSimulator{needs: map[uint64][]int{102: {3}}}
	s := newSearch(t, 3, f.execute)
	s.Bugs[1].Functions = []string{"f1"}
	seeds := []uint64{101, 101, 102, 101, 103, 102, 102}
	s.Budget = time.Duration(len(seeds)) * runCPU
	s.Method.Next = func() explore.Recipe {
		return explore.Recipe{Seed: seeds[s.runs], Nodes: 1, Workload: "mixed"}
	}
	s.Method.Add = func(explore.Recipe, explore.Outcome) {}
	const found = "b3 found at 3h0m0s, run 3; fake-3-bug-3.json has seed 102"
	if got := results(t, s); got != found {
		t.Errorf("got %s, want %s", got, found)
	}
	var enabled [][]int
	for _, r := range f.runs {
		if r.Observe {
			enabled = append(enabled, slices.Sorted(slices.Values(r.Bugs)))
		}
	}
	// Bug 3 leaves a seed when it fails that seed after it has been found.
	if got, want := fmt.Sprint(enabled), "[[1 3] [1 3] [2 3] [1 3] [2] [2 3] [2]]"; got != want {
		t.Errorf("the runs have the bugs %s, want %s", got, want)
	}
}

func TestMinimizeFindsEveryPair(t *testing.T) {
	bugs := newSearch(t, 11, nil).Bugs
	for i, a := range bugs {
		for _, b := range bugs[i:] {
			got := minimize(bugs,
				func(some []*compareBug) bool { return slices.Contains(some, a) && slices.Contains(some, b) })
			if !slices.Equal(got, slices.Compact([]*compareBug{a, b})) {
				t.Errorf("%s and %s are needed, got %v", a.Name, b.Name, bugNumbers(got))
			}
		}
	}
}
