package sweep

import (
	"cmp"
	"slices"
	"strings"
)

// Result is a finished or interrupted sweep. Its LastSeed is the last that every cell has run.
type Result struct {
	Design
	Cells []Cell
	// Caveats describe the lines of the scenario that limit the effect of a factor.
	Caveats []string
}

// Cell is one combination, with its runs in the order of their seeds.
type Cell struct {
	// Values has one value of each factor.
	Values []string
	Runs   []Run
}

// Outcome is how a run ended.
type Outcome string

// The outcomes.
const (
	// Passed and Unmet runs played the whole scenario. In an Unmet one, an expectation was false.
	Passed Outcome = "passed"
	Unmet  Outcome = "unmet"
	// A Failed run did not carry out the experiment that the scenario describes. It has no values.
	Failed Outcome = "failed"
)

// Run is one play of the scenario.
type Run struct {
	Seed    uint64
	Hash    string
	Outcome Outcome
	// Problem explains an outcome other than Passed.
	Problem string
	Values  []Value
	// Notes are those of the player, such as a rule that matched too few messages.
	Notes []string
	// ThresholdWarning qualifies the value of unavailability.
	ThresholdWarning string
}

// Value returns the run's value of a measure.
func (r Run) Value(m Measure) Value {
	if r.Outcome == Failed {
		return Value{Missing: "the run failed"}
	}
	return r.Values[m.index]
}

// With returns the runs that have an outcome.
func (c Cell) With(outcome Outcome) (runs []Run) {
	for _, r := range c.Runs {
		if r.Outcome == outcome {
			runs = append(runs, r)
		}
	}
	return runs
}

// Estimate summarizes one measure over a cell's runs.
type Estimate struct {
	// Summary covers the Measured runs, and is meaningless if there are none.
	Summary
	Measured int
	// Missing is the reason for the first run without a value.
	Missing string
	// Nonzero counts the runs with a value above 0, and AtLeast those with only a lower bound.
	Nonzero, AtLeast int
	// MaxSeed is the first seed that yields Max.
	MaxSeed uint64
}

// Estimate summarizes a measure.
func (c Cell) Estimate(m Measure) (e Estimate) {
	var sample []float64
	var seeds []uint64
	for _, r := range c.Runs {
		v := r.Value(m)
		if v.Missing != "" {
			e.Missing = cmp.Or(e.Missing, v.Missing)
			continue
		}
		sample = append(sample, v.Number)
		seeds = append(seeds, r.Seed)
		if v.Number > 0 {
			e.Nonzero++
		}
		if v.AtLeast {
			e.AtLeast++
		}
	}
	e.Measured = len(sample)
	if e.Measured > 0 {
		e.Summary = summarize(sample)
		if m.Unit == Share && e.Interval != nil {
			e.Interval.High = min(e.Interval.High, 1)
		}
		e.MaxSeed = seeds[slices.Index(sample, e.Max)]
	}
	return e
}

// Count returns the number of runs with an outcome.
func (r *Result) Count(outcome Outcome) (count int) {
	for _, c := range r.Cells {
		count += len(c.With(outcome))
	}
	return count
}

// HasEffect reports whether changing only the factor with this index changed any run's outcome or
// any of its values.
func (r *Result) HasEffect(factor int) bool {
	same := func(a, b Run) bool { return a.Outcome == b.Outcome && slices.Equal(a.Values, b.Values) }
	seen := map[string][]Run{}
	for _, c := range r.Cells {
		others := strings.Join(slices.Concat(c.Values[:factor], c.Values[factor+1:]), "\n")
		if runs, ok := seen[others]; ok && !slices.EqualFunc(runs, c.Runs, same) {
			return true
		}
		seen[others] = c.Runs
	}
	return false
}
