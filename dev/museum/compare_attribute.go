package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/sim"
	"odradek/sim/explore"
)

// cause explains a failed run.
type cause struct {
	// bug is nil if the run also fails without any bug, or if it passes when it is replayed.
	bug *compareBug
	// others are the bugs that the failure needs besides bug. A bug that shifts a single event changes
	// the rest of the run, so a failure can depend on bugs that do no harm.
	others []*compareBug
	// result is that of the run with exactly these bugs.
	result compareResult
}

func (c *cause) describeOthers() string {
	var names []string
	for _, b := range c.others {
		names = append(names, b.Name)
	}
	if names == nil {
		return ""
	}
	return ", only together with " + strings.Join(names, " and ")
}

// limitCPU returns the CPU time after which a run with bugs counts as endless, given that of the
// same run without them.
func limitCPU(baseline time.Duration) time.Duration { return 10*baseline + 5*time.Second }

// attribute finds the cause of a run that failed with the enabled bugs, of which it reached some.
func attribute(execute executor, recipe explore.Recipe,
	enabled, reached []*compareBug) (cause, error) {
	baseline, err := execute(compareRun{Recipe: recipe, CPULimit: defaultCPULimit})
	if err != nil || !baseline.Passed() {
		return cause{result: baseline}, err
	}
	r := &replays{execute: execute, results: map[string]compareResult{},
		run: compareRun{Recipe: recipe, CPULimit: limitCPU(baseline.CPU)}}
	suspects := reached
	if len(reached) == 0 || !r.fails(reached) {
		if suspects = enabled; !r.fails(enabled) {
			return cause{result: baseline}, r.err
		}
	}
	needed := minimize(suspects, r.fails)
	c := cause{bug: needed[0], result: r.with(needed)}
	if len(needed) > 1 {
		c.bug = r.lastToAct(needed)
		c.others = without(needed, c.bug)
	}
	return c, r.err
}

// replays repeats one run with different bugs enabled.
type replays struct {
	execute executor
	run     compareRun
	// results caches the results by the list of bugs.
	results map[string]compareResult
	// err is the first error. After it, nothing is executed and the results mean nothing.
	err error
}

func (r *replays) with(bugs []*compareBug) compareResult {
	r.run.Bugs = bugNumbers(bugs)
	key := fmt.Sprint(r.run.Bugs)
	if _, known := r.results[key]; !known && r.err == nil {
		r.results[key], r.err = r.execute(r.run)
	}
	return r.results[key]
}

func (r *replays) fails(bugs []*compareBug) bool {
	result := r.with(bugs)
	return r.err == nil && !result.Passed()
}

// lastToAct returns the bug without which the run stays unchanged for the longest time. Among bugs
// that fail only together, it is the most likely to do the harm that the others lead up to.
func (r *replays) lastToAct(bugs []*compareBug) *compareBug {
	failed := r.with(bugs).Checkpoints
	unchanged := func(b *compareBug) int {
		return sim.FirstWindow(failed, r.with(without(bugs, b)).Checkpoints)
	}
	return slices.MaxFunc(bugs, func(a, b *compareBug) int { return unchanged(a) - unchanged(b) })
}

func without(bugs []*compareBug, removed *compareBug) []*compareBug {
	return slices.DeleteFunc(slices.Clone(bugs), func(b *compareBug) bool { return b == removed })
}

// minimize returns a subset of bugs that fails, and that passes without any one of its members. The
// whole set must fail, and the empty set must pass.
func minimize(bugs []*compareBug, fails func([]*compareBug) bool) []*compareBug {
	for size := (len(bugs) + 1) / 2; len(bugs) > 1; size = (size + 1) / 2 {
		before := len(bugs)
		for from := 0; from < len(bugs); {
			rest := slices.Concat(bugs[:from], bugs[min(from+size, len(bugs)):])
			if len(rest) > 0 && fails(rest) {
				bugs = rest
			} else {
				from += size
			}
		}
		if size == 1 && len(bugs) == before {
			break
		}
	}
	return bugs
}
