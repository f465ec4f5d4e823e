package main

import (
	"fmt"
	"strings"
)

// The markers around the table in pageFile.
const (
	beginMarker = "<!-- begin of make headline -->\n"
	endMarker   = "<!-- end of make headline -->\n"
)

// replaceTable replaces the text between the markers.
func replaceTable(page, table string) (string, error) {
	before, rest, _ := strings.Cut(page, beginMarker)
	_, after, found := strings.Cut(rest, endMarker)
	if !found {
		return "", fmt.Errorf("%s must have the lines %q and %q", pageFile,
			strings.TrimSpace(beginMarker), strings.TrimSpace(endMarker))
	}
	return before + beginMarker + "\n" + table + "\n" + endMarker + after, nil
}

// table returns the lines in Markdown, followed by their machines.
func table(lines []line) string {
	var out strings.Builder
	title, mixed := kafkaTitle(lines)
	fmt.Fprintf(&out, "| [Measurement](#method) | Odradek | %s | Odradek is | Limit |\n", title)
	out.WriteString("|---|---|---|---|---|\n")
	for _, l := range lines {
		fmt.Fprintf(&out, "| %s |\n", strings.Join(cells(l, mixed), " | "))
	}
	out.WriteString("\nThe limit is that of the disk, or of the codec and the cipher alone. " +
		"The [raw results](headline.json) are from:\n\n")
	for _, machine := range distinct(lines, func(l line) string { return l.machine }) {
		fmt.Fprintf(&out, "- %s\n", machine)
	}
	return out.String()
}

func cells(l line, withVersion bool) []string {
	label := strings.Replace(l.label, "]", "]("+l.link+")", 1)
	kafka, verdict, limit := formatNumber(l.kafka), l.verdict(), "-"
	if withVersion {
		kafka += " (Kafka " + l.kafkaVersion + ")"
	}
	if l.lost() {
		verdict = "**" + verdict + "**"
	}
	if l.degraded {
		verdict += "; an ISR was not full"
	}
	if l.limit > 0 {
		limit = formatNumber(l.limit)
	}
	return []string{label, formatNumber(l.odradek), kafka, verdict, limit}
}
