package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/sim"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

const (
	// stepRuns is the number of branches that one step adds to a point.
	stepRuns = 8
	// The survey divides the run into surveyParts, once by time and once by decisions.
	surveyParts = 4
	// Until the likelihood settles, even flat intervals are eventually divided into plotParts parts.
	plotParts = 16
	// An interval without decisions is not divided below resolution.
	resolution = kafka.Instant(time.Millisecond)
)

// curve estimates the likelihood of the failure over time.
type curve struct {
	pool   *pool
	failed *sim.Report
	// points are in time order, and all have runs.
	points []whyPoint
	// end is the first instant after the failure.
	end kafka.Instant
	// cuts are in time order.
	cuts []cut
	// otherNames has an entry for each branch that failed in another way.
	otherNames []string
}

// cut is an instant just before or after a decision, and so a good place to divide an interval.
// Every kind of decision has the same total weight, so that a search isolates one of a few crashes
// sooner than one of a thousand delayed messages.
type cut struct {
	at     kafka.Instant
	weight int64
}

func newCurve(p *pool, failed *sim.Report) *curve {
	c := &curve{pool: p, failed: failed, end: failed.Failure.At + 1}
	counts := countKinds(failed.Decisions)
	for _, d := range failed.Decisions {
		weight := max(1, 1<<30/int64(counts[d.Kind]))
		c.cuts = append(c.cuts, cut{d.At, weight}, cut{d.At + 1, weight})
	}
	slices.SortStableFunc(c.cuts, func(a, b cut) int { return cmp.Compare(a.at, b.at) })
	return c
}

func countKinds(decisions []fault.Decision) (counts [fault.Kinds]int) {
	for _, d := range decisions {
		counts[d.Kind]++
	}
	return counts
}

// sampled returns the points, followed by the failure.
func (c *curve) sampled() []whyPoint { return append(slices.Clone(c.points), whyPoint{At: c.end}) }

// survey samples a few points across the run. It samples time 0 twice, because that point shows
// whether the configuration alone causes the failure.
func (c *curve) survey() {
	times := []kafka.Instant{0, 0}
	for part := int64(1); part < surveyParts; part++ {
		times = append(times, c.end*kafka.Instant(part)/surveyParts)
		if at, found := c.quantile(0, c.end, part, surveyParts); found {
			times = append(times, at)
		}
	}
	c.sample(times)
}

// step is a time to sample, and how much that promises to reveal.
type step struct {
	at       kafka.Instant
	priority int
}

// refine takes the most promising step in each of the count most promising intervals.
func (c *curve) refine(count int) {
	points := c.sampled()
	span := cmp.Or(settlesAt(points), c.end)
	var steps []step
	for i := range len(points) - 1 {
		steps = append(steps, c.stepBetween(points[i], points[i+1], span))
	}
	slices.SortStableFunc(steps, func(a, b step) int { return b.priority - a.priority })
	var times []kafka.Instant
	for _, s := range steps[:min(count, len(steps))] {
		times = append(times, s.at)
	}
	c.sample(times)
}

// stepBetween chooses the next step for two adjacent points. It divides an interval that clearly
// rises. Otherwise it adds runs to the less certain end, which either confirms a rise or exposes it
// as sampling error. Flat intervals are divided only within [0, span).
func (c *curve) stepBetween(a, b whyPoint, span kafka.Instant) step {
	// flat is the priority of an interval that does not rise, so that no point is starved.
	const flat = certain / 10
	rise := max(0, b.Likelihood()-a.Likelihood())
	if rise >= certain/2 || a.risesTo(b) {
		if at, found := c.quantile(a.At, b.At, 1, 2); found {
			return step{at, flat + rise}
		}
		if b.At-a.At > resolution {
			return step{(a.At + b.At) / 2, flat + rise}
		}
	}
	weaker := a
	if b.Runs > 0 && b.Runs < a.Runs {
		weaker = b
	}
	more := step{weaker.At, (flat + rise) * stepRuns / weaker.Runs}
	switch {
	case a.At >= span:
		more.priority /= 4
	case b.At-a.At > max(resolution, span/plotParts) && more.priority <= flat+rise/2:
		return step{(a.At + b.At) / 2, flat + rise/2}
	}
	return more
}

// quantile returns the cut strictly between from and to that has part/parts of their weight before
// it.
func (c *curve) quantile(from, to kafka.Instant, part, parts int64) (at kafka.Instant, found bool) {
	index := func(t kafka.Instant) int {
		i, _ := slices.BinarySearchFunc(c.cuts, t,
			func(x cut, t kafka.Instant) int { return cmp.Compare(x.at, t) })
		return i
	}
	cuts := c.cuts[index(from+1):index(to)]
	var total, before int64
	for _, x := range cuts {
		total += x.weight
	}
	for _, x := range cuts {
		if before += x.weight; before*parts >= total*part {
			return x.at, true
		}
	}
	return 0, false
}

// sample runs stepRuns new branches at each of the times.
func (c *curve) sample(times []kafka.Instant) {
	first := c.pool.used
	reports := c.pool.run(len(times)*stepRuns, func(i int) sim.Config {
		// Every branch has its own seed, so that the points are independent samples.
		seed := chance.Combine(chance.Combine(c.failed.Seed, chance.Text("why")), uint64(first+i))
		return branched(c.pool.options.Config, sim.Branch{At: times[i/stepRuns], Seed: seed})
	}, func(*sim.Report) bool { return false })
	for i, r := range reports {
		p := c.pointAt(times[i/stepRuns])
		p.Runs++
		if failsLike(r, c.failed) {
			p.Same++
		} else if r.Failure != nil {
			p.Other++
			name := cmp.Or(r.Failure.Rule, r.Failure.Signature())
			if name == c.failed.Failure.Rule {
				name += " with another message"
			}
			c.otherNames = append(c.otherNames, name)
		}
	}
}

// branched returns a config that follows c until the branch.
func branched(c sim.Config, b sim.Branch) sim.Config {
	later := func(old sim.Branch) bool { return old.At >= b.At }
	c.Branches = append(slices.DeleteFunc(slices.Clone(c.Branches), later), b)
	return c
}

// pointAt finds or inserts a point.
func (c *curve) pointAt(at kafka.Instant) *whyPoint {
	i, found := slices.BinarySearchFunc(c.points, at,
		func(p whyPoint, at kafka.Instant) int { return cmp.Compare(p.At, at) })
	if !found {
		c.points = slices.Insert(c.points, i, whyPoint{At: at})
	}
	return &c.points[i]
}

func (c *curve) others() []whyCount { return countNames(c.otherNames) }

// countNames counts equal names, most frequent first.
func countNames(names []string) []whyCount {
	var counts []whyCount
	for _, name := range slices.Sorted(slices.Values(names)) {
		if len(counts) == 0 || counts[len(counts)-1].Name != name {
			counts = append(counts, whyCount{Name: name})
		}
		counts[len(counts)-1].Count++
	}
	slices.SortFunc(counts, func(a, b whyCount) int {
		return cmp.Or(b.Count-a.Count, strings.Compare(a.Name, b.Name))
	})
	return counts
}
