package sim

import (
	"cmp"
	"math/big"
	"slices"

	"odradek/core/kafka"
)

// certain is a probability of 1. Probabilities are in thousandths.
const certain = 1000

// whyPoint holds the outcomes of the branches at one time. A point without runs lies just after the
// failure, where every branch fails.
type whyPoint struct {
	At kafka.Instant
	// Of the Runs, Same failed like the original run and Other in another way. The rest passed.
	Runs, Same, Other int
}

// Likelihood estimates the probability of the same failure, in thousandths.
func (p whyPoint) Likelihood() int {
	if p.Runs == 0 {
		return certain
	}
	return (p.Same*certain + p.Runs/2) / p.Runs
}

// Interval returns the 95% confidence interval of Likelihood. It is Wilson's score interval, which
// remains meaningful for few runs and for shares of 0 and 1.
func (p whyPoint) Interval() (low, high int) {
	if p.Runs == 0 {
		return certain, certain
	}
	const z, zSquared = 1960, 3842 // in thousandths
	n, k := int64(p.Runs), int64(p.Same)
	variance := k*(n-k)*certain*certain/n + zSquared*certain/4
	radius := z * new(big.Int).Sqrt(big.NewInt(variance)).Int64() / certain
	centre, total := k*certain+zSquared/2, n*certain+zSquared
	scale := func(x int64) int { return int((x*certain + total/2) / total) }
	return max(0, scale(centre-radius)), min(certain, scale(centre+radius))
}

// hasFewRuns reports whether a sample is too small for any conclusion.
func (p whyPoint) hasFewRuns() bool { return p.Runs > 0 && p.Runs < stepRuns }

// riseMin is the smallest change in likelihood that counts as a rise.
const riseMin = 200

// risesTo reports whether the likelihood at q exceeds that at p by riseMin, and by more than
// sampling error. Requiring disjoint intervals is stricter than a test at the 5% level, which suits
// a search that compares many pairs.
func (p whyPoint) risesTo(q whyPoint) bool {
	if p.hasFewRuns() || q.hasFewRuns() {
		return false
	}
	_, high := p.Interval()
	low, _ := q.Interval()
	return low > high && q.Likelihood()-p.Likelihood() >= riseMin
}

// findRises returns disjoint rises that cannot be narrowed to fewer points, preferring the largest.
func findRises(points []whyPoint) []rise {
	var narrowest []rise
	first := 0 // a rise from an earlier point would contain one that is already listed
	for to := range points {
		for from := to - 1; from >= first; from-- {
			if points[from].risesTo(points[to]) {
				narrowest = append(narrowest, rise{From: points[from], To: points[to]})
				first = from + 1
				break
			}
		}
	}
	height := func(r rise) int { return r.To.Likelihood() - r.From.Likelihood() }
	slices.SortStableFunc(narrowest, func(a, b rise) int { return height(b) - height(a) })
	var rises []rise
	for _, r := range narrowest {
		overlaps := func(o rise) bool { return r.From.At < o.To.At && o.From.At < r.To.At }
		if !slices.ContainsFunc(rises, overlaps) {
			rises = append(rises, r)
		}
	}
	slices.SortFunc(rises, func(a, b rise) int { return cmp.Compare(a.From.At, b.From.At) })
	return rises
}

// settlesAt returns the time from which all points are near 100%. Many failures are detected long
// after that.
func settlesAt(points []whyPoint) (at kafka.Instant) {
	const settled = certain * 4 / 5
	for i, p := range points[:len(points)-1] {
		if p.Likelihood() < settled {
			at = points[i+1].At
		}
	}
	return at
}
