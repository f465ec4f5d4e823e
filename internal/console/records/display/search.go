package display

import (
	"bytes"
	"encoding/hex"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Search finds a term in fields, ignoring case. In a field shown as hex it also finds the bytes
// that the term spells, and in an integer field the number. A nil Search finds nothing. It is not
// safe for concurrent use.
type Search struct {
	term                  string
	folded, raw, haystack []byte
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
	return s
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
	return 0, 0
}

// fold overwrites buffer with data in lower case. Unlike bytes.ToLower it preserves every index.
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
