package main

import (
	"slices"
	"sync"

	"odradek/cmd/museum/mutate"
)

// Most of the time would go to mutations that runs reach and that change nothing in them. So those
// that have seldom made a difference are tried together. If the run has the same hash as without
// any, none of them has changed it; else each half of them is tried. A mutation is only ever found,
// or said to differ, by a run that has no other.

// A mutation is quiet if it has changed one of quietOneIn runs at most.
const quietOneIn = 8

// candidate is a mutation that is being judged, and the number by which the program has it.
type candidate struct {
	*judgement
	mutation *mutate.Mutation
	number   int
}

func (c *candidate) quiet() bool { return c.Runs > 0 && c.Differed*quietOneIn <= c.Runs }

// sharesFunction reports whether a program can have only one of two mutations at a time.
func (c *candidate) sharesFunction(other *candidate) bool {
	return c.mutation.FunctionFrom == other.mutation.FunctionFrom
}

// trial is a run without mutations, and those that it reaches.
type trial struct {
	clean   answer
	reached []*candidate
	// lock guards the judgements: other trials go on at the same time.
	lock *sync.Mutex
}

// rerun makes a run again, with the mutations of some numbers.
type rerun func(clean answer, numbers []int) (answer, error)

// judge enters what the run comes to with each mutation that is not judged yet.
func (t *trial) judge(run rerun, judged func(*judgement) bool) error {
	var together [][]*candidate
	for _, c := range t.reached {
		t.lock.Lock()
		over, quiet := judged(c.judgement), c.quiet()
		t.lock.Unlock()
		switch {
		case over:
		case quiet:
			together = joined(together, c)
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

// joined adds a mutation to the first group that has none in its function.
func joined(groups [][]*candidate, c *candidate) [][]*candidate {
	for i, group := range groups {
		if !slices.ContainsFunc(group, c.sharesFunction) {
			groups[i] = append(group, c)
			return groups
		}
	}
	return append(groups, []*candidate{c})
}

// try makes the run with a group of mutations, and with its halves if that changes anything.
func (t *trial) try(run rerun, group []*candidate) error {
	var numbers []int
	for _, c := range group {
		numbers = append(numbers, c.number)
	}
	a, err := run(t.clean, numbers)
	if err != nil {
		return err
	}
	if half := len(group) / 2; half > 0 && (a.Hash != t.clean.Hash || a.Verdict != "pass") {
		if err := t.try(run, group[:half]); err != nil {
			return err
		}
		return t.try(run, group[half:])
	}
	t.lock.Lock()
	defer t.lock.Unlock()
	for _, c := range group {
		c.enter(t.clean, a)
	}
	return nil
}
