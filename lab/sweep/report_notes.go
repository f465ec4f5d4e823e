package sweep

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"odradek/core/base/readable"
)

const (
	// seedsAdvised is the number of seeds below which the intervals get a warning.
	seedsAdvised = 20
	// cellsListed limits the cells that a note lists.
	cellsListed = 6
)

func isConstant(e Estimate) bool   { return e.Method == Constant && e.Missing == "" }
func isLowerBound(e Estimate) bool { return e.AtLeast > 0 }
func isPartial(e Estimate) bool    { return e.Measured > 0 && e.Missing != "" }

// has reports whether any estimate in the report matches.
func (r Report) has(matches func(Estimate) bool) bool {
	for _, c := range r.Cells {
		for _, m := range r.Measures {
			if matches(c.Estimate(m)) {
				return true
			}
		}
	}
	return false
}

// legend explains the notation that the table uses.
func (r Report) legend() (lines []string) {
	if r.Seeds() > 1 {
		lines = append(lines, "Each figure is the mean per run [95% confidence interval].")
	}
	if r.has(isConstant) {
		lines = append(lines, r.constantNote())
	}
	if r.has(isLowerBound) {
		lines = append(lines, ">= marks a lower bound: a latency or a stall had not ended.")
	}
	if r.has(isPartial) {
		lines = append(lines, "n= counts the runs that have a value. The others may well differ.")
	}
	return lines
}

func (r Report) constantNote() string {
	return fmt.Sprintf("Without an interval, all %d runs agree; up to %s of all seeds may differ.",
		r.Seeds(), percent(proportion(0, r.Seeds()).High))
}

// losses gives the probability of a loss or a duplicate where only some of the runs have one.
func (r Report) losses() (lines []string) {
	for _, m := range r.measuresNamed("lost", "duplicated", "diverged") {
		var items []string
		for _, c := range r.Cells {
			e := c.Estimate(m)
			if e.Nonzero == 0 || e.Nonzero == e.Measured {
				continue
			}
			share := proportion(e.Nonzero, e.Measured)
			items = append(items, fmt.Sprintf("  %s: %d of %d [%s, %s]; seed %d has the most, %.0f",
				r.label(c), e.Nonzero, e.Measured, percent(share.Low), percent(share.High), e.MaxSeed,
				e.Max))
		}
		lines = append(lines, listCells("Only some runs have "+m.Name+" records:", items)...)
	}
	return lines
}

// Warnings returns what a reader must know before using the figures.
func (r Report) Warnings() []string {
	lines := slices.Concat(
		r.problems(Failed, "Failed runs, which are NOT part of the figures:"),
		r.problems(Unmet, "Runs with an unmet expectation, which are part of the figures:"),
		r.unmeasured())
	if r.Count(Failed) == len(r.Cells)*r.Seeds() {
		return lines
	}
	return slices.Concat(lines, r.caveats(), r.sizeWarning())
}

// caveats returns the reasons why the figures may not mean what they seem to.
func (r Report) caveats() (lines []string) {
	for _, text := range r.Caveats {
		lines = append(lines, readable.Escape(text, ""))
	}
	for i, f := range r.Factors {
		if len(f.Values) > 1 && !r.HasEffect(i) {
			lines = append(lines, fmt.Sprintf("Varying %s changed no measure of any run.", f.Name))
		}
	}
	return append(lines, r.runNotes()...)
}

// runNotes lists each note of a run with the cells in which it occurs, and their first seeds.
func (r Report) runNotes() (lines []string) {
	items := map[string][]string{}
	for _, c := range r.Cells {
		seeds := map[string][]uint64{}
		for _, run := range c.Runs {
			for _, note := range r.notesOf(run) {
				seeds[note] = append(seeds[note], run.Seed)
			}
		}
		for note, in := range seeds {
			item := fmt.Sprintf("  %s: %d of %d; seed %d", r.label(c), len(in), len(c.Runs), in[0])
			items[note] = append(items[note], item)
		}
	}
	for _, note := range slices.Sorted(maps.Keys(items)) {
		lines = append(lines, listCells("Note: "+note+":", items[note])...)
	}
	return lines
}

