package main

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"odradek/core/base/readable"
	"odradek/core/base/units"
	"odradek/sim/explore"
)

// compareBug is a planted bug or a mutant.
type compareBug struct {
	// ID identifies the bug in file names, and Name in the output.
	ID, Name string
	// Number enables the bug in the build.
	Number int
	// Functions identifies the functions that the bug changes. Only one of the bugs that change a
	// function can be enabled in a run.
	Functions []string
	// Problem, if not empty, is the reason why the bug cannot take part.
	Problem string
}

// compareRun is a request for one simulation.
type compareRun struct {
	Recipe explore.Recipe
	// Bugs holds the numbers of the enabled bugs.
	Bugs []int
	// Observe requests the coverage that the explorer needs.
	Observe  bool
	CPULimit time.Duration
}

// compareResult is the result of a compareRun. Besides the simulator's verdicts, it can have the
// verdict endless, or "died" if the process crashed.
type compareResult struct {
	explore.Outcome
	CPU time.Duration
	// Reached holds the numbers of the enabled bugs whose changed code ran.
	Reached []int
	// Checkpoints are those of sim.Report. They may be missing if Observe is set or no bug is enabled.
	Checkpoints []uint64
}

// endless is the verdict of a run that exceeded its CPU or heap limit.
const endless = "endless"

// executor executes a run. A search executes no simulation itself.
type executor func(compareRun) (compareResult, error)

// defaultCPULimit ends a run for which no run without bugs is known to derive a limit from. It is
// about five times the CPU time of the largest runs.
const defaultCPULimit = 20 * time.Second

// compareSearch is one method's search for a set of bugs.
//
// A separate search for each bug would take hours, so one search has all bugs enabled. When a run
// fails, it is replayed with fewer and fewer bugs until the cause is known (compare_attribute.go).
// A bug that fails the run alone is then disabled, and the search continues. Replays are not
// charged to the method.
type compareSearch struct {
	Method  searchMethod
	Bugs    []*compareBug
	Budget  time.Duration
	Execute executor
	// CountsEndless makes an endless run a detection.
	CountsEndless bool
	// Dir receives a file for each finding, and Log the progress.
	Dir string
	Log io.Writer

	// used is the CPU time charged to the method, and replayed the CPU time of attribution.
	used, replayed time.Duration
	runs           int
	// unrelated counts the failed runs that no bug explains.
	unrelated int
	tallies   map[*compareBug]*compareTally
	// bySeed holds the bugs that are enabled in a seed and its branches. A branch repeats the prefix
	// of its parent only if it has the same bugs.
	bySeed map[uint64][]*compareBug
}

// compareTally is what a search has learned about a bug.
type compareTally struct {
	// enabled and reached count runs.
	enabled, reached int
	// blamed counts the failures attributed to the bug. found is the first that needs no other bug,
	// or else the first of all.
	blamed int
	found  *finding
}

// blamedMax limits the failures that are attributed to a bug although they need other bugs too. The
// bug stays enabled until then, so that it can still be found alone.
const blamedMax = 3

// done reports whether the bug is disabled in new seeds.
func (t *compareTally) done() bool {
	return t.blamed >= blamedMax || t.found != nil && len(t.found.others) == 0
}

// finding is a failure that was attributed to a bug.
type finding struct {
	// after is the CPU time that the method had used, and runs its number of runs.
	after time.Duration
	runs  int
	cause
}

// progressSteps is the number of progress lines in a search.
const progressSteps = 10

// Do searches until the budget is used up or no bug is left.
func (s *compareSearch) Do() error {
	s.tallies, s.bySeed = map[*compareBug]*compareTally{}, map[uint64][]*compareBug{}
	for _, b := range s.Bugs {
		s.tallies[b] = &compareTally{}
	}
	for s.used < s.Budget {
		left, before := s.choose(), s.used
		if len(left) == 0 {
			break
		}
		recipe, result, err := s.step(left)
		if err == nil && !result.Passed() {
			err = s.explain(recipe, result)
		}
		if err != nil {
			return err
		}
		if before*progressSteps/s.Budget != s.used*progressSteps/s.Budget {
			s.logf("%s, %d found", units.Plural(int64(s.runs), "run"), s.count(alone))
		}
	}
	return nil
}

