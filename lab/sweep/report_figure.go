package sweep

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"odradek/core/base/units"
)

// CheckPlot returns an error if a plot of these factors would be unreadable.
func CheckPlot(factors []Factor) error {
	if len(factors) == 0 {
		return nil
	}
	last := factors[len(factors)-1]
	if len(last.Values) > labelsMax {
		return fmt.Errorf("the horizontal axis has at most %d values, and %s has %d", labelsMax,
			last.Name, len(last.Values))
	}
	series := 1
	for _, f := range factors[:len(factors)-1] {
		series *= len(f.Values)
	}
	if series > seriesMax {
		return fmt.Errorf("a plot has at most %d series, and this one needs %d; "+
			"put the longest list of values last, or plot the CSV output", seriesMax, series)
	}
	return nil
}

// Figure returns a panel for each measure. The last factor is the horizontal axis, and each
// combination of the others is a series. The factors must pass CheckPlot.
func (r Report) Figure() Figure {
	f := Figure{
		Title:   r.title(filepath.Base(r.Name)),
		Caption: r.caption(),
		XLabels: []string{""},
	}
	last := max(len(r.Factors)-1, 0)
	if len(r.Factors) > 0 {
		f.XTitle = r.Factors[last].Name
		f.XLabels = r.Factors[last].Values
		f.XValues = quantities(f.XLabels)
	}
	for cells := range slices.Chunk(r.Cells, len(f.XLabels)) {
		f.Series = append(f.Series, strings.Join(r.Overrides(cells[0].Values[:last]), " "))
	}
	if len(f.Series) == 1 && last > 0 {
		f.Title += ", " + f.Series[0]
	}
	for _, m := range r.Measures {
		f.Panels = append(f.Panels, r.panel(m, len(f.XLabels)))
	}
	return f
}

func (r Report) panel(m Measure, labels int) Panel {
	panel := Panel{Title: fmt.Sprintf("%s (%s)", m.Name, m.Unit)}
	for i, c := range r.Cells {
		e := c.Estimate(m)
		if e.Measured == 0 {
			continue
		}
		point := Point{
			Series:  i / labels,
			X:       i % labels,
			Mean:    e.Mean,
			Low:     e.Mean,
			High:    e.Mean,
			Hollow:  isPartial(e) || isLowerBound(e),
			Tooltip: r.label(c) + ": " + formatEstimate(e),
		}
		if e.Interval != nil {
			point.Low = e.Interval.Low
			point.High = e.Interval.High
		}
		panel.Points = append(panel.Points, point)
	}
	return panel
}

func (r Report) caption() []string {
	summary := fmt.Sprintf("Simulated with %s.", r.seeds())
	if r.Seeds() > 1 {
		summary += " Markers are means per run. Bars are 95% confidence intervals, " +
			"which can be smaller than the marker."
	}
	lines := append([]string{summary}, r.sizeWarning()...)
	if r.has(isPartial) || r.has(isLowerBound) {
		lines = append(lines, "A hollow marker lacks some runs, or is a lower bound because a "+
			"latency or a stall had not ended.")
	}
	if failed := r.Count(Failed); failed > 0 {
		lines = append(lines, "Not included: "+plural(failed, "failed run")+".")
	}
	if unmet := r.Count(Unmet); unmet > 0 {
		lines = append(lines, "Included: "+plural(unmet, "run")+" with an unmet expectation.")
	}
	return slices.Concat(lines, r.unmeasured(), r.caveats())
}

// quantities converts values that are all numbers, all durations or all sizes. Otherwise it returns
// nil. A negative number is not a quantity: it stands for "all" or "unlimited".
func quantities(values []string) []float64 {
	number := func(text string) (float64, error) { return strconv.ParseFloat(text, 64) }
	if numbers := parseAll(values, number); numbers != nil {
		return numbers
	}
	if durations := parseAll(values, units.ParseDuration); durations != nil {
		return durations
	}
	return parseAll(values, units.ParseSize)
}

func parseAll[T ~int64 | ~float64](values []string, parse func(string) (T, error)) []float64 {
	var numbers []float64
	for _, text := range values {
		value, err := parse(text)
		if err != nil || strings.IndexAny(text, "0123456789.") != 0 {
			return nil
		}
		numbers = append(numbers, float64(value))
	}
	return numbers
}
