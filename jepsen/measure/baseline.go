package measure

import "slices"

// baselineRounds is the number of measured rounds of each build. It is odd, for the median.
const baselineRounds = 7

// Ratios compares two builds. Each ratio is this build's throughput divided by the baseline's, and
// is the median over the rounds.
type Ratios struct {
	Records      int64   `json:"records"` // per round
	PerCPUSecond float64 `json:"per_cpu_second"`
	PerSecond    float64 `json:"per_second"`
}

// CompareBuilds warms up and measures two builds. round must give each of them one turn with the
// given number of records. Their order alternates, so that neither always runs first.
func (b *Bench) CompareBuilds(current, baseline *Contender[Usage],
	round func(phase string, records int64, order ...*Contender[Usage]) error,
) (r Ratios, err error) {
	order := []*Contender[Usage]{current, baseline}
	r.Records, err = b.WarmUp(func(records int64) (Usage, error) {
		slices.Reverse(order)
		if err := round("warm-up", records, order...); err != nil {
			return Usage{}, err
		}
		return baseline.Last(), nil
	})
	if err != nil {
		return r, err
	}
	var perCPUSecond, perSecond []float64
	for range baselineRounds {
		slices.Reverse(order)
		if err := round("measured", r.Records, order...); err != nil {
			return r, err
		}
		// The kernel counts CPU time in ticks, so a very short round can have none.
		perCPUSecond = append(perCPUSecond,
			baseline.Last().CPUSeconds/max(current.Last().CPUSeconds, 0.001))
		perSecond = append(perSecond, baseline.Last().Seconds/current.Last().Seconds)
	}
	r.PerCPUSecond, r.PerSecond = Median(perCPUSecond), Median(perSecond)
	return r, nil
}
