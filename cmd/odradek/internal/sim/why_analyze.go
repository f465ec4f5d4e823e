package sim

import (
	"context"

	"odradek/core/kafka"
	"odradek/sim"
	"odradek/sim/fault"
)

// An analysis explains a failing run: when its failure became likely (why_curve.go), and which
// faults and clients it needs (why_reduce.go).
//
// The likelihood at time t is the share of branches that fail in the same way, where a branch
// (sim.Branch) repeats the run before t and uses new randomness from t on. The needed decisions are
// those that remain after replaying the run with ever fewer faults and clients.
//
// An analysis is a sequence of runs, each determined by the results of the earlier ones. Its result
// therefore depends only on how many runs it used: not on their parallelism, nor on what ended it.
// It must not read a clock or use floating point.
//
// See docs/lab/search.md.

// whyOptions configures analyze.
type whyOptions struct {
	// Run executes a run. It is called from several goroutines.
	Run sim.Runner
	// Config produced the failing run. Its Replay must be nil, because a replay cannot branch.
	Config sim.Config
	// Runs is the number of runs to use, and Jobs the number that execute at once. Both are positive.
	Runs, Jobs int
	// Progress, if not nil, is called after each run with the number of runs so far. Calls do not
	// overlap.
	Progress func(runs int)
}

// analysis is what is known about a failure.
type analysis struct {
	Failure *sim.Failure
	// Runs is the number of runs that the analysis is based on.
	Runs int
	// Points estimate the likelihood of the failure, in time order. The last is the failure itself.
	Points []whyPoint
	// Rises are disjoint and in time order.
	Rises []rise
	// Others counts the branches that failed in another way, most frequent first.
	Others []whyCount
	// Needs is nil if the analysis ended before the search for them began.
	Needs *whyNeeds
}

// whyCount is the number of occurrences of a name.
type whyCount struct {
	Name  string
	Count int
}

// rise is an interval [From.At, To.At) in which the likelihood rises by more than sampling error.
type rise struct {
	From, To whyPoint
	// Cause describes the decisions that the run made in the interval.
	Cause string
}

// The schedule of an analysis. It does not depend on the budget, so that a longer analysis
// continues a shorter one.
const (
	// locateRuns are spent on the curve before the search for the needed decisions begins, which
	// starts from the rises.
	locateRuns = 128
	// turnRuns is the length of a turn while the two searches alternate.
	turnRuns = 32
	// Until focusedRuns, each step refines one interval of the curve. Later steps refine several,
	// which spends runs less carefully but keeps more cores busy.
	focusedRuns   = 320
	wideIntervals = 4
)

// analyze explains failed, which must have a Failure and a Recording. If ctx ends early, it waits
// for the runs in flight and returns what is known.
func analyze(ctx context.Context, failed *sim.Report, o whyOptions) *analysis {
	o.Config.Record = false
	p := &pool{ctx: ctx, options: o}
	c, r := newCurve(p, failed), newReducer(p, failed)
	var repeats *confirmer
	c.survey()
	for until := locateRuns; !p.exhausted(); until = p.used + turnRuns {
		for p.used < until && !p.exhausted() {
			if p.used < focusedRuns {
				c.refine(1)
			} else {
				c.refine(wideIntervals)
			}
		}
		r.reduce(turnRuns, findRises(c.sampled()))
		if r.minimal {
			if repeats == nil {
				repeats = newConfirmer(p, r.best)
			}
			repeats.confirm(3 * turnRuns)
		}
	}
	a := &analysis{Failure: failed.Failure, Runs: p.used, Points: c.sampled(), Others: c.others()}
	d := &describer{original: failed}
	if r.began {
		d.reduced = r.recordBest()
		a.Needs = d.needs(r.minimal, repeats)
	}
	a.Rises = findRises(a.Points)
	for i := range a.Rises {
		rise := &a.Rises[i]
		rise.Cause = d.cause(rise.From.At, rise.To.At)
	}
	return a
}

// failsLike reports whether two runs fail in the same way.
func failsLike(r, failed *sim.Report) bool {
	return r.Failure != nil && r.Failure.Signature() == failed.Failure.Signature()
}

// isFault distinguishes faults from client operations.
func isFault(d fault.Decision) bool { return d.Kind != fault.Operation }

// within reports whether t is in [from, to).
func within(t, from, to kafka.Instant) bool { return from <= t && t < to }
