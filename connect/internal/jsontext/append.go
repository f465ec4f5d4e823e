package jsontext

import (
	"bytes"
	"errors"
	"math"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// DocumentParameter marks the schema of a string that is JSON text, and stands for a value which no
// schema can describe.
const DocumentParameter = "__odradek.document"

// plainPrefix returns the length of the ASCII prefix of s that needs no escapes.
func plainPrefix(s string) int {
	const ones, signs = 0x0101010101010101, 0x8080808080808080
	rest := s
	for len(rest) >= 8 {
		w := uint64(rest[0]) | uint64(rest[1])<<8 | uint64(rest[2])<<16 | uint64(rest[3])<<24 |
			uint64(rest[4])<<32 | uint64(rest[5])<<40 | uint64(rest[6])<<48 | uint64(rest[7])<<56
		// Test 8 bytes at once. A byte's sign bit ends up set if the byte is non-ASCII, a control
		// character, a quote or a backslash.
		if (w|(w-ones*' ')|((w^ones*'"')-ones)|((w^ones*'\\')-ones))&signs != 0 {
			break
		}
		rest = rest[8:]
	}
	i := len(s) - len(rest)
	for i < len(s) && plain[s[i]] {
		i++
	}
	return i
}

var plain = func() (table [256]bool) {
	for c := ' '; c < utf8.RuneSelf; c++ {
		table[c] = c != '"' && c != '\\'
	}
	return table
}()

// The characters with a short escape, and the letters of those escapes.
const escaped, escapeLetters = "\"\\\b\f\n\r\t/", `"\bfnrt/`

// AppendString appends s in quotes. Invalid UTF-8 becomes U+FFFD.
func AppendString(dst []byte, s string) []byte {
	dst, _ = AppendValidString(dst, s)
	return dst
}

var errUTF8 = errors.New("the string is not UTF-8, which JSON requires; " +
	"correct the source's encoding, or use ByteArrayConverter")

// AppendValidString is like AppendString, but also returns an error for invalid UTF-8.
func AppendValidString(dst []byte, s string) (_ []byte, err error) {
	dst = append(dst, '"')
	for {
		n := plainPrefix(s)
		dst = append(dst, s[:n]...)
		if n == len(s) {
			return append(dst, '"'), err
		}
		r, size := utf8.DecodeRuneInString(s[n:])
		if r == utf8.RuneError && size == 1 {
			err = errUTF8
		}
		dst, s = appendRune(dst, r), s[n+size:]
	}
}

func appendRune(dst []byte, r rune) []byte {
	if r > math.MaxUint16 {
		high, low := utf16.EncodeRune(r)
		return appendEscape(appendEscape(dst, high), low)
	}
	if r >= utf8.RuneSelf {
		return utf8.AppendRune(dst, r)
	}
	if i := strings.IndexByte(escaped, byte(r)); i >= 0 {
		return append(dst, '\\', escapeLetters[i])
	}
	return appendEscape(dst, r)
}

func appendEscape(dst []byte, r rune) []byte {
	const hex = "0123456789ABCDEF"
	return append(dst, '\\', 'u', hex[r>>12], hex[r>>8&15], hex[r>>4&15], hex[r&15])
}

// AppendFloat appends a float of the given bit size in Java's notation, such
// as 1.0 or 1.5E10. NaN and the infinities become strings.
func AppendFloat(dst []byte, f float64, bits int) []byte {
	switch {
	case math.IsNaN(f):
		return append(dst, `"NaN"`...)
	case math.IsInf(f, 1):
		return append(dst, `"Infinity"`...)
	case math.IsInf(f, -1):
		return append(dst, `"-Infinity"`...)
	}
	format := byte('E')
	if size := math.Abs(f); size == 0 || size >= 1e-3 && size < 1e7 {
		format = 'f'
	}
	var buffer [32]byte
	text := strconv.AppendFloat(buffer[:0], f, format, -1, bits)
	digits, exponent, scientific := bytes.Cut(text, []byte("E"))
	dst = append(dst, digits...)
	if bytes.IndexByte(digits, '.') < 0 {
		dst = append(dst, ".0"...)
	}
	if scientific {
		dst = append(dst, 'E')
		if exponent[0] == '-' {
			dst = append(dst, '-')
		}
		dst = append(dst, bytes.TrimLeft(exponent[1:], "0")...)
	}
	return dst
}
