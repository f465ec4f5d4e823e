package main

import (
	"fmt"
	"strings"

	"odradek/jepsen/measure"
)

type report struct {
	Comparisons []comparison `json:"comparisons"`
	Growth      []growthStep `json:"growth"`
	Baseline    []regression `json:"baseline,omitempty"`
	Ordering    []orderCost  `json:"ordering,omitempty"`
}

// Markdown formats the results as tables.
func (r report) Markdown() string {
	var out strings.Builder
	if len(r.Comparisons) > 0 {
		out.WriteString(measure.TableHeader("Query", "Store"))
	}
	for _, c := range r.Comparisons {
		out.WriteString(measure.TableRow(c.Records, c.Go, c.Java, c.Query, c.Store))
	}
	if len(r.Baseline) > 0 {
		out.WriteString(measure.RatiosHeader("Query", "Store"))
	}
	for _, c := range r.Baseline {
		out.WriteString(measure.RatiosRow(c.Ratios, c.Query, c.Store))
	}
	if len(r.Growth) > 0 {
		keys, memory := "| Keys in Pebble, thousands |", "| Peak RSS, MiB |"
		rate := "| 1,000 records per CPU second |"
		for _, step := range r.Growth {
			keys += fmt.Sprintf(" %d |", step.Keys/1000)
			memory += fmt.Sprintf(" %d |", step.PeakRSSBytes>>20)
			rate += fmt.Sprintf(" %.0f |", float64(r.Growth[0].Keys)/1000/step.CPUSeconds)
		}
		fmt.Fprintf(&out, "\n%s\n%s|\n%s\n%s\n",
			keys, strings.Repeat("|---", 1+len(r.Growth)), memory, rate)
	}
	if len(r.Ordering) > 0 {
		out.WriteString("\n| Shape | Events | Default | ArrivalOrder | Ratio of the times | " +
			"Results that ArrivalOrder changes |\n|---|---|---|---|---|---|\n")
	}
	for _, c := range r.Ordering {
		fmt.Fprintf(&out, "| %s | %d | %s | %s | %.1f | %d |\n", c.Shape, c.Events,
			c.Default.cell(c.Events), c.ArrivalOrder.cell(c.Events), c.Ratio, c.ArrivalOrder.Different)
	}
	return out.String()
}

func (r backlogRun) cell(events int) string {
	cell := fmt.Sprintf("%.2f s, %.0f/s, %d commits", r.Seconds, r.perSecond(), r.Commits)
	if r.Results < events {
		cell += fmt.Sprintf(", timed out after %d results", r.Results)
	}
	return cell
}
