package records

import (
	"bytes"
	"encoding/hex"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// nestingMax is how often a search decodes escapes, for JSON in a JSON string in JSON, and so on.
const nestingMax = 6

// nestedEscape matches the escapes that make a decoded term worth decoding again. The others are
// more likely to be part of a Windows path.
var nestedEscape = regexp.MustCompile(`\\[u"/\\]`)

// textSearch finds a term in fields, ignoring case, JSON's escapes and its optional white space. In
// a field shown as hex it also matches the term as hexadecimal bytes, and in an integer field as a
// number. A nil textSearch finds nothing. It is not safe for concurrent use.
type textSearch struct {
	term string
	raw  []byte
	// patterns has the folded term as typed, and after each decoding of its escapes.
	patterns []pattern
	// haystack and unescaped are reused between fields.
	haystack  []byte
	unescaped [nestingMax][]byte
}

// newTextSearch returns nil if the term is empty.
func newTextSearch(term string) *textSearch {
	if term == "" {
		return nil
	}
	s := &textSearch{term: term}
	if raw, err := parseHex(term); err == nil {
		s.raw = raw
	}
	spelling := []byte(term)
	for depth := range nestingMax + 1 {
		folded := foldCase(nil, spelling)
		s.patterns = append(s.patterns, pattern{folded})
		if tokens := jsonPattern(folded); len(tokens) > 0 {
			s.patterns = append(s.patterns, tokens)
		}
		decoded, _ := unescape(nil, spelling)
		if len(decoded) == len(spelling) || depth > 0 && !nestedEscape.Match(spelling) {
			break
		}
		spelling = decoded
	}
	return s
}

// parseHex decodes hexadecimal digits, ignoring white space and a leading 0x.
func parseHex(text string) ([]byte, error) {
	return hex.DecodeString(strings.TrimPrefix(strings.Join(strings.Fields(text), ""), "0x"))
}

// In reports whether a field matches.
func (s *textSearch) In(data []byte, format DisplayFormat) bool {
	_, to := s.find(data, format)
	return to > 0
}

// find returns the range [from, to) of the first match, or zeros.
func (s *textSearch) find(data []byte, format DisplayFormat) (from, to int) {
	switch {
	case s == nil:
		return 0, 0
	case (format == FormatSigned || format == FormatUnsigned) && integer(data, format) != "":
		if integer(data, format) == s.term {
			return 0, len(data)
		}
		return 0, 0
	case format == FormatHex && len(s.raw) > 0:
		if at := bytes.Index(data, s.raw); at >= 0 {
			return at, at + len(s.raw)
		}
	}
	return s.findText(data, nestingMax)
}

// findText searches data as it is, and then after decoding its escapes up to depth times. Data
// without a backslash takes one pass.
func (s *textSearch) findText(data []byte, depth int) (from, to int) {
	s.haystack = foldCase(s.haystack, data)
	for _, p := range s.patterns {
		if from, to = p.find(s.haystack); to > 0 {
			return from, to
		}
	}
	if depth == 0 || bytes.IndexByte(data, '\\') < 0 {
		return 0, 0
	}
	depth--
	decoded, nested := unescape(s.unescaped[depth], data)
	if s.unescaped[depth] = decoded; !nested {
		depth = 0 // the remaining backslashes are text
	}
	from, to = s.findText(decoded, depth)
	return escapedIndex(data, from), escapedIndex(data, to)
}

// foldCase overwrites buffer with data in lower case. Unlike bytes.ToLower, it never changes a
// character's length, so an index into the result is also valid for data. It does not normalize
// Unicode, and the Turkish dotted and dotless I do not match i.
func foldCase(buffer, data []byte) []byte {
	buffer = slices.Grow(buffer[:0], len(data))[:len(data)]
	var union byte
	for i, b := range data {
		if union |= b; b-'A' < 26 {
			b += 'a' - 'A'
		}
		buffer[i] = b
	}
	for i := 0; union >= utf8.RuneSelf && i < len(data); {
		r, size := utf8.DecodeRune(data[i:])
		if size > 1 {
			if r == 'ς' { // Σ has two lower-case forms
				r = 'σ'
			}
			if lower := unicode.ToLower(r); utf8.RuneLen(lower) == size {
				utf8.EncodeRune(buffer[i:], lower)
			}
		}
		i += size
	}
	return buffer
}
