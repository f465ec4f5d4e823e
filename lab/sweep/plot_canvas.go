package sweep

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"strings"
	"unicode/utf8"

	"odradek/core/base/readable"
)

// Text styles. They are attributes, because some tools that import SVG ignore style sheets.
const (
	titleStyle   = `font-size="18" font-weight="600"`
	headingStyle = `font-size="13" font-weight="600"`
	mutedStyle   = `fill="#57606a"`
	centredStyle = mutedStyle + ` text-anchor="middle"`
	rightStyle   = mutedStyle + ` text-anchor="end"`
)

// characterWidth is a generous estimate for the default font size, in pixels.
const characterWidth = 7

// seriesStyles uses colours that readers with colour blindness can tell apart.
var seriesStyles = [seriesMax]struct{ colour, shape string }{
	{"#0072b2", "M-4 0a4 4 0 1 0 8 0a4 4 0 1 0-8 0"},
	{"#d55e00", "M-3.5-3.5h7v7h-7z"},
	{"#009e73", "M0-4.5l4.5 8h-9z"},
	{"#cc79a7", "M0-5l5 5-5 5-5-5z"},
	{"#e69f00", "M0 4.5l4.5-8h-9z"},
	{"#56b4e9", "M4.5 0l-8 4.5v-9z"},
	{"#24292f", "M-4.5 0l8 4.5v-9z"},
	{"#8c6d31", "M-4-4h8l-8 8h8z"},
	{"#6f42c1", "M-4-4v8l8-8v8z"},
}

// canvas collects SVG elements.
type canvas struct{ bytes.Buffer }

func (c *canvas) printf(format string, args ...any) { fmt.Fprintf(c, format+"\n", args...) }

func (c *canvas) text(x, y float64, style, text string) {
	c.printf(`<text x="%.1f" y="%.1f" %s>%s</text>`, x, y, style, escapeXML(text))
}

func (c *canvas) line(x1, y1, x2, y2 float64, colour string) {
	c.printf(`<path d="M%.1f %.1fL%.1f %.1f" stroke="%s"/>`, x1, y1, x2, y2, colour)
}

func (c *canvas) marker(x, y float64, p Point) {
	style := seriesStyles[p.Series]
	fill := style.colour
	if p.Hollow {
		fill = "#fff"
	}
	c.printf(`<path transform="translate(%.1f %.1f) scale(.85)" d="%s" fill="%s" stroke="%s">`+
		`<title>%s</title></path>`, x, y, style.shape, fill, style.colour, escapeXML(p.Tooltip))
}

// paragraph writes wrapped text below y, and returns the baseline of its last line.
func (c *canvas) paragraph(x, y, width float64, text string) float64 {
	line := ""
	for word := range strings.FieldsSeq(text) {
		if line != "" && textWidth(line+word) > width {
			y += lineHeight
			c.text(x, y, mutedStyle, line)
			line = ""
		}
		line += word + " "
	}
	y += lineHeight
	c.text(x, y, mutedStyle, line)
	return y
}

func textWidth(text string) float64 {
	return characterWidth * float64(utf8.RuneCountInString(text))
}

func escapeXML(text string) string {
	var escaped strings.Builder
	_ = xml.EscapeText(&escaped, []byte(readable.Line(text))) // a Builder does not fail
	return escaped.String()
}
