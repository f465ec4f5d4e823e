package sim

import (
	"cmp"
	"slices"

	"odradek/sim"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// repeatsMax is the number of replays that each arm gets if the budget lasts.
const repeatsMax = 24

// confirmer measures what each fault of the smallest failing run contributes. That one replay
// passes without a fault proves little, because any omission shifts all later events. So the
// confirmer repeats the run with and without the fault, with new latencies from that moment on.
type confirmer struct {
	pool *pool
	best *sim.Report
	// arms starts with the whole run. Each listed fault then has an arm with it, and one without it.
	arms []arm
	runs int
}

// arm holds the outcomes of the replays that get new latencies from whyPoint.At on.
type arm struct {
	whyPoint
	fault identity
	omits bool
}

func newConfirmer(p *pool, best *sim.Report) *confirmer {
	var all whyNeeds
	for _, d := range best.Decisions {
		if isFault(d) {
			all.Faults = append(all.Faults, whyFault{Kind: d.Kind})
		}
	}
	listed, _ := all.split()
	c := &confirmer{pool: p, best: best, arms: []arm{{}}}
	for _, d := range best.Decisions {
		if slices.Contains(listed, whyFault{Kind: d.Kind}) {
			from := whyPoint{At: d.At}
			c.arms = append(c.arms, arm{from, identify(d), false}, arm{from, identify(d), true})
		}
	}
	return c
}

// confirm spends at most count runs, on each arm in turn.
func (c *confirmer) confirm(count int) {
	count = min(count, repeatsMax*len(c.arms)-c.runs)
	config := func(i int) sim.Config { return c.config(c.runs + i) }
	for _, r := range c.pool.run(count, config, func(*sim.Report) bool { return false }) {
		a := &c.arms[c.runs%len(c.arms)]
		c.runs++
		a.Runs++
		if failsLike(r, c.best) {
			a.Same++
		} else if r.Failure != nil {
			a.Other++
		}
	}
}

func (c *confirmer) config(run int) sim.Config {
	a := c.arms[run%len(c.arms)]
	omitted := func(d fault.Decision) bool { return a.omits && identify(d) == a.fault }
	seed := chance.Combine(chance.Text("confirm"), uint64(run))
	config := c.pool.options.Config
	config.Replay = slices.DeleteFunc(append([]fault.Decision{}, c.best.Decisions...), omitted)
	config.Branches = append(slices.Clone(config.Branches),
		sim.Branch{At: a.At, Seed: seed, KeepsFaultTimes: true})
	slices.SortStableFunc(config.Branches,
		func(a, b sim.Branch) int { return cmp.Compare(a.At, b.At) })
	return config
}

// outcomes returns the outcomes of an arm. They have no runs if c is nil or lacks that arm.
func (c *confirmer) outcomes(of identity, omits bool) whyPoint {
	if c == nil {
		return whyPoint{}
	}
	for _, a := range c.arms {
		if a.fault == of && a.omits == omits {
			return a.whyPoint
		}
	}
	return whyPoint{}
}
