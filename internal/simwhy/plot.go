package simwhy

import (
	"fmt"
	"strings"

	"odradek/core/kafka"
	"odradek/sim/page"
)

// The size of the text plot, in characters.
const plotColumns, plotRows = 64, 5

// plot draws the likelihood from time 0 to p.Until, with the letters of the needed faults below it.
// Of several letters in one column, the later ones move to the right.
func plot(points []Point, p *page.Analysis) string {
	blocks := []rune(" ▁▂▃▄▅▆▇█")
	levels := len(blocks) - 1
	var b strings.Builder
	for row := plotRows - 1; row >= 0; row-- {
		line := make([]rune, plotColumns)
		for column := range line {
			at := p.Until * kafka.Instant(column) / (plotColumns - 1)
			height := (interpolate(points, at)*plotRows*levels + certain/2) / certain
			line[column] = blocks[max(0, min(levels, height-row*levels))]
		}
		label := map[int]string{0: "0%", plotRows - 1: "100%"}[row]
		fmt.Fprintf(&b, "%6s │%s\n", label, strings.TrimRight(string(line), " "))
	}
	axis := ""
	for _, m := range p.Needs {
		column := int((min(m.To, p.Until)*(plotColumns-1) + p.Until - 1) / p.Until)
		axis += strings.Repeat("-", max(0, column-len(axis))) + m.Label
	}
	axis += strings.Repeat("-", max(0, plotColumns-len(axis)))
	fmt.Fprintf(&b, "%6s └%s\n", "", strings.ReplaceAll(axis, "-", "─"))
	fmt.Fprintf(&b, "%8s0s%*s", "", plotColumns-2, clock(p.Until))
	if end := points[len(points)-1].At; p.Until < end {
		fmt.Fprintf(&b, "  (fails at %s)", clock(end))
	}
	return b.String() + "\n"
}

// interpolate returns the likelihood at a time, on the line between the nearest points.
func interpolate(points []Point, at kafka.Instant) int {
	for i, b := range points[1:] {
		if a := points[i]; at < b.At {
			rise := kafka.Instant(b.Likelihood() - a.Likelihood())
			return a.Likelihood() + int(rise*(at-a.At)/(b.At-a.At))
		}
	}
	return certain
}
