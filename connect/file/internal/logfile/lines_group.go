package logfile

import "regexp"

// Grouping defines multi-line records. In the zero Grouping, each line is a record.
type Grouping struct {
	// Pattern matches the first line of a record or, if Continuation is set, its other lines.
	Pattern            *regexp.Regexp
	Continuation       bool
	MaxLines, MaxBytes int
}

// LineGroup collects the lines of one record.
type LineGroup struct {
	Grouping
	text  []byte
	lines int
}

// Empty reports whether the group has no line.
func (g *LineGroup) Empty() bool { return g.lines == 0 }

// EndBefore returns the collected record, and empties the group, if next cannot be added. The
// record is Continued if only a bound keeps next out of it.
func (g *LineGroup) EndBefore(next Line) (record Line, ended bool) {
	if g.Empty() {
		return Line{}, false
	}
	continues := g.Pattern.MatchString(next.Text) == g.Continuation
	if continues && !next.Continued && g.lines < g.MaxLines &&
		len(g.text)+1+len(next.Text) <= g.MaxBytes {
		return Line{}, false
	}
	return Line{Text: g.Take().Text, Continued: continues}, true
}

// Add adds a line after EndBefore. It returns false if the line is a record by itself.
func (g *LineGroup) Add(line Line) bool {
	if g.Pattern == nil || line.Continued {
		return false
	}
	if g.lines++; g.lines > 1 {
		g.text = append(g.text, '\n')
	}
	g.text = append(g.text, line.Text...)
	return true
}

// Take returns the collected lines, joined with LF, and empties the group.
func (g *LineGroup) Take() Line {
	record := Line{Text: string(g.text)}
	g.text, g.lines = g.text[:0], 0
	return record
}
