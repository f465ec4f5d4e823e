package sweep

import (
	"cmp"
	"fmt"
	"slices"
)

// seriesMax and labelsMax are the most series and horizontal positions that a Figure may have.
const (
	seriesMax = 9
	labelsMax = 50
)

// Dimensions, in pixels.
const (
	plotMargin   = 24
	lineHeight   = 18
	axisWidth    = 52
	areaWidthMin = 250
	areaHeight   = 170
	areaTop      = 48
	panelHeight  = areaTop + areaHeight + 46
	// seriesShift separates the series horizontally, so that equal values do not hide each other.
	seriesShift = 8
)

// Figure is a self-contained SVG image of means with error bars: a grid of panels that share a
// horizontal axis and a legend. Series differ in both colour and marker shape, so that the image
// stays readable in greyscale.
type Figure struct {
	Title string
	// Caption has the paragraphs below the panels.
	Caption []string
	// XTitle and XLabels describe the horizontal axis. XValues has the number that each label stands
	// for, or is nil for categories, which are not joined by lines.
	XTitle  string
	XLabels []string
	XValues []float64
	// Series has at least one name. A single series gets no legend.
	Series []string
	Panels []Panel
}

// Panel is the chart of one measure.
type Panel struct {
	Title  string
	Points []Point
}

// Point is a mean. Without an interval, Low and High equal Mean. None may be negative.
type Point struct {
	// Series and X are indexes of Figure.Series and Figure.XLabels.
	Series, X       int
	Mean, Low, High float64
	// Hollow marks a point that the caption qualifies.
	Hollow  bool
	Tooltip string
}

// drawing is a figure with its layout.
type drawing struct {
	Figure
	canvas
	areaWidth float64
	// places has the position of each label, from 0 to 1.
	places []float64
}

// SVG renders the figure.
func (f Figure) SVG() []byte {
	d := &drawing{Figure: f}
	d.layOutLabels()
	columns := d.columns()
	panelWidth := axisWidth + d.areaWidth + plotMargin
	width := max(plotMargin+float64(columns)*panelWidth, 2*plotMargin+1.6*textWidth(f.Title))
	d.text(plotMargin, plotMargin+12, titleStyle, f.Title)
	y := d.legend(plotMargin+16, width)
	for row := range slices.Chunk(f.Panels, columns) {
		for column, panel := range row {
			left := plotMargin + axisWidth + float64(column)*panelWidth
			d.printf(`<g transform="translate(%.1f %.1f)">`, left, y+areaTop)
			d.panel(panel)
			d.printf(`</g>`)
		}
		y += panelHeight
	}
	y += lineHeight / 2
	for _, paragraph := range f.Caption {
		y = d.paragraph(plotMargin, y, width-2*plotMargin, paragraph)
	}
	return fmt.Appendf(nil, document, width, y+plotMargin, escapeXML(f.Title), d.Bytes())
}

const document = `<svg xmlns="http://www.w3.org/2000/svg" width="%.0[1]f" height="%.0[2]f"
 viewBox="0 0 %.0[1]f %.0[2]f" role="img" font-family="Helvetica, Arial, sans-serif" font-size="12"
 fill="#24292f" stroke-width="1.3">
<title>%[3]s</title>
<rect width="100%%" height="100%%" fill="#fff"/>
%[4]s</svg>
`

// layOutLabels makes the panels wide enough for their labels and markers.
func (d *drawing) layOutLabels() {
	slot := float64(seriesShift * (len(d.Series) + 1))
	for _, label := range d.XLabels {
		slot = max(slot, textWidth(label)+characterWidth)
	}
	count := float64(len(d.XLabels))
	d.areaWidth = max(areaWidthMin, slot*count, textWidth(d.XTitle))
	places, toScale := spread(len(d.XLabels), d.XValues, 0.8*slot/(d.areaWidth*(1-1/count)))
	d.places = places
	if len(d.XValues) > 2 && !toScale {
		d.XTitle += " (not to scale)"
	}
}

func (d *drawing) columns() int {
	switch {
	case d.areaWidth > 2*areaWidthMin:
		return 1
	case len(d.Panels) == 4:
		return 2
	}
	return min(len(d.Panels), 3)
}

// legend draws the series' names below y, and returns the baseline of its last line.
func (d *drawing) legend(y, width float64) float64 {
	if len(d.Series) == 1 {
		return y
	}
	x := width
	for i, name := range d.Series {
		needed := textWidth(name) + 36
		if x+needed > width {
			x = plotMargin
			y += lineHeight + 4
		}
		d.marker(x+5, y-4, Point{Series: i, Tooltip: name})
		d.text(x+16, y, "", name)
		x += needed
	}
	return y
}

// panel draws a chart. The origin is the top left corner of its plotting area.
func (d *drawing) panel(p Panel) {
	a := newAxis(p.Points)
	if a.logarithmic {
		p.Title += ", log scale"
	}
	d.text(-axisWidth, -16, headingStyle, p.Title)
	if len(p.Points) == 0 {
		d.text(d.areaWidth/2, areaHeight/2, centredStyle, "not measured")
		return
	}
	for _, tick := range a.ticks {
		y := heightOf(a, tick)
		d.line(0, y, d.areaWidth, y, "#eaeef2")
		d.text(-8, y+4, rightStyle, tickLabel(tick))
	}
	d.line(0, areaHeight, d.areaWidth, areaHeight, "#8c959f")
	for i, label := range d.XLabels {
		d.text(d.places[i]*d.areaWidth, areaHeight+20, centredStyle, label)
	}
	d.text(d.areaWidth/2, areaHeight+38, centredStyle, d.XTitle)
	if d.XValues != nil {
		d.join(a, p.Points)
	}
	for _, point := range p.Points {
		d.point(a, point)
	}
}

// join connects the neighbours within each series. A missing point interrupts the line.
func (d *drawing) join(a axis, points []Point) {
	order := slices.Sorted(slices.Values(d.places))
	rank := func(p Point) int { return slices.Index(order, d.places[p.X]) }
	sorted := slices.SortedFunc(slices.Values(points), func(p, q Point) int {
		return cmp.Or(p.Series-q.Series, rank(p)-rank(q))
	})
	for i, to := range sorted[1:] {
		from := sorted[i]
		if from.Series == to.Series && rank(from)+1 == rank(to) {
			d.line(d.xOf(from), heightOf(a, from.Mean), d.xOf(to), heightOf(a, to.Mean),
				seriesStyles[to.Series].colour)
		}
	}
}

func (d *drawing) point(a axis, p Point) {
	x := d.xOf(p)
	if p.Low < p.High {
		colour := seriesStyles[p.Series].colour
		low := heightOf(a, p.Low)
		high := heightOf(a, p.High)
		d.line(x, low, x, high, colour)
		d.line(x-4, low, x+4, low, colour)
		d.line(x-4, high, x+4, high, colour)
	}
	d.marker(x, heightOf(a, p.Mean), p)
}

func (d *drawing) xOf(p Point) float64 {
	fromCentre := float64(p.Series) - float64(len(d.Series)-1)/2
	return d.places[p.X]*d.areaWidth + fromCentre*seriesShift
}

func heightOf(a axis, value float64) float64 { return areaHeight * (1 - a.fraction(value)) }
