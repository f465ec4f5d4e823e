package records

import (
	"bytes"
	"encoding/hex"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// unicodeEscapeBytes is the length of an escape such as \u00f6.
const unicodeEscapeBytes = 6

// unescape overwrites buffer with data in which JSON's escapes are decoded once. Anything else,
// including a malformed escape, is copied, so data can be a fragment or a log line with JSON in it.
// nested reports whether a quote was escaped, as it is if a string contains JSON with strings.
func unescape(buffer, data []byte) (decoded []byte, nested bool) {
	decoded = buffer[:0]
	for {
		at := bytes.IndexByte(data, '\\')
		if at < 0 {
			return append(decoded, data...), nested
		}
		r, size := decodeEscape(data[at:])
		decoded = utf8.AppendRune(append(decoded, data[:at]...), r)
		data, nested = data[at+size:], nested || r == '"'
	}
}

// escapedIndex converts an index into the result of unescape to an index into its input.
func escapedIndex(data []byte, index int) (at int) {
	for index > 0 {
		if data[at] == '\\' {
			r, size := decodeEscape(data[at:])
			at, index = at+size, index-utf8.RuneLen(r)
		} else {
			at, index = at+1, index-1
		}
	}
	return at
}

// decodeEscape decodes the escape at the start of data. It returns the backslash itself if the
// escape is malformed or is half of a surrogate pair.
func decodeEscape(data []byte) (r rune, size int) {
	if len(data) > 1 {
		if i := strings.IndexByte(`"\/bfnrt`, data[1]); i >= 0 {
			return rune("\"\\/\b\f\n\r\t"[i]), 2
		}
	}
	if r = codeUnit(data); utf16.IsSurrogate(r) {
		if r = utf16.DecodeRune(r, codeUnit(data[unicodeEscapeBytes:])); r != utf8.RuneError {
			return r, 2 * unicodeEscapeBytes
		}
	} else if r >= 0 {
		return r, unicodeEscapeBytes
	}
	return '\\', 1
}

// codeUnit returns the value of the \u escape at the start of data, or -1.
func codeUnit(data []byte) rune {
	if len(data) < unicodeEscapeBytes || data[0] != '\\' || data[1] != 'u' {
		return -1
	}
	var unit [2]byte
	if _, err := hex.Decode(unit[:], data[2:unicodeEscapeBytes]); err != nil {
		return -1
	}
	return rune(unit[0])<<8 | rune(unit[1])
}
