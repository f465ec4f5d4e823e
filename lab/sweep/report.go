package sweep

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"odradek/core/base/readable"
	"odradek/core/base/units"
)

// tableWidthMax is the width above which a table is split.
const tableWidthMax = 100

// Report presents some measures of a result as a table with notes, as CSV or JSON Lines, and as a
// plot. Every form shows which figures are missing, incomplete or only lower bounds.
type Report struct {
	*Result
	Measures []Measure
	// Replay returns the command that plays one run again.
	Replay func(overrides []string, seed uint64) string
}

// Text returns the table, its legend and the warnings.
func (r Report) Text() string {
	sections := []string{r.heading(), r.Table()}
	for _, lines := range [][]string{r.legend(), r.losses(), r.Warnings(), r.suggestion()} {
		if len(lines) > 0 {
			sections = append(sections, strings.Join(lines, "\n"))
		}
	}
	return strings.Join(sections, "\n\n") + "\n"
}

func (r Report) heading() string {
	return fmt.Sprintf("%s: %s, %s", r.title(r.Name), plural(len(r.Cells), "combination"), r.seeds())
}

func (r Report) title(name string) string {
	if len(r.Fixed) > 0 {
		name += " with " + strings.Join(r.Fixed, " ")
	}
	return readable.Escape(name, "")
}

func (r Report) seeds() string {
	if r.Seeds() == 1 {
		return fmt.Sprint("seed ", r.FirstSeed)
	}
	return fmt.Sprintf("seeds %d-%d", r.FirstSeed, r.LastSeed)
}

// Table returns a row for each cell and a column for each measure, without a final newline. A wide
// table is split into parts, with the counts before the times.
func (r Report) Table() string {
	var labels, counts, times [][]string
	for i, f := range r.Factors {
		labels = append(labels, r.column(f.Name, func(c Cell) string { return c.Values[i] }))
	}
	for _, outcome := range []Outcome{Failed, Unmet} {
		if r.Count(outcome) > 0 {
			counts = append(counts, r.column(string(outcome)+" runs", func(c Cell) string {
				return fmt.Sprintf("%d/%d", len(c.With(outcome)), len(c.Runs))
			}))
		}
	}
	for _, m := range r.Measures {
		text := func(c Cell) string { return formatEstimate(c.Estimate(m)) }
		if m.Unit != Milliseconds {
			counts = append(counts, r.column(m.Name, text))
		} else {
			times = append(times, r.column(m.Name+" "+m.Unit, text))
		}
	}
	if all := slices.Concat(labels, counts, times); fits(all) {
		return align(all)
	}
	return strings.Join(slices.Concat(splitTable(labels, counts), splitTable(labels, times)), "\n\n")
}

func (r Report) column(title string, text func(Cell) string) []string {
	column := []string{title}
	for _, c := range r.Cells {
		column = append(column, readable.Line(text(c)))
	}
	return column
}

// splitTable returns tables that each have the labels and as many of the columns as fit.
func splitTable(labels, columns [][]string) (tables []string) {
	for len(columns) > 0 {
		count := 1
		for count < len(columns) && fits(slices.Concat(labels, columns[:count+1])) {
			count++
		}
		tables = append(tables, align(slices.Concat(labels, columns[:count])))
		columns = columns[count:]
	}
	return tables
}

func fits(columns [][]string) bool {
	isWide := func(line string) bool { return len(line) > tableWidthMax }
	return !slices.ContainsFunc(strings.Split(align(columns), "\n"), isWide)
}

func align(columns [][]string) string {
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for i := range columns[0] {
		var row []string
		for _, column := range columns {
			row = append(row, column[i])
		}
		fmt.Fprintln(w, strings.Join(row, "\t"))
	}
	_ = w.Flush() // a Builder does not fail
	return strings.TrimSuffix(text.String(), "\n")
}

// formatEstimate returns a mean with its interval and its marks. The interval is rounded outwards.
func formatEstimate(e Estimate) string {
	if e.Measured == 0 {
		return "-"
	}
	text := strconv.FormatFloat(math.Round(e.Mean*1000)/1000, 'f', -1, 64)
	if e.Interval != nil {
		places := decimalPlaces(e)
		scale := math.Pow10(places)
		low := math.Floor(e.Interval.Low*scale) / scale
		high := math.Ceil(e.Interval.High*scale) / scale
		text = fmt.Sprintf("%.*f [%.*f, %.*f]", places, e.Mean, places, low, places, high)
	}
	if e.AtLeast > 0 {
		text = ">=" + text
	}
	if e.Missing != "" {
		text += fmt.Sprintf(" n=%d", e.Measured)
	}
	return text
}

// decimalPlaces shows two digits of the interval's width, in at most two places. It uses more if a
// small mean would otherwise look like 0.
func decimalPlaces(e Estimate) int {
	firstDigit := func(x float64) int { return -int(math.Floor(math.Log10(x))) }
	width := max(e.Interval.High-e.Interval.Low, 0.1)
	return max(firstDigit(width)+1, firstDigit(e.Mean), 0)
}

// label names a cell in a sentence.
func (r Report) label(c Cell) string {
	if len(c.Values) == 0 {
		return "the scenario"
	}
	return readable.Line(strings.Join(r.Overrides(c.Values), " "))
}

func (r Report) replay(c Cell, seed uint64) string {
	return r.Replay(slices.Concat(r.Fixed, r.Overrides(c.Values)), seed)
}

func plural(n int, noun string) string { return units.Plural(int64(n), noun) }
