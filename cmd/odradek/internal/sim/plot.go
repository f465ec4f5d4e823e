package sim

import (
	"fmt"
	"strings"
)

// The size of a chart, in characters. plotMargin is the width of the labels to its left.
const (
	plotColumns = 64
	plotMargin  = 6
	plotRows    = 5
)

// plotArea draws the rows of an area chart with block characters, without its horizontal axis.
// value returns the height of a column, from 0 to top. The labels go next to the lowest and the
// highest row.
func plotArea(top int, bottomLabel, topLabel string, value func(column int) int) string {
	blocks := []rune(" ▁▂▃▄▅▆▇█")
	levels, top := len(blocks)-1, max(top, 1)
	var b strings.Builder
	for row := plotRows - 1; row >= 0; row-- {
		line := make([]rune, plotColumns)
		for column := range line {
			height := (value(column)*plotRows*levels + top/2) / top
			line[column] = blocks[max(0, min(levels, height-row*levels))]
		}
		label := map[int]string{0: bottomLabel, plotRows - 1: topLabel}[row]
		fmt.Fprintf(&b, "%*s │%s\n", plotMargin, label, strings.TrimRight(string(line), " "))
	}
	return b.String()
}
