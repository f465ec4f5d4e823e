package logfile

import (
	"bytes"
	"unicode/utf8"
)

const (
	// LineLookahead is how many bytes beyond its limit Next needs to make progress.
	LineLookahead = 8
	// MinLineLimit is the smallest limit that Next supports.
	MinLineLimit = 16
)

// Line is a decoded line without its terminator.
type Line struct {
	Text string
	// Continued marks each piece of an overlong line except the last.
	Continued bool
}

// Padding returns the length of the NUL characters at the start of text. They are left by a
// writer that keeps its position when its file is truncated.
func (e Encoding) Padding(text []byte) int {
	if len(text) == 0 || text[0] != 0 {
		return 0
	}
	n := len(text) - len(bytes.TrimLeft(text, "\x00"))
	return n - n%e.Width()
}

// Next returns the first line of text and the number of bytes consumed, which is 0 if the line is
// incomplete. A line ends with LF, CRLF or CR or, if final is set, at the end of text. A line of
// more than limit bytes is split between characters.
func (e Encoding) Next(text []byte, limit int, final bool) (line Line, size int) {
	width := e.Width()
	limit -= limit % width
	end := e.indexTerminator(text[:min(len(text), limit+width)])
	switch {
	case end >= 0:
		size = end + width
		if e.unit(text[end:]) == '\r' {
			hasNext := len(text) >= size+width
			if !hasNext && !final {
				return Line{}, 0
			}
			if hasNext && e.unit(text[size:]) == '\n' {
				size += width
			}
		}
		return Line{Text: e.decode(text[:end])}, size
	case len(text) >= limit+width:
		for end = limit; end > limit-utf8.UTFMax && !e.startsCharacter(text[end:]); {
			end -= width
		}
		return Line{Text: e.decode(text[:end]), Continued: true}, end
	case final:
		return Line{Text: e.decode(text)}, len(text)
	}
	return Line{}, 0
}

func (e Encoding) indexTerminator(text []byte) int {
	if width := e.Width(); width > 1 {
		for i := 0; i+width <= len(text); i += width {
			if unit := e.unit(text[i:]); unit == '\n' || unit == '\r' {
				return i
			}
		}
		return -1
	}
	const step = 512 // keeps the search linear in a file that has no LF
	for start := 0; start < len(text); start += step {
		window := text[start:min(start+step, len(text))]
		window, _, found := bytes.Cut(window, []byte{'\n'})
		if i := bytes.IndexByte(window, '\r'); i >= 0 {
			return start + i
		}
		if found {
			return start + len(window)
		}
	}
	return -1
}
