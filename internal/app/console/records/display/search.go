package display

import (
	"bytes"
	"encoding/hex"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Search finds a term in fields, ignoring case. In a field shown as hex it also matches the term as
// hexadecimal bytes, and in an integer field as a number. A nil Search finds nothing. It is not
// safe for concurrent use.
type Search struct {
	term                  string
	folded, raw, haystack []byte
	// compact is the folded term without white space between JSON tokens, or nil if the term has no
	// such white space.
	compact []byte
}

// NewSearch returns nil if the term is empty.
func NewSearch(term string) *Search {
	if term == "" {
		return nil
	}
	s := &Search{term: term, folded: fold(nil, []byte(term))}
	if raw, err := ParseHex(term); err == nil {
		s.raw = raw
	}
	if compact := compactJSON(s.folded); len(compact) < len(s.folded) {
		s.compact = compact
	}
	return s
}

// compactJSON removes the white space between the tokens of a JSON fragment, which may start or end
// inside a string. It uses the first `":` (the end of a member's name) to tell which parts are
// inside strings, and returns a fragment without one unchanged.
func compactJSON(fragment []byte) (compact []byte) {
	before, _, found := bytes.Cut(fragment, []byte(`":`))
	if !found {
		return fragment
	}
	quotes := bytes.Count(before, []byte(`"`)) - bytes.Count(before, []byte(`\"`))
	inString, escaped := quotes%2 == 0, false
	for _, b := range fragment {
		if b == '"' && !escaped {
			inString = !inString
		}
		escaped = b == '\\' && !escaped
		if inString || b > ' ' {
			compact = append(compact, b)
		}
	}
	return compact
}

// ParseHex decodes hexadecimal digits, ignoring white space and a leading 0x.
func ParseHex(text string) ([]byte, error) {
	return hex.DecodeString(strings.TrimPrefix(strings.Join(strings.Fields(text), ""), "0x"))
}

// In reports whether a field matches.
func (s *Search) In(data []byte, format Format) bool {
	_, to := s.find(data, format)
	return to > 0
}

// find returns the range [from, to) of the first match, or zeros.
func (s *Search) find(data []byte, format Format) (from, to int) {
	switch {
	case s == nil:
		return 0, 0
	case (format == Signed || format == Unsigned) && integer(data, format) != "":
		if integer(data, format) == s.term {
			return 0, len(data)
		}
		return 0, 0
	case format == Hex && len(s.raw) > 0:
		if at := bytes.Index(data, s.raw); at >= 0 {
			return at, at + len(s.raw)
		}
	}
	s.haystack = fold(s.haystack, data)
	if at := bytes.Index(s.haystack, s.folded); at >= 0 {
		return at, at + len(s.folded)
	}
	if at := bytes.Index(s.haystack, s.compact); s.compact != nil && at >= 0 {
		return at, at + len(s.compact)
	}
	return 0, 0
}

// fold overwrites buffer with data in lower case. Unlike bytes.ToLower, it never changes a
// character's length, so an index into the result is also valid for data.
func fold(buffer, data []byte) []byte {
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
			if lower := unicode.ToLower(r); utf8.RuneLen(lower) == size {
				utf8.EncodeRune(buffer[i:], lower)
			}
		}
		i += size
	}
	return buffer
}
