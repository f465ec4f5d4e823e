package measure

import (
	"fmt"
	"slices"
	"strings"
)

// TableHeader returns the header and separator lines of the Markdown results table. labels are the
// titles of the columns that precede the measurements.
func TableHeader(labels ...string) string {
	return header(labels,
		"Go, 1,000 records per CPU second", "Go, peak RSS, MiB",
		"Java, 1,000 records per CPU second", "Java, peak RSS, MiB", "JIT share of its CPU",
		"Speedup", "Speedup without JIT", "Memory, Go/Java")
}

func header(labels []string, measurements ...string) string {
	columns := slices.Concat(labels, measurements)
	return "| " + strings.Join(columns, " | ") + " |\n" + strings.Repeat("|---", len(columns)) + "|\n"
}

// TableRow formats a table row that compares Odradek's usage in one round (ours) with Java's. java
// is the zero Usage if Java did not run.
func TableRow(records int64, ours, java Usage, labels ...string) string {
	thousands := float64(records) / 1000
	row := fmt.Sprintf("| %s | %.0f | %d |",
		strings.Join(labels, " | "), thousands/ours.CPUSeconds, ours.PeakRSSBytes>>20)
	if java != (Usage{}) {
		row += fmt.Sprintf(" %.0f | %d | %.0f%% | %.1f | %.1f | %.2f |",
			thousands/java.CPUSeconds, java.PeakRSSBytes>>20,
			100*java.JITSeconds/java.CPUSeconds, java.CPUSeconds/ours.CPUSeconds,
			(java.CPUSeconds-java.JITSeconds)/ours.CPUSeconds,
			float64(ours.PeakRSSBytes)/float64(java.PeakRSSBytes))
	} else {
		row += " not run | | | | | |"
	}
	return row + "\n"
}

// RatiosHeader is like TableHeader, for a comparison of two builds.
func RatiosHeader(labels ...string) string {
	return header(labels,
		"Records per CPU second, relative to the baseline", "Records per second, relative")
}

// RatiosRow formats a row of the table that RatiosHeader starts.
func RatiosRow(r Ratios, labels ...string) string {
	return fmt.Sprintf("| %s | %.2f | %.2f |\n",
		strings.Join(labels, " | "), r.PerCPUSecond, r.PerSecond)
}
