package main

import (
	"fmt"
	"io"
	"slices"

	"odradek/dev/museum/internal/mutate"
)

// tally counts the outcomes of a set of mutations.
type tally struct {
	total int
	// within[i] counts the mutations detected within bounds[i] runs.
	within [3]int
	tests  int
	// survived counts the undetected mutations. Two subsets are also counted: unchanged, for those
	// that were executed but altered no run, and unreached, for those never executed.
	survived, unchanged, unreached int
}

// bounds are the run counts of the table's columns.
var bounds = [3]int{10, 100, 1500}

func (t *tally) add(o *outcome) {
	t.total++
	for i, bound := range bounds {
		if o.Found && o.Runs <= bound {
			t.within[i]++
		}
	}
	switch {
	case o.Found:
	case o.Test != "":
		t.tests++
	default:
		t.survived++
		if o.Runs == 0 {
			t.unreached++
		} else if o.Differed == 0 {
			t.unchanged++
		}
	}
}

// printTable prints the outcomes by kind and by package. It leaves unfinished mutations out of the
// table and prints only their number.
func printTable(out io.Writer, outcomes []*outcome, finished func(*outcome) bool) {
	kinds, packages := map[string]*tally{}, map[string]*tally{}
	overall, pending := &tally{}, 0
	add := func(to map[string]*tally, name string, o *outcome) {
		if to[name] == nil {
			to[name] = &tally{}
		}
		to[name].add(o)
	}
	for _, o := range outcomes {
		if !finished(o) {
			pending++
			continue
		}
		add(kinds, string(o.Kind), o)
		add(packages, o.Package, o)
		overall.add(o)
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
	overall.print(out, "all")
	if pending > 0 {
		fmt.Fprintf(out, "%d more are not judged yet\n", pending)
	}
}

func (t *tally) print(out io.Writer, name string) {
	if t != nil {
		fmt.Fprintf(out, "%-36s %5d  %5d %5d %5d  %5d  %5d %9d %9d\n", name, t.total, t.within[0],
			t.within[1], t.within[2], t.tests, t.survived, t.unreached, t.unchanged)
	}
}

// printSurvivors prints the undetected mutations, so that a developer can decide whether each is
// equivalent to the original or reveals a gap in the tests.
func printSurvivors(out io.Writer, outcomes []*outcome) {
	for _, o := range outcomes {
		if !o.Found && o.Test == "" && (o.Seeds > 0 || o.Runs > 0) {
			fmt.Fprintf(out, "\n%s:%d: %s in %s (%s)\n%s\n%s", o.File, o.Line, o.Kind, o.Function,
				o.ID, o.reason(), o.Patch)
		}
	}
}
