package sweep

import (
	"math"
	"slices"
	"strconv"
)

// logarithmicRatio is the ratio of the largest value to the smallest from which an axis is
// logarithmic. On a linear axis, the small values would all look like zero.
const logarithmicRatio = 100

// axis is a vertical axis, which extends from its first tick to its last.
type axis struct {
	ticks       []float64
	logarithmic bool
}

// newAxis returns an axis that includes all means and intervals. A linear axis starts at 0.
func newAxis(points []Point) axis {
	smallest := math.Inf(1)
	largest := 0.0
	for _, p := range points {
		smallest = min(smallest, p.Low)
		largest = max(largest, p.High)
	}
	switch {
	case largest == 0:
		return axis{ticks: []float64{0, 1}}
	case smallest > 0 && largest >= logarithmicRatio*smallest:
		return logarithmicAxis(smallest, largest)
	}
	var a axis
	step := roundStep(largest / 5)
	for i := range int(math.Ceil(largest/step)) + 1 {
		a.ticks = append(a.ticks, float64(i)*step)
	}
	return a
}

func logarithmicAxis(smallest, largest float64) axis {
	a := axis{logarithmic: true}
	last := int(math.Ceil(math.Log10(largest)))
	for exponent := int(math.Floor(math.Log10(smallest))); exponent <= last; exponent++ {
		a.ticks = append(a.ticks, math.Pow10(exponent))
	}
	return a
}

// roundStep rounds up to 1, 2 or 5 times a power of ten.
func roundStep(step float64) float64 {
	power := math.Pow10(int(math.Floor(math.Log10(step))))
	for _, factor := range []float64{1, 2, 5} {
		if factor*power >= step {
			return factor * power
		}
	}
	return 10 * power
}

// fraction returns a value's height, from 0 to 1.
func (a axis) fraction(value float64) float64 {
	first := a.ticks[0]
	last := a.ticks[len(a.ticks)-1]
	if a.logarithmic {
		return math.Log(value/first) / math.Log(last/first)
	}
	return value / last
}

// tickLabel uses single precision, which hides the rounding error of a multiple such as 3 * 0.1.
func tickLabel(value float64) string { return strconv.FormatFloat(value, 'f', -1, 32) }

// spread returns the place of each of count labels, from 0 to 1. It uses the positions if they
// leave at least gap between neighbours, and otherwise equal distances.
func spread(count int, positions []float64, gap float64) (places []float64, toScale bool) {
	toScale = len(positions) > 1
	sorted := slices.Sorted(slices.Values(positions))
	for i := 1; i < len(sorted); i++ {
		if sorted[i]-sorted[i-1] <= gap*(sorted[count-1]-sorted[0]) {
			toScale = false
		}
	}
	margin := 0.5 / float64(count)
	for i := range count {
		place := margin + float64(i)/float64(count)
		if toScale {
			place = margin + (1-2*margin)*(positions[i]-sorted[0])/(sorted[count-1]-sorted[0])
		}
		places = append(places, place)
	}
	return places, toScale
}
