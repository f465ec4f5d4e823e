package jsonschema

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
	"time"

	"github.com/dlclark/regexp2"
	library "github.com/santhosh-tekuri/jsonschema/v6"
)

const (
	instructionsMax      = 1_000_000 // of all patterns of a schema
	backtrackingBytesMax = 10_000

	// spaces is \s of ECMA-262, without the brackets.
	spaces = `\t-\r\p{Z}\x{FEFF}`
)

// patterns compiles the regular expressions of one schema.
type patterns struct {
	meter        *meter
	known        map[string]*pattern
	instructions int
}

// pattern is an ECMA-262 regular expression. It runs on RE2, in linear time, unless it needs
// lookaround, backreferences or large counts.
type pattern struct {
	text         string
	meter        *meter
	linear       *regexp.Regexp
	size         int
	prefix       string // what every matching string begins with
	backtracking *regexp2.Regexp
}

func (ps *patterns) compile(text string) (_ library.Regexp, err error) {
	if p := ps.known[text]; p != nil {
		return p, nil
	}
	p := &pattern{text: text, meter: ps.meter, size: len(text)}
	translated := translate(text)
	tree, unsupported := syntax.Parse(translated, syntax.Perl)
	if unsupported == nil {
		p.size, p.prefix = programSize(tree), anchoredPrefix(tree)
	}
	switch ps.instructions += p.size; {
	case ps.instructions > instructionsMax:
		err = fmt.Errorf("the schema's patterns exceed %d instructions", instructionsMax)
	case unsupported == nil:
		p.linear, err = regexp.Compile(translated)
	case len(text) > backtrackingBytesMax:
		err = fmt.Errorf("a pattern that RE2 cannot run is limited to %d bytes", backtrackingBytesMax)
	default:
		p.backtracking, err = regexp2.Compile(text, regexp2.ECMAScript|regexp2.Unicode)
		if err == nil {
			p.backtracking.MatchTimeout = backtrackingMax
		}
	}
	if err != nil {
		return nil, err
	}
	ps.known[text] = p
	return p, nil
}

func (p *pattern) String() string { return p.text }

// overlaps reports whether a string may match both patterns.
func (p *pattern) overlaps(q *pattern) bool {
	return strings.HasPrefix(p.prefix, q.prefix) || strings.HasPrefix(q.prefix, p.prefix)
}

// MatchString must run in graph.metered.
func (p *pattern) MatchString(s string) bool {
	p.meter.charge(1 + len(s)*p.size/256)
	if p.linear != nil {
		return p.linear.MatchString(s)
	}
	start := time.Now()
	matched, err := p.backtracking.MatchString(s)
	if p.meter.backtracking += time.Since(start); err != nil ||
		p.meter.backtracking > backtrackingMax {
		panic(abort{fmt.Errorf("%w %.200q", errBacktracking, p.text)})
	}
	return matched
}

// translate rewrites what ECMA-262 and RE2 read differently. RE2 rejects what has no equivalent.
func translate(text string) string {
	var out strings.Builder
	for inClass := false; text != ""; {
		n, replacement := 1, ""
		switch c := text[0]; {
		case c == '\\' && len(text) > 1:
			n, replacement = translateEscape(text, inClass)
		case c == '[' && inClass:
			replacement = `\[`
		case strings.HasPrefix(text, "[]"):
			n, replacement = 2, `[^\x00-\x{10FFFF}]`
		case strings.HasPrefix(text, "[^]"):
			n, replacement = 3, `(?s:.)`
		case c == '[' || c == ']':
			inClass = c == '['
		case c == '.' && !inClass:
			replacement = `[^\n\r\x{2028}\x{2029}]`
		}
		if replacement == "" {
			replacement = text[:n]
		}
		out.WriteString(replacement)
		text = text[n:]
	}
	return out.String()
}

// translateEscape returns the length of the escape that text begins with, and any replacement.
func translateEscape(text string, inClass bool) (int, string) {
	switch c := text[1]; {
	case c == 's' && inClass:
		return 2, spaces
	case c == 's':
		return 2, "[" + spaces + "]"
	case c == 'S' && !inClass:
		return 2, "[^" + spaces + "]"
	case strings.HasPrefix(text, `\u{`):
		return 2, `\x`
	case c == 'u' && len(text) >= 6:
		var high, low rune
		if n, _ := fmt.Sscanf(text[:min(len(text), 12)], `\u%4x\u%4x`, &high, &low); n == 2 &&
			len(text) >= 12 && high>>10 == 0xD800>>10 && low>>10 == 0xDC00>>10 {
			return 12, fmt.Sprintf(`\x{%X}`, 0x10000+high&0x3FF<<10+low&0x3FF)
		}
		return 6, `\x{` + text[2:6] + "}"
	}
	return 2, ""
}

// programSize estimates the instructions of a pattern, in which RE2 expands counted repetitions.
func programSize(tree *syntax.Regexp) int {
	size := 1
	if tree.Op == syntax.OpLiteral {
		size = len(tree.Rune)
	}
	for _, sub := range tree.Sub {
		size += programSize(sub)
	}
	return size * max(1, tree.Min, tree.Max)
}

func anchoredPrefix(tree *syntax.Regexp) string {
	if tree.Op == syntax.OpConcat && len(tree.Sub) > 1 && tree.Sub[0].Op == syntax.OpBeginText &&
		tree.Sub[1].Op == syntax.OpLiteral && tree.Sub[1].Flags&syntax.FoldCase == 0 {
		return string(tree.Sub[1].Rune)
	}
	return ""
}
