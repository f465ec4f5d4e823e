package sweep

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/mathext"
)

// This file computes 95% confidence intervals from independent observations that cannot be
// negative. It draws no random numbers.
//
// A t interval is too narrow if a few runs dominate the mean, as with a rare loss. Each end is then
// extended to that of a Bayesian bootstrap with one more run at the observed minimum or maximum. No
// interval accounts for an outcome that is worse than any in the sample.

// tailProbability is the probability on each side of an interval.
const tailProbability = 0.025

// IntervalMethod names how an interval was computed, or why there is none.
type IntervalMethod string

// The methods.
const (
	// Single and Constant have no interval: one value, or equal values, do not show how much another
	// observation could differ.
	Single   IntervalMethod = "single"
	Constant IntervalMethod = "constant"
	// Student is Student's t interval, with its lower end raised to 0 if necessary.
	Student IntervalMethod = "t"
	// Widened is Student's interval, extended because the sample is skewed.
	Widened IntervalMethod = "t-widened"
)

// Interval is a two-sided 95% confidence interval.
type Interval struct{ Low, High float64 }

// Summary describes a sample.
type Summary struct {
	Mean, Min, Median, Max float64
	// Deviation is the sample standard deviation. It is meaningless for Single.
	Deviation float64
	// Interval is that of the population's mean. It is nil for Single and Constant.
	Interval *Interval
	Method   IntervalMethod
}

// summarize describes a sample, which must not be empty.
func summarize(sample []float64) Summary {
	sorted := slices.Sorted(slices.Values(sample))
	n := len(sorted)
	s := Summary{
		Mean:   sorted[0],
		Min:    sorted[0],
		Median: (sorted[(n-1)/2] + sorted[n/2]) / 2,
		Max:    sorted[n-1],
	}
	switch {
	case n == 1:
		s.Method = Single
	case s.Min == s.Max:
		s.Method = Constant
	default:
		s.estimate(sorted)
	}
	return s
}

func (s *Summary) estimate(sample []float64) {
	n := float64(len(sample))
	mean, variance, skewness := moments(sample)
	s.Mean = mean
	s.Deviation = math.Sqrt(variance * n / (n - 1))
	margin := studentQuantile(n-1) * s.Deviation / math.Sqrt(n)
	student := Interval{Low: max(mean-margin, 0), High: mean + margin}
	s.Interval = &student
	s.Method = Student
	if n > 25*skewness*skewness {
		return // Cochran's rule: the mean is close enough to normally distributed
	}
	widened := Interval{
		Low:  min(student.Low, s.resampledQuantile(sample, s.Min, tailProbability)),
		High: max(student.High, s.resampledQuantile(sample, s.Max, 1-tailProbability)),
	}
	if widened != student {
		s.Interval = &widened
		s.Method = Widened
	}
}

// resampledQuantile returns a quantile of the mean under the Bayesian bootstrap, after adding one
// observation to the sample. It uses the beta distribution with that mean's first two moments. For
// a sample of only two distinct values, this is exact, and yields the bounds of proportion.
func (s *Summary) resampledQuantile(sample []float64, extra, probability float64) float64 {
	extended := append(slices.Clone(sample), extra)
	mean, variance, _ := moments(extended)
	width := s.Max - s.Min
	scaledMean := (mean - s.Min) / width
	scaledVariance := variance / (width * width) / float64(len(extended)+1)
	weight := scaledMean*(1-scaledMean)/scaledVariance - 1
	return s.Min + width*mathext.InvRegIncBeta(weight*scaledMean, weight*(1-scaledMean), probability)
}

// proportion returns the exact (Clopper-Pearson) interval for the probability of an event that
// occurred in count of total trials.
func proportion(count, total int) Interval {
	hits := float64(count)
	misses := float64(total - count)
	interval := Interval{Low: 0, High: 1}
	if hits > 0 {
		interval.Low = mathext.InvRegIncBeta(hits, misses+1, tailProbability)
	}
	if misses > 0 {
		interval.High = mathext.InvRegIncBeta(hits+1, misses, 1-tailProbability)
	}
	return interval
}

// moments treats the values as a whole population.
func moments(values []float64) (mean, variance, skewness float64) {
	n := float64(len(values))
	for _, v := range values {
		mean += v
	}
	mean /= n
	var squares, cubes float64
	for _, v := range values {
		d := v - mean
		squares += d * d
		cubes += d * d * d
	}
	variance = squares / n
	return mean, variance, cubes / n / math.Pow(variance, 1.5)
}

// studentQuantile returns the value that Student's t exceeds with probability tail.
func studentQuantile(degrees float64) float64 {
	x := mathext.InvRegIncBeta(degrees/2, 0.5, 2*tailProbability)
	return math.Sqrt(degrees * (1 - x) / x)
}
