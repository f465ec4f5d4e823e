package main

import (
	"fmt"
	"io"
	"slices"

	"odradek/cmd/museum/mutate"
)

// tally counts what became of some mutations.
type tally struct {
	made int
	// within counts those found by so many runs; see bounds.
	within [3]int
	tests  int
	// nothing noticed them; same of these, as far as a run could tell, are no change.
	nothing, same, unreached int
}

// bounds are the numbers of runs that the table tells apart.
var bounds = [3]int{10, 100, 1500}

func (t *tally) add(j *judgement) {
	t.made++
	for i, bound := range bounds {
		if j.Found && j.Runs <= bound {
			t.within[i]++
		}
	}
	switch {
	case j.Found:
	case j.Test != "":
		t.tests++
	default:
		t.nothing++
		if j.Runs == 0 {
			t.unreached++
		} else if j.Differed == 0 {
			t.same++
		}
	}
}

// printTable prints what became of the mutations, by kind and by package. Those that are
// not judged yet are left out, and counted.
func printTable(out io.Writer, judgements []*judgement, judged func(*judgement) bool) {
	kinds, packages := map[string]*tally{}, map[string]*tally{}
	whole, open := &tally{}, 0
	add := func(to map[string]*tally, name string, j *judgement) {
		if to[name] == nil {
			to[name] = &tally{}
		}
		to[name].add(j)
	}
	for _, j := range judgements {
		if !judged(j) {
			open++
			continue
		}
		add(kinds, string(j.Kind), j)
		add(packages, j.Package, j)
		whole.add(j)
	}
	fmt.Fprintf(out, "\n%-36s %5s  %17s  %5s  %s\n", "", "", "found within runs", "by", "by nothing")
	fmt.Fprintf(out, "%-36s %5s  %5d %5d %5d  %5s  %5s %9s %9s\n", "", "made", bounds[0],
		bounds[1], bounds[2], "tests", "all", "unreached", "no change")
	for _, kind := range mutate.Kinds() {
		kinds[string(kind)].print(out, string(kind))
	}
	fmt.Fprintln(out)
	names := make([]string, 0, len(packages))
	for name := range packages {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		packages[name].print(out, name)
	}
	fmt.Fprintln(out)
	whole.print(out, "all")
	if open > 0 {
		fmt.Fprintf(out, "%d more are not judged yet\n", open)
	}
}

func (t *tally) print(out io.Writer, name string) {
	if t != nil {
		fmt.Fprintf(out, "%-36s %5d  %5d %5d %5d  %5d  %5d %9d %9d\n", name, t.made, t.within[0],
			t.within[1], t.within[2], t.tests, t.nothing, t.unreached, t.same)
	}
}

// printSurvivors prints those that nothing has found, for somebody who judges whether each
// is the same program or a hole.
func printSurvivors(out io.Writer, judgements []*judgement) {
	for _, j := range judgements {
		if !j.Found && j.Test == "" && (j.Seeds > 0 || j.Runs > 0) {
			fmt.Fprintf(out, "\n%s:%d: %s in %s (%s)\n%s\n%s", j.File, j.Line, j.Kind, j.Function,
				j.ID, j.reason(), j.Patch)
		}
	}
}