// choose returns the bugs for a new seed: all that are left, except that those which share a
// function take turns.
func (s *compareSearch) choose() (enabled []*compareBug) {
	left := slices.DeleteFunc(slices.Clone(s.Bugs),
		func(b *compareBug) bool { return b.Problem != "" || s.tallies[b].done() })
	slices.SortStableFunc(left,
		func(a, b *compareBug) int { return cmp.Compare(s.tallies[a].enabled, s.tallies[b].enabled) })
	var taken []string
	for _, b := range left {
		if !slices.ContainsFunc(b.Functions, func(f string) bool { return slices.Contains(taken, f) }) {
			enabled, taken = append(enabled, b), append(taken, b.Functions...)
		}
	}
	return enabled
}

// step executes the method's next run, with the given bugs if its seed is new. It charges the run's
// CPU time, and the time that the method takes to choose the run and to learn from it.
func (s *compareSearch) step(enabled []*compareBug) (explore.Recipe, compareResult, error) {
	began := time.Now()
	recipe := s.Method.Next()
	s.used += time.Since(began)
	if inherited, known := s.bySeed[recipe.Seed]; known {
		enabled = inherited
	}
	s.bySeed[recipe.Seed] = enabled
	run := compareRun{recipe, bugNumbers(enabled), s.Method.Add != nil, defaultCPULimit}
	result, err := s.Execute(run)
	if err != nil {
		return recipe, result, err
	}
	if began = time.Now(); s.Method.Add != nil {
		s.Method.Add(recipe, result.Outcome)
	}
	s.used += result.CPU + time.Since(began)
	s.runs++
	for _, b := range enabled {
		s.tallies[b].enabled++
		if slices.Contains(result.Reached, b.Number) {
			s.tallies[b].reached++
		}
	}
	return recipe, result, nil
}

// explain finds the cause of a failed run, records it and saves the run.
func (s *compareSearch) explain(recipe explore.Recipe, failed compareResult) error {
	enabled := s.bySeed[recipe.Seed]
	reached := slices.DeleteFunc(slices.Clone(enabled),
		func(b *compareBug) bool { return !slices.Contains(failed.Reached, b.Number) })
	c, err := attribute(s.replay, recipe, enabled, reached)
	if err != nil {
		return err
	}
	var name, what string
	switch {
	case c.bug != nil && s.tallies[c.bug].done():
		// The bug was kept only to repeat a prefix. It must not hide the others again.
		s.bySeed[recipe.Seed] = without(enabled, c.bug)
		return nil
	case c.bug != nil:
		t := s.tallies[c.bug]
		if t.blamed++; t.found == nil || len(c.others) == 0 {
			t.found = &finding{s.used, s.runs, c}
		}
		name, what = "bug-"+c.bug.ID, "found "+c.bug.Name+c.describeOthers()
	case c.result.Passed():
		s.unrelated++
		name, what, c.result = "unrepeated", "a run passes when replayed", failed
	default:
		s.unrelated++
		name, what = "real", "A RUN FAILS WITHOUT ANY BUG"
	}
	file := filepath.Join(s.Dir, fmt.Sprintf("%s-%d-%s.json", s.Method.Name, s.runs, name))
	s.logf("%s: %s: %s\n%18s%s", what, c.result.Verdict, readable.Line(c.result.Summary()), "", file)
	return explore.Finding{Recipe: recipe, Failure: what + ": " + c.result.Summary(),
		Hash: c.result.Hash}.Save(file)
}

// replay executes a run without charging the method.
func (s *compareSearch) replay(r compareRun) (compareResult, error) {
	result, err := s.Execute(r)
	s.replayed += result.CPU
	return result, err
}

func (s *compareSearch) logf(format string, args ...any) {
	fmt.Fprintf(s.Log, "%-8s %7s  %s\n", s.Method.Name, units.Elapsed(s.used),
		fmt.Sprintf(format, args...))
}

func bugNumbers(bugs []*compareBug) (all []int) {
	for _, b := range bugs {
		all = append(all, b.Number)
	}
	return all
}
