package main

import (
	"slices"
	"sync"

	"odradek/dev/museum/internal/mutate"
	"odradek/sim/seedrun"
)

// Most runs reach a mutation without being changed by it, so testing each mutation alone would
// waste most of the time. Mutations that have rarely changed a run are therefore tested in groups.
// If the run's hash matches that of the baseline (the same seed without mutations), no mutation in
// the group changed it. Otherwise the group is bisected. A failure or difference is only ever
// attributed to a mutation that ran alone.

// A mutation is quiet, and so may be tested in a group, if it has changed at most 1 of every
// quietOneIn runs.
const quietOneIn = 8

// candidate is a mutation under evaluation, with the number that enables it in the build.
type candidate struct {
	*outcome
	mutation *mutate.Mutation
	number   int
}

func (c *candidate) quiet() bool { return c.Runs > 0 && c.Differed*quietOneIn <= c.Runs }

// sharesFunction reports whether two mutations are in the same function, in which case they cannot
// be enabled together.
func (c *candidate) sharesFunction(other *candidate) bool {
	return c.mutation.FunctionFrom == other.mutation.FunctionFrom
}

// trial is a baseline run and the mutations that it reaches.
type trial struct {
	baseline seedrun.Result
	reached  []*candidate
	// lock guards the outcomes, which concurrent trials share.
	lock *sync.Mutex
}

// rerun repeats a baseline run with the given mutations enabled.
type rerun func(baseline seedrun.Result, numbers []int) (seedrun.Result, error)

// evaluate runs the seed with each unfinished mutation and records the results.
func (t *trial) evaluate(run rerun, finished func(*outcome) bool) error {
	var together [][]*candidate
	for _, c := range t.reached {
		t.lock.Lock()
		done, quiet := finished(c.outcome), c.quiet()
		t.lock.Unlock()
		switch {
		case done:
		case quiet:
			together = addToGroup(together, c)
		default:
			if err := t.try(run, []*candidate{c}); err != nil {
				return err
			}
		}
	}
	for _, group := range together {
		if err := t.try(run, group); err != nil {
			return err
		}
	}
	return nil
}

// addToGroup adds a mutation to the first group that has no other mutation in the same function.
func addToGroup(groups [][]*candidate, c *candidate) [][]*candidate {
	for i, group := range groups {
		if !slices.ContainsFunc(group, c.sharesFunction) {
			groups[i] = append(group, c)
			return groups
		}
	}
	return append(groups, []*candidate{c})
}

// try runs the seed with a group of mutations, and bisects the group if the run changes.
func (t *trial) try(run rerun, group []*candidate) error {
	var numbers []int
	for _, c := range group {
		numbers = append(numbers, c.number)
	}
	result, err := run(t.baseline, numbers)
	if err != nil {
		return err
	}
	if half := len(group) / 2; half > 0 &&
		(result.Hash != t.baseline.Hash || result.Verdict != "pass") {
		if err := t.try(run, group[:half]); err != nil {
			return err
		}
		return t.try(run, group[half:])
	}
	t.lock.Lock()
	defer t.lock.Unlock()
	for _, c := range group {
		c.record(t.baseline, result)
	}
	return nil
}
