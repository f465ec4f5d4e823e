package measure

import "testing"

func TestMedians(t *testing.T) {
	for _, c := range []struct {
		values        []float64
		median, upper float64
	}{
		{[]float64{7}, 7, 7},
		{[]float64{9, 1, 2}, 2, 2},
		{[]float64{9, 4, 1, 2}, 3, 4},
	} {
		median, upper := Median(c.values), UpperMedian(c.values)
		if median != c.median || upper != c.upper {
			t.Errorf("%v: median %v, upper median %v", c.values, median, upper)
		}
	}
}
