package main

import (
	"fmt"
	"slices"
	"strings"
)

// The markers around the table in pageFile.
const (
	beginMarker       = "<!-- begin of make headline -->\n"
	transactionMarker = "<!-- end of make headline -->\n"
)

// replaceTable replaces the text between the markers.
func replaceTable(page, table string) (string, error) {
	before, rest, _ := strings.Cut(page, beginMarker)
	_, after, found := strings.Cut(rest, transactionMarker)
	if !found {
		return "", fmt.Errorf("%s must have the lines %q and %q", pageFile,
			strings.TrimSpace(beginMarker), strings.TrimSpace(transactionMarker))
	}
	return before + beginMarker + "\n" + table + "\n" + transactionMarker + after, nil
}

// table returns the lines in Markdown, followed by their sources. If those differ, each line has
// the number of its own.
func table(lines []line) string {
	var out, alone strings.Builder
	title, mixed := kafkaTitle(compared(lines))
	fmt.Fprintf(&out, "| [Measurement](#method) | Odradek | %s | Odradek is | Limit |\n", title)
	out.WriteString("|---|---|---|---|---|\n")
	sources := distinct(lines, func(l line) string { return l.source })
	for _, l := range lines {
		if len(sources) > 1 {
			l.label += fmt.Sprintf(" (%d)", slices.Index(sources, l.source)+1)
		}
		l.label = strings.Replace(l.label, "]", "]("+l.link+")", 1)
		if l.alone {
			fmt.Fprintf(&alone, "| %s | %s |\n", l.label, formatNumber(l.odradek))
		} else {
			fmt.Fprintf(&out, "| %s |\n", strings.Join(cells(l, mixed), " | "))
		}
	}
	if alone.Len() > 0 {
		out.WriteString("\n| With a setting that Kafka lacks | Odradek |\n|---|---|\n" + alone.String())
	}
	out.WriteString("\nThe limit is that of the disk, or of Go's codec and cipher alone. " +
		"The [raw results](headline.json) are from:\n\n")
	for i, source := range sources {
		fmt.Fprintf(&out, "%d. %s\n", i+1, source)
	}
	return out.String()
}

func cells(l line, withVersion bool) []string {
	kafka, verdict, limit := formatNumber(l.kafka), l.verdict(), "-"
	if withVersion {
		kafka += " (Kafka " + l.kafkaVersion + ")"
	}
	if l.lost() {
		verdict = "**" + verdict + "**"
	}
	if l.limit > 0 {
		limit = formatNumber(l.limit)
	}
	return []string{l.label, formatNumber(l.odradek), kafka, verdict + l.caveats, limit}
}
