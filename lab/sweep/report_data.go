package sweep

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"
)

// ReportData is a table for programs. Its rows all have the same fields.
type ReportData iter.Seq[*dataRow]

type dataRow struct {
	// settings are the overrides, as NAME=VALUE.
	settings []string
	names    []string
	// values has nil for what is unknown.
	values []any
}

// Summary returns a row for each cell and measure. max_seed is the first seed with the maximum. The
// nonzero fields describe the share of runs with a value above 0, and missing says why the first
// run without a value has none.
func (r Report) Summary() ReportData {
	return func(yield func(*dataRow) bool) {
		for _, c := range r.Cells {
			for _, m := range r.Measures {
				if !yield(r.summaryRow(c, m)) {
					return
				}
			}
		}
	}
}

func (r Report) summaryRow(c Cell, m Measure) *dataRow {
	e := c.Estimate(m)
	measured := e.Measured > 0
	share := proportion(e.Nonzero, e.Measured)
	var interval Interval
	if e.Interval != nil {
		interval = *e.Interval
	}
	w := r.newRow(c)
	w.add("measure", m.Name)
	w.add("unit", m.Unit)
	w.addIf(measured, "mean", e.Mean)
	w.addIf(e.Interval != nil, "ci_low", interval.Low)
	w.addIf(e.Interval != nil, "ci_high", interval.High)
	w.addIf(measured, "ci_method", e.Method)
	w.addIf(e.Measured > 1, "stddev", e.Deviation)
	w.addIf(measured, "min", e.Min)
	w.addIf(measured, "median", e.Median)
	w.addIf(measured, "max", e.Max)
	w.addIf(measured, "max_seed", e.MaxSeed)
	w.add("runs", len(c.Runs))
	w.add("measured_runs", e.Measured)
	w.add("failed_runs", len(c.With(Failed)))
	w.add("unmet_runs", len(c.With(Unmet)))
	w.add("lower_bound_runs", e.AtLeast)
	w.addIf(measured, "nonzero_runs", e.Nonzero)
	w.addIf(measured, "nonzero_ci_low", share.Low)
	w.addIf(measured, "nonzero_ci_high", share.High)
	w.addIf(e.Missing != "", "missing", e.Missing)
	return w
}

// Runs returns a row for each run.
func (r Report) Runs() ReportData {
	return func(yield func(*dataRow) bool) {
		for _, c := range r.Cells {
			for _, run := range c.Runs {
				if !yield(r.runRow(c, run)) {
					return
				}
			}
		}
	}
}

// runFields are the fields of a run's row besides the measures.
var runFields = []string{
	"settings", "seed", "outcome", "lower_bounds", "problem", "notes", "hash", "replay",
}

// field returns the measure's name in a run's row.
func (m Measure) field() string {
	name := strings.ReplaceAll(m.Name, "-", "_")
	if m.Unit == Milliseconds {
		name += "_" + m.Unit
	}
	return name
}

func (r Report) runRow(c Cell, run Run) *dataRow {
	w := r.newRow(c)
	w.add("seed", run.Seed)
	w.add("outcome", run.Outcome)
	var lowerBounds []string
	for _, m := range r.Measures {
		name := m.field()
		v := run.Value(m)
		w.addIf(v.Missing == "", name, v.Number)
		if v.AtLeast {
			lowerBounds = append(lowerBounds, name)
		}
	}
	w.addIf(lowerBounds != nil, "lower_bounds", strings.Join(lowerBounds, " "))
	w.addIf(run.Problem != "", "problem", run.Problem)
	notes := strings.Join(r.notesOf(run), ". ")
	w.addIf(notes != "", "notes", notes)
	w.addIf(run.Hash != "", "hash", run.Hash)
	w.add("replay", r.replay(c, run.Seed))
	return w
}

func (r Report) newRow(c Cell) *dataRow {
	return &dataRow{settings: slices.Concat(r.Overrides(c.Values), r.Fixed)}
}

// add rounds to six places, which is a nanosecond. Later digits could vary between CPUs.
func (w *dataRow) add(name string, value any) {
	if number, ok := value.(float64); ok {
		value = json.Number(strconv.FormatFloat(math.Round(number*1e6)/1e6, 'f', -1, 64))
	}
	w.names = append(w.names, name)
	w.values = append(w.values, value)
}

func (w *dataRow) addIf(known bool, name string, value any) {
	if !known {
		value = nil
	}
	w.add(name, value)
}

// WriteJSON writes one object per line. The overrides are in its field "settings".
func (d ReportData) WriteJSON(out io.Writer) error {
	for w := range d {
		settings := map[string]string{}
		for _, setting := range w.settings {
			name, value, _ := strings.Cut(setting, "=")
			settings[name] = value
		}
		names := append([]string{"settings"}, w.names...)
		var fields []string
		for i, value := range append([]any{settings}, w.values...) {
			encoded, err := json.Marshal(value)
			if err != nil {
				return err
			}
			fields = append(fields, fmt.Sprintf("%q:%s", names[i], encoded))
		}
		if _, err := fmt.Fprintf(out, "{%s}\n", strings.Join(fields, ",")); err != nil {
			return err
		}
	}
	return nil
}

// WriteCSV writes a header and the rows. Each override has a column. It gets the prefix "settings."
// if its name is taken.
func (d ReportData) WriteCSV(out io.Writer) error {
	writer := csv.NewWriter(out)
	first := true
	for w := range d {
		header, fields := w.flatten()
		lines := [][]string{fields}
		if first {
			lines = [][]string{header, fields}
			first = false
		}
		if err := writer.WriteAll(lines); err != nil {
			return err
		}
	}
	return nil
}

func (w *dataRow) flatten() (header, fields []string) {
	for _, setting := range w.settings {
		name, value, _ := strings.Cut(setting, "=")
		if slices.Contains(w.names, name) {
			name = "settings." + name // retries, for example, is both an option and a measure
		}
		header = append(header, csvField(name))
		fields = append(fields, csvField(value))
	}
	for _, value := range w.values {
		fields = append(fields, csvField(value))
	}
	return append(header, w.names...), fields
}

// csvField puts an apostrophe before text that a spreadsheet would evaluate as a formula.
func csvField(value any) string {
	if value == nil {
		return ""
	}
	text := fmt.Sprint(value)
	_, err := strconv.ParseFloat(text, 64)
	if err != nil && strings.IndexAny(text, "=+-@\t\r") == 0 {
		return "'" + text
	}
	return text
}
