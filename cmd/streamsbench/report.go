package main

import (
	"fmt"
	"strings"

	"odradek/cmd/internal/measure"
)

type report struct {
	Comparisons []comparison `json:"comparisons"`
	Growth      []growthStep `json:"growth"`
	Baseline    []regression `json:"baseline,omitempty"`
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
	return out.String()
}
