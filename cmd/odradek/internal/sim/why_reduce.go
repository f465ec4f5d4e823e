package sim

import (
	"slices"

	"odradek/sim"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// A kind with more than frequentMin faults in a run is background noise until shown otherwise.
const frequentMin = 8

// reducer searches for the faults and clients that the failure needs, by replaying the run without
// groups of decisions. Unlike sim.Shrink it runs in parallel, can be suspended, starts from the
// rises, and spends no runs on single client operations. Its count of faults includes those that
// had no effect and excludes directed ones, so it differs from that of `sim run`.
type reducer struct {
	pool   *pool
	failed *sim.Report
	// best is the run with the fewest decisions that fails in the same way. Its config is bestConfig.
	best       *sim.Report
	bestConfig sim.Config
	// queue holds the remaining trials of the current pass.
	queue []trial
	// tried holds the keys of the trials in which best did not fail.
	tried map[trialKey]bool
	// chunk is the number of faults that each trial of the latest pass omits, or 0 before such passes.
	chunk int
	// minimal is set once best needs each of its faults and clients.
	began, minimal bool
}

// trial is a replay of the best run without some decisions.
type trial struct {
	omits func(fault.Decision) bool
	// An omission shifts the rest of the run, which can hide a failure that does not depend on it. So
	// each is tried twice: with the other decisions at their positions, and at their times.
	byTime bool
}

// trialKey is equal for trials that replay the same decisions in the same way.
type trialKey struct {
	omitted uint64
	byTime  bool
}

// identity identifies a decision across replays, in which its time and position change.
type identity struct {
	kind  fault.Kind
	node  int
	value uint64
}

func identify(d fault.Decision) identity { return identity{d.Kind, d.Node, d.Value} }

func newReducer(p *pool, failed *sim.Report) *reducer {
	return &reducer{pool: p, failed: failed, best: failed, tried: map[trialKey]bool{}}
}

// reduce continues the search for at most the given number of runs.
func (r *reducer) reduce(runs int, rises []rise) {
	for until := r.pool.used + runs; r.pool.used < until && !r.minimal && !r.pool.exhausted(); {
		if !r.began {
			r.began = true
			r.planGuesses(rises)
		}
		r.try(until - r.pool.used)
		r.advance()
	}
}

// try runs at most count trials from the queue, until one fails in the same way.
func (r *reducer) try(count int) {
	config := func(i int) sim.Config {
		c, t := r.pool.options.Config, r.queue[i]
		c.Replay = slices.DeleteFunc(append([]fault.Decision{}, r.best.Decisions...), t.omits)
		c.ReplayByTime = t.byTime
		return c
	}
	stillFails := func(report *sim.Report) bool { return failsLike(report, r.failed) }
	reports := r.pool.run(min(count, len(r.queue)), config, stillFails)
	for i, report := range reports {
		if stillFails(report) {
			r.best, r.bestConfig = report, config(i)
			clear(r.tried)
		} else {
			r.tried[r.keyOf(r.queue[i])] = true
		}
	}
	r.queue = r.queue[len(reports):]
}

// advance drops the trials that cannot reveal anything, and plans passes until one has a trial.
func (r *reducer) advance() {
	for r.prune(); len(r.queue) == 0 && !r.minimal; {
		r.planChunks()
		r.prune()
		r.minimal = r.chunk == 1 && len(r.queue) == 0
	}
}

func (r *reducer) prune() {
	queued := map[trialKey]bool{}
	r.queue = slices.DeleteFunc(r.queue, func(t trial) bool {
		key := r.keyOf(t)
		useless := key.omitted == 0 || r.tried[key] || queued[key]
		queued[key] = true
		return useless
	})
}

func (r *reducer) keyOf(t trial) trialKey {
	key := trialKey{byTime: t.byTime}
	for i, d := range r.best.Decisions {
		if t.omits(d) {
			key.omitted = chance.Combine(key.omitted, uint64(i)) | 1
		}
	}
	return key
}

func (r *reducer) plan(omits func(fault.Decision) bool) {
	r.queue = append(r.queue, trial{omits, false}, trial{omits, true})
}

// planFaults plans to omit those of the given decisions that are faults.
func (r *reducer) planFaults(decisions []fault.Decision) {
	set := map[identity]bool{}
	for _, d := range decisions {
		set[identify(d)] = isFault(d)
	}
	r.plan(func(d fault.Decision) bool { return set[identify(d)] })
}

// planGuesses plans the first pass. It omits all faults, those outside the rises, those after each
// rise, the frequent kinds together, and then each kind.
func (r *reducer) planGuesses(rises []rise) {
	all := r.failed.Decisions
	except := func(keeps func(fault.Decision) bool) {
		r.planFaults(slices.DeleteFunc(slices.Clone(all), keeps))
	}
	r.planFaults(all)
	except(func(d fault.Decision) bool {
		return slices.ContainsFunc(rises, func(x rise) bool { return within(d.At, x.From.At, x.To.At) })
	})
	for _, rise := range rises {
		except(func(d fault.Decision) bool { return d.At < rise.To.At })
	}
	counts, kinds := countKinds(all), fault.All()
	except(func(d fault.Decision) bool { return counts[d.Kind] <= frequentMin })
	slices.SortStableFunc(kinds, func(a, b fault.Kind) int { return counts[b] - counts[a] })
	for _, k := range kinds {
		r.plan(func(d fault.Decision) bool { return d.Kind == k })
	}
	r.prune()
}

// planChunks plans a pass that omits consecutive faults, half as many as in the previous pass
// (ddmin). It begins with the latest, whose omission leaves most of the run unchanged. Passes over
// single faults also omit each client's operations.
func (r *reducer) planChunks() {
	var faults []fault.Decision
	var clients []int
	for _, d := range slices.Backward(r.best.Decisions) {
		if isFault(d) {
			faults = append(faults, d)
		} else if !slices.Contains(clients, d.Node) {
			clients = append(clients, d.Node)
		}
	}
	if r.chunk == 0 || r.chunk > len(faults) {
		r.chunk = len(faults)
	}
	r.chunk = max(1, (r.chunk+1)/2)
	for chunk := range slices.Chunk(faults, r.chunk) {
		r.planFaults(chunk)
	}
	if r.chunk > 1 {
		return
	}
	for _, client := range clients {
		r.plan(func(d fault.Decision) bool { return !isFault(d) && d.Node == client })
	}
}

// recordBest repeats the best run with a recording. That run is not charged to the budget.
func (r *reducer) recordBest() *sim.Report {
	if r.best == r.failed {
		return r.failed
	}
	c := r.bestConfig
	c.Record = true
	return r.pool.options.Run(c)
}
