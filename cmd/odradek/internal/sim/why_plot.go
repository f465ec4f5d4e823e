package sim

import (
	"fmt"
	"strings"

	"odradek/core/kafka"
	"odradek/sim/page"
)

// plotLikelihood draws the likelihood from time 0 to p.Until, with the letters of the needed faults
// below it. Of several letters in one column, the later ones move to the right.
func plotLikelihood(points []whyPoint, p *page.Analysis) string {
	var b strings.Builder
	b.WriteString(plotArea(certain, "0%", "100%", func(column int) int {
		return interpolate(points, p.Until*kafka.Instant(column)/(plotColumns-1))
	}))
	axis := ""
	for _, m := range p.Needs {
		column := int((min(m.To, p.Until)*(plotColumns-1) + p.Until - 1) / p.Until)
		axis += strings.Repeat("-", max(0, column-len(axis))) + m.Label
	}
	axis += strings.Repeat("-", max(0, plotColumns-len(axis)))
	fmt.Fprintf(&b, "%6s └%s\n", "", strings.ReplaceAll(axis, "-", "─"))
	fmt.Fprintf(&b, "%8s0s%*s", "", plotColumns-2, formatInstant(p.Until))
	if end := points[len(points)-1].At; p.Until < end {
		fmt.Fprintf(&b, "  (fails at %s)", formatInstant(end))
	}
	return b.String() + "\n"
}

// interpolate returns the likelihood at a time, on the line between the nearest points.
func interpolate(points []whyPoint, at kafka.Instant) int {
	for i, b := range points[1:] {
		if a := points[i]; at < b.At {
			rise := kafka.Instant(b.Likelihood() - a.Likelihood())
			return a.Likelihood() + int(rise*(at-a.At)/(b.At-a.At))
		}
	}
	return certain
}
