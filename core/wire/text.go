package wire

import (
	"encoding/binary"
	"unicode/utf8"
)

// replacement is the Unicode replacement character.
const replacement = "\uFFFD"

// DecodeText converts a protocol string to valid UTF-8, as Apache Kafka does. Valid input is
// returned as is. Otherwise the result is a copy with each malformed sequence replaced by U+FFFD.
// It is truncated to TextBytesMax, so that it fits in a response or a record.
//
// Source: Java's String(byte[], UTF_8), which Kafka uses for every protocol string.
func DecodeText(raw []byte) []byte {
	text := decodeText(raw)
	if len(text) <= TextBytesMax {
		return text
	}
	end := TextBytesMax
	for !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end]
}

// decodeText is DecodeText without truncation. The result may be three times as long as raw.
func decodeText(raw []byte) []byte {
	if isASCII(raw) || utf8.Valid(raw) {
		return raw
	}
	text := make([]byte, 0, len(raw)+4*len(replacement))
	for len(raw) > 0 {
		char, size := utf8.DecodeRune(raw)
		if char == utf8.RuneError && size == 1 {
			size = malformedBytes(raw)
			text = append(text, replacement...)
		} else {
			text = append(text, raw[:size]...)
		}
		raw = raw[size:]
	}
	return text
}

// isASCII reports whether all bytes are below 0x80, which is true of nearly every name. It uses
// overlapping loads of up to 8 bytes, so a typical string takes 1 or 2 ns.
func isASCII(raw []byte) bool {
	last := len(raw) - 1
	switch {
	case last >= 7:
		bits := binary.LittleEndian.Uint64(raw[last-7:])
		for ; len(raw) > 8; raw = raw[8:] {
			bits |= binary.LittleEndian.Uint64(raw)
		}
		return bits&0x8080808080808080 == 0
	case last >= 3:
		bits := binary.LittleEndian.Uint32(raw) | binary.LittleEndian.Uint32(raw[last-3:])
		return bits&0x80808080 == 0
	case last >= 0:
		return raw[0]|raw[last/2]|raw[last] < 0x80
	}
	return true
}

// malformedBytes returns the number of leading bytes of raw that one U+FFFD replaces. A truncated
// character gets one replacement, as Unicode recommends. An encoded surrogate also gets one, as in
// Java, although Unicode recommends one for each of its three bytes.
func malformedBytes(raw []byte) int {
	first, longest := raw[0], 1
	switch {
	case first >= 0xe0 && first <= 0xef:
		longest = 3
	case first >= 0xf0 && first <= 0xf4:
		longest = 3 // not 4: with a valid fourth byte the sequence would not be malformed
	}
	if longest == 1 || len(raw) == 1 || !mayFollow(first, raw[1]) {
		return 1
	}
	if len(raw) == 2 || !isContinuation(raw[2]) {
		return 2
	}
	return 3
}

// mayFollow reports whether a 3- or 4-byte sequence can start with these two bytes. It allows
// surrogates.
func mayFollow(first, second byte) bool {
	switch first {
	case 0xe0:
		return second >= 0xa0 && second <= 0xbf
	case 0xf0:
		return second >= 0x90 && second <= 0xbf
	case 0xf4:
		return second >= 0x80 && second <= 0x8f
	}
	return isContinuation(second)
}

// isContinuation reports whether b is a UTF-8 continuation byte.
func isContinuation(b byte) bool { return b&0xc0 == 0x80 }
