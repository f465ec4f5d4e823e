package textplot

import (
	"fmt"
	"strings"
)

// The size of a chart, in characters. Margin is the width of the labels to its left.
const (
	Columns = 64
	Margin  = 6
	rows    = 5
)

// Area draws the rows of an area chart, without its horizontal axis. value returns the height of a
// column, from 0 to top. The labels go next to the lowest and the highest row.
func Area(top int, bottomLabel, topLabel string, value func(column int) int) string {
	blocks := []rune(" ▁▂▃▄▅▆▇█")
	levels, top := len(blocks)-1, max(top, 1)
	var b strings.Builder
	for row := rows - 1; row >= 0; row-- {
		line := make([]rune, Columns)
		for column := range line {
			height := (value(column)*rows*levels + top/2) / top
			line[column] = blocks[max(0, min(levels, height-row*levels))]
		}
		label := map[int]string{0: bottomLabel, rows - 1: topLabel}[row]
		fmt.Fprintf(&b, "%*s │%s\n", Margin, label, strings.TrimRight(string(line), " "))
	}
	return b.String()
}