func (r Report) notesOf(run Run) []string {
	if run.ThresholdWarning == "" || len(r.measuresNamed("unavailability")) == 0 {
		return run.Notes
	}
	return append(slices.Clone(run.Notes), run.ThresholdWarning)
}

func (r Report) sizeWarning() []string {
	switch {
	case r.Seeds() == 1:
		return []string{"One seed gives no confidence intervals; use a range, such as 1-50."}
	case r.Seeds() < seedsAdvised:
		return []string{fmt.Sprintf("With fewer than %d seeds, the intervals are rough.", seedsAdvised)}
	}
	return nil
}

// problems describes each cell's first run with an outcome.
func (r Report) problems(outcome Outcome, heading string) []string {
	var items []string
	for _, c := range r.Cells {
		if runs := c.With(outcome); len(runs) > 0 {
			first := runs[0]
			items = append(items, fmt.Sprintf("  %s: %d of %d; seed %d: %s\n    %s", r.label(c),
				len(runs), len(c.Runs), first.Seed, readable.Escape(first.Problem, ""),
				readable.Escape(r.replay(c, first.Seed), "")))
		}
	}
	return listCells(heading, items)
}

// unmeasured explains the values that are missing from runs which did not fail.
func (r Report) unmeasured() (lines []string) {
	var explanations []string
	names := map[string][]string{}
	for _, m := range r.Measures {
		count, reason := r.countMissing(m)
		if count == 0 {
			continue
		}
		text := fmt.Sprintf("not measured in %s: %s.", plural(count, "run"), reason)
		if names[text] == nil {
			explanations = append(explanations, text)
		}
		names[text] = append(names[text], m.Name)
	}
	for _, text := range explanations {
		lines = append(lines, strings.Join(names[text], ", ")+" "+text)
	}
	return lines
}

func (r Report) countMissing(m Measure) (count int, firstReason string) {
	for _, c := range r.Cells {
		for _, run := range c.Runs {
			if reason := run.Value(m).Missing; reason != "" && run.Outcome != Failed {
				count++
				firstReason = cmp.Or(firstReason, reason)
			}
		}
	}
	return count, firstReason
}

// suggestion returns the command that replays the worst run.
func (r Report) suggestion() []string {
	lastFirst := slices.Clone(r.Measures)
	slices.Reverse(lastFirst)
	for _, m := range slices.Concat(r.measuresNamed("diverged"),
		r.measuresNamed("lost", "duplicated"), r.measuresNamed("violated"),
		r.measuresNamed("unavailability"), lastFirst) {
		worst := slices.MaxFunc(r.Cells, func(a, b Cell) int {
			return cmp.Compare(a.Estimate(m).Max, b.Estimate(m).Max)
		})
		if e := worst.Estimate(m); e.Max > 0 {
			return []string{
				fmt.Sprintf("Replay the run in which %q is highest:", m.Name),
				"  " + readable.Escape(r.replay(worst, e.MaxSeed), ""),
			}
		}
	}
	return nil
}

func (r Report) measuresNamed(names ...string) []Measure {
	return slices.DeleteFunc(slices.Clone(r.Measures), func(m Measure) bool {
		return !slices.Contains(names, m.Name)
	})
}

// listCells returns a heading with the first items, or nil if there are none.
func listCells(heading string, items []string) []string {
	if len(items) == 0 {
		return nil
	}
	if rest := len(items) - cellsListed; rest > 0 {
		items = append(items[:cellsListed], "  and "+plural(rest, "more combination"))
	}
	return append([]string{heading}, items...)
}

func percent(share float64) string {
	if share < 0.01 {
		return fmt.Sprintf("%.2g%%", 100*share)
	}
	return fmt.Sprintf("%.1f%%", 100*share)
}
