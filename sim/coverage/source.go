package coverage

import "strings"

// mark is the prefix of the directive that explains an unreached block.
const mark = "//sim:unreached"

// source is a Go file. It must be formatted by gofmt, because the end of a block is found from the
// indentation.
type source struct {
	lines   []string
	reasons []reason
}

// reason is a directive and the lines that it covers, [from, to).
type reason struct {
	line, from, to int
	text           string
	used           bool
}

func newSource(text string) *source {
	s := &source{lines: strings.Split(text, "\n")}
	for i, line := range s.lines {
		before, after, marked := strings.Cut(line, mark)
		if !marked || strings.Contains(before, "//") || strings.Contains(before, "`") ||
			strings.Contains(before, `"`) && !strings.HasSuffix(strings.TrimSpace(before), "{") {
			continue
		}
		opens := i
		for opens+1 < len(s.lines) && strings.HasPrefix(strings.TrimSpace(s.lines[opens]), "//") {
			opens++
		}
		s.reasons = append(s.reasons, reason{line: i + 1, from: opens + 1, to: s.blockEnd(opens) + 1,
			text: strings.TrimSpace(after)})
	}
	return s
}

// blockEnd returns the index of the first non-blank line after line opens that is not indented more
// deeply than that line.
func (s *source) blockEnd(opens int) int {
	depth := indent(s.lines[opens])
	for i := opens + 1; i < len(s.lines); i++ {
		if strings.TrimSpace(s.lines[i]) != "" && indent(s.lines[i]) <= depth {
			return i
		}
	}
	return len(s.lines)
}

func indent(line string) int { return len(line) - len(strings.TrimLeft(line, "\t")) }

// code returns the number and text of a block's first line of code.
func (s *source) code(b Block) (number int, text string) {
	if b.From > len(s.lines) {
		return b.From, ""
	}
	first := s.lines[b.From-1]
	rest := strings.TrimPrefix(first[min(len(first), b.FromColumn-1):], "{")
	if rest = uncommented(rest); rest != "" {
		return b.From, rest
	}
	for i := b.From; i < min(b.To, len(s.lines)); i++ {
		if text := uncommented(s.lines[i]); text != "" {
			return i + 1, text
		}
	}
	return b.From, uncommented(first)
}

// uncommented returns the trimmed line, or "" if it is a comment.
func uncommented(line string) string {
	line = strings.TrimSpace(line)
	if strings.HasPrefix(line, "//") {
		return ""
	}
	return line
}

// reasonFor returns the text of the directive that covers a line, or "".
func (s *source) reasonFor(line int) string {
	text := ""
	for i := range s.reasons {
		if r := &s.reasons[i]; line >= r.from && line < r.to {
			r.used, text = true, r.text
		}
	}
	return text
}
