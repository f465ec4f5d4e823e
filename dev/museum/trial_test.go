package main

import (
	"go/token"
	"slices"
	"sync"
	"testing"

	"odradek/dev/museum/internal/mutate"
	"odradek/sim/seedrun"
)

// quietCandidates returns mutations 1 to count, each in its own function. None has changed a run.
func quietCandidates(count int) (all []*candidate) {
	for number := 1; number <= count; number++ {
		m := &mutate.Mutation{FunctionFrom: token.Position{Line: number}}
		all = append(all, &candidate{&outcome{Runs: 1}, m, number})
	}
	return all
}

// runFakeTrial evaluates the candidates against a fake simulator, and returns the mutation numbers
// enabled in each run. differs is the number of a mutation that changes the run's hash, and fails
// is the number of one that makes the run fail.
func runFakeTrial(t *testing.T, all []*candidate, differs, fails int) (runs [][]int) {
	one := &trial{baseline: seedrun.Result{Seed: 7, Verdict: "pass"}, reached: all,
		lock: &sync.Mutex{}}
	err := one.evaluate(func(a seedrun.Result, numbers []int) (seedrun.Result, error) {
		runs = append(runs, numbers)
		if slices.Contains(numbers, differs) {
			a.Hash = "another"
		}
		if slices.Contains(numbers, fails) {
			a.Verdict = "fail"
		}
		return a, nil
	}, func(j *outcome) bool { return j.Found })
	if err != nil {
		t.Fatal(err)
	}
	return runs
}

func TestQuietMutationsShareARun(t *testing.T) {
	if runs := runFakeTrial(t, quietCandidates(16), 0, 0); len(runs) != 1 || len(runs[0]) != 16 {
		t.Errorf("runs with %v", runs)
	}
}

func TestBisectionAttributesResults(t *testing.T) {
	all := quietCandidates(16)
	runFakeTrial(t, all, 3, 12)
	for _, c := range all {
		if c.Runs != 2 || (c.Differed == 1) != (c.number == 3) || c.Found != (c.number == 12) {
			t.Errorf("mutation %d: %+v", c.number, *c.outcome)
		}
	}
}

func TestMutationsInOneFunctionRunSeparately(t *testing.T) {
	all := quietCandidates(3)
	all[2].mutation = all[0].mutation
	runs := runFakeTrial(t, all, 0, 0)
	if !slices.EqualFunc(runs, [][]int{{1, 2}, {3}}, slices.Equal) {
		t.Errorf("runs with %v", runs)
	}
}
