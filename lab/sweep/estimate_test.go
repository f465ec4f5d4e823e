package sweep

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

func expectClose(t *testing.T, got, want any) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateApprox(0, 1e-4)); diff != "" {
		t.Error(diff)
	}
}

func TestStudentQuantile(t *testing.T) {
	for degrees, want := range map[float64]float64{1: 12.7062, 4: 2.7764, 49: 2.0096, 1e5: 1.96} {
		expectClose(t, studentQuantile(degrees), want)
	}
}

func TestProportion(t *testing.T) {
	expectClose(t, proportion(0, 50), Interval{0, 1 - math.Pow(tailProbability, 1.0/50)})
	expectClose(t, proportion(1, 1), Interval{tailProbability, 1})
	expectClose(t, proportion(5, 10), Interval{0.1871, 0.8129})
}

func TestSummarize(t *testing.T) {
	expectClose(t, summarize([]float64{5, 1, 4, 2, 3}), Summary{Mean: 3, Min: 1, Median: 3, Max: 5,
		Deviation: 1.5811, Interval: &Interval{1.0368, 4.9632}, Method: Student})
	expectClose(t, summarize([]float64{7}),
		Summary{Mean: 7, Min: 7, Median: 7, Max: 7, Method: Single})
	expectClose(t, summarize([]float64{0, 0, 0}), Summary{Method: Constant})
}

func TestRareLossGetsTheExactUpperBound(t *testing.T) {
	sample := make([]float64, 50)
	sample[17] = 60
	s := summarize(sample)
	expectClose(t, s.Method, Widened)
	expectClose(t, *s.Interval, Interval{0, 60 * proportion(1, 50).High})
}

// TestCoverage checks how often the interval of 50 observations contains the true mean.
// For these distributions, 95% to 99% of the intervals do.
func TestCoverage(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	sometimes := func(probability, value float64) float64 {
		if random.Float64() < probability {
			return value
		}
		return 0
	}
	for _, c := range []struct {
		name string
		mean float64
		draw func() float64
	}{
		{"normal", 10, func() float64 { return 10 + random.NormFloat64() }},
		{"exponential", 1, random.ExpFloat64},
		{"log-normal", math.Exp(0.5), func() float64 { return math.Exp(random.NormFloat64()) }},
		{"rare loss", 6, func() float64 { return sometimes(0.1, 60) }},
		{"two modes", 10.5, func() float64 { return 9 + random.Float64() + sometimes(0.25, 4) }},
	} {
		const trials = 4000
		covered := 0
		sample := make([]float64, 50)
		for range trials {
			for i := range sample {
				sample[i] = c.draw()
			}
			interval := summarize(sample).Interval
			if interval != nil && interval.Low <= c.mean && c.mean <= interval.High {
				covered++
			}
		}
		share := float64(covered) / trials
		t.Logf("%s: %.3f", c.name, share)
		if share < 0.93 {
			t.Errorf("%s: only %.3f of the intervals contain the mean", c.name, share)
		}
	}
}
