package main

import (
	"go/token"
	"slices"
	"sync"
	"testing"

	"odradek/cmd/museum/mutate"
)

// quietOnes are mutations 1 to count, each in a function of its own, that have changed no run yet.
func quietOnes(count int) (all []*candidate) {
	for number := 1; number <= count; number++ {
		m := &mutate.Mutation{FunctionFrom: token.Position{Line: number}}
		all = append(all, &candidate{&judgement{Runs: 1}, m, number})
	}
	return all
}

// judgeWith judges by runs of which one mutation changes the hash, and another the verdict. It
// returns the mutations of each run.
func judgeWith(t *testing.T, all []*candidate, differs, fails int) (runs [][]int) {
	one := &trial{clean: answer{Seed: 7, Verdict: "pass"}, reached: all, lock: &sync.Mutex{}}
	err := one.judge(func(a answer, numbers []int) (answer, error) {
		runs = append(runs, numbers)
		if slices.Contains(numbers, differs) {
			a.Hash = "another"
		}
		if slices.Contains(numbers, fails) {
			a.Verdict = "fail"
		}
		return a, nil
	}, func(j *judgement) bool { return j.Found })
	if err != nil {
		t.Fatal(err)
	}
	return runs
}

func TestMutationsThatChangeNothingShareARun(t *testing.T) {
	if runs := judgeWith(t, quietOnes(16), 0, 0); len(runs) != 1 || len(runs[0]) != 16 {
		t.Errorf("runs with %v", runs)
	}
}

func TestEachOfAGroupIsJudgedAsIfAlone(t *testing.T) {
	all := quietOnes(16)
	judgeWith(t, all, 3, 12)
	for _, c := range all {
		if c.Runs != 2 || (c.Differed == 1) != (c.number == 3) || c.Found != (c.number == 12) {
			t.Errorf("mutation %d: %+v", c.number, *c.judgement)
		}
	}
}

func TestTwoMutationsOfOneFunctionShareNoRun(t *testing.T) {
	all := quietOnes(3)
	all[2].mutation = all[0].mutation
	runs := judgeWith(t, all, 0, 0)
	if !slices.EqualFunc(runs, [][]int{{1, 2}, {3}}, slices.Equal) {
		t.Errorf("runs with %v", runs)
	}
}
