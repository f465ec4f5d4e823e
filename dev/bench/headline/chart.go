package main

import (
	"fmt"
	"html"
	"math"
	"strings"
)

// The layout of the chart, in pixels.
const (
	chartWidth  = 960
	margin      = 16
	labelsRight = 490
	// The bars leave room for a verdict on each side.
	barsLeft, barsRight = labelsRight + 90, chartWidth - 95
	headHeight          = 76
	lineHeight          = 22
	barHeight           = 14
	footHeight          = 34
)

// chartStyle paints a background, so that the chart is also readable on a page whose colour scheme
// is not the system's. Blue and orange differ for most colour-blind readers.
const chartStyle = `<style>
text { font-family: sans-serif; font-size: 12px; fill: #1f2328 }
.title { font-size: 15px; font-weight: bold }
.back { fill: #ffffff }
.grid { stroke: #d1d9e0 }
.axis { stroke: #1f2328 }
.won { fill: #0969da }
.lost { fill: #bc4c00; font-weight: bold }
@media (prefers-color-scheme: dark) {
  text { fill: #e6edf3 }
  .back { fill: #0d1117 }
  .grid { stroke: #3d444d }
  .axis { stroke: #e6edf3 }
  .won { fill: #4493f8 }
  .lost { fill: #f0883e }
}
</style>
`

// canvas draws on a logarithmic axis from 2^low to 2^high.
type canvas struct {
	strings.Builder
	low, high int
}

// chart returns an SVG image with a bar for the advantage of each line that has one.
func chart(lines []line) string {
	lines = compared(lines)
	c := &canvas{low: -1, high: 1}
	for _, l := range lines {
		c.low = min(c.low, int(math.Floor(math.Log2(l.advantage()))))
		c.high = max(c.high, int(math.Ceil(math.Log2(l.advantage()))))
	}
	kafka, mixed := kafkaTitle(lines)
	title := "Odradek compared with " + kafka
	bottom := headHeight + len(lines)*lineHeight
	fmt.Fprintf(c, `<svg xmlns="http://www.w3.org/2000/svg" width="%[1]d" height="%[2]d" `+
		`viewBox="0 0 %[1]d %[2]d" role="img">`+"\n", chartWidth, bottom+footHeight)
	fmt.Fprintf(c, "<title>%s</title>\n%s", html.EscapeString(title), chartStyle)
	c.rect("back", 0, 0, chartWidth, bottom+footHeight)
	c.text("title", "start", margin, 26, title)
	c.text("", "start", margin, 45, "Three nodes, unless stated otherwise. The scale is logarithmic.")
	c.text("lost", "end", c.x(1)-8, headHeight-10, "Odradek is worse")
	c.text("won", "start", c.x(1)+8, headHeight-10, "Odradek is better")
	c.grid(bottom)
	for i, l := range lines {
		c.bar(l, headHeight+i*lineHeight, mixed)
	}
	c.vertical("axis", c.x(1), bottom)
	c.WriteString("</svg>\n")
	return c.String()
}

// x returns the position of an advantage.
func (c *canvas) x(advantage float64) int {
	share := (math.Log2(advantage) - float64(c.low)) / float64(c.high-c.low)
	return barsLeft + int(math.Round(share*(barsRight-barsLeft)))
}

// grid draws lines at powers of two, and skips some if their labels would overlap.
func (c *canvas) grid(bottom int) {
	const intervalsMax = 8
	step := (c.high-c.low-1)/intervalsMax + 1
	for exponent := c.low / step * step; exponent <= c.high; exponent += step {
		x := c.x(math.Ldexp(1, exponent))
		c.vertical("grid", x, bottom)
		c.text("", "middle", x, bottom+18, fmt.Sprint(1<<max(exponent, -exponent), "×"))
	}
}

func (c *canvas) bar(l line, top int, withVersion bool) {
	label := l.plainLabel()
	if withVersion {
		label += " (Kafka " + l.kafkaVersion + ")"
	}
	// The label would be too long with the caveats, so they take the free side of the axis.
	caveats := strings.TrimPrefix(l.caveats, "; ")
	baseline := top + lineHeight/2 + 4
	top += (lineHeight - barHeight) / 2
	one, end := c.x(1), c.x(l.advantage())
	if l.lost() {
		c.text("lost", "end", labelsRight, baseline, label)
		c.rect("lost", end, top, one-end, barHeight)
		c.text("lost", "end", end-6, baseline, l.verdict())
		c.text("", "start", one+6, baseline, caveats)
		return
	}
	c.text("", "end", labelsRight, baseline, label)
	c.rect("won", one, top, end-one, barHeight)
	c.text("", "start", end+6, baseline, l.verdict())
	c.text("", "end", one-6, baseline, caveats)
}

func (c *canvas) text(class, anchor string, x, y int, text string) {
	if text == "" {
		return
	}
	fmt.Fprintf(c, `<text class="%s" text-anchor="%s" x="%d" y="%d">%s</text>`+"\n",
		class, anchor, x, y, html.EscapeString(text))
}

func (c *canvas) rect(class string, x, y, width, height int) {
	fmt.Fprintf(c, `<rect class="%s" x="%d" y="%d" width="%d" height="%d"/>`+"\n",
		class, x, y, width, height)
}

func (c *canvas) vertical(class string, x, bottom int) {
	fmt.Fprintf(c, `<line class="%s" x1="%d" y1="%d" x2="%[2]d" y2="%[4]d"/>`+"\n",
		class, x, headHeight, bottom)
}
