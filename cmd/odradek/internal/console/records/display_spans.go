package records

import (
	"bytes"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// spansMax bounds the elements that a browser lays out for one field.
	spansMax = 40_000
	// indentMax keeps the output linear in the size of deeply nested JSON.
	indentMax = 24
)

type spans []Span

func (s *spans) add(class, text string) {
	if text != "" {
		*s = append(*s, Span{class, text})
	}
}

// addText adds data with escapes for invisible characters, and returns the number of bytes used.
func (s *spans) addText(class string, data []byte, multiline bool) (used int) {
	for used < len(data) && len(*s) < spansMax {
		n := runLength(data[used:], true, multiline)
		s.add(class, string(data[used:used+n]))
		used += n
		n = runLength(data[used:], false, multiline)
		s.add("escape", strings.Trim(strconv.QuoteToASCII(string(data[used:used+n])), `"`))
		used += n
	}
	return used
}

// editableText reports whether data is visible text that a textarea preserves.
func editableText(data []byte) bool { return runLength(data, true, true) == len(data) }

// runLength returns the length in bytes of the longest prefix of data whose characters are all
// visible or, if visible is false, all invisible.
func runLength(data []byte, visible, multiline bool) (n int) {
	for n < len(data) {
		r, size := utf8.DecodeRune(data[n:])
		printable := unicode.IsPrint(r) && (r != utf8.RuneError || size > 1) &&
			!unicode.Is(unicode.Other_Default_Ignorable_Code_Point, r)
		if (printable || multiline && (r == '\n' || r == '\t')) != visible {
			break
		}
		n += size
	}
	return n
}

// addJSON indents a prefix of valid JSON, and returns the number of bytes used.
func (s *spans) addJSON(data []byte) (used int) {
	const space = " \t\r\n"
	depth := 0
	newline := func() string { return "\n" + strings.Repeat("  ", min(depth, indentMax)) }
	rest := bytes.TrimLeft(data, space)
	for len(rest) > 0 && len(*s) < spansMax {
		used = len(data) - len(rest)
		token := rest[:tokenLength(rest)]
		rest = bytes.TrimLeft(rest[len(token):], space)
		switch token[0] {
		case '{', '[':
			if len(rest) > 0 && (rest[0] == '}' || rest[0] == ']') {
				s.add("", string(token)+string(rest[:1]))
				rest = bytes.TrimLeft(rest[1:], space)
			} else {
				depth++
				s.add("", string(token)+newline())
			}
		case '}', ']':
			depth--
			s.add("", newline()+string(token))
		case ',':
			s.add("", ","+newline())
		case ':':
			s.add("", ": ")
		case '"':
			class := "string"
			if len(rest) > 0 && rest[0] == ':' {
				class = "name"
			}
			if n := s.addText(class, token, false); n < len(token) {
				return used + n
			}
		default:
			s.add("literal", string(token))
		}
	}
	return len(data) - len(rest)
}

func tokenLength(data []byte) int {
	if data[0] != '"' {
		if n := bytes.IndexAny(data, "{}[],: \t\r\n"); n >= 0 {
			return max(1, n)
		}
		return len(data)
	}
	for i := 1; i < len(data); i++ {
		switch data[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return len(data)
}
