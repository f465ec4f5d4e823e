package measure

import (
	"cmp"
	"slices"
)

// Median returns the middle value, or the mean of the two middle values. values must not be empty.
func Median(values []float64) float64 {
	lower, upper := middle(values)
	return (lower + upper) / 2
}

// UpperMedian is like Median, but returns the larger of two middle values.
func UpperMedian[T cmp.Ordered](values []T) T {
	_, upper := middle(values)
	return upper
}

// MedianOf returns the Median of one figure of the results.
func MedianOf[R any](results []R, figure func(R) float64) float64 {
	var values []float64
	for _, result := range results {
		values = append(values, figure(result))
	}
	return Median(values)
}

func middle[T cmp.Ordered](values []T) (lower, upper T) {
	sorted := slices.Sorted(slices.Values(values))
	return sorted[(len(sorted)-1)/2], sorted[len(sorted)/2]
}
