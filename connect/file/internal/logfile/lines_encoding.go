package logfile

import (
	"bytes"
	"encoding/binary"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// Encoding is a character encoding, and an index of EncodingNames.
type Encoding int

// The supported encodings.
const (
	UTF8 Encoding = iota
	Latin1
	Windows1252
	UTF16LE
	UTF16BE
	UTF32LE
	UTF32BE
)

// EncodingNames are the IANA names of the encodings.
var EncodingNames = []string{
	"UTF-8", "ISO-8859-1", "windows-1252", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"}

var charsets = [...]encoding.Encoding{
	Latin1:      charmap.ISO8859_1,
	Windows1252: charmap.Windows1252,
	UTF16LE:     unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM),
	UTF16BE:     unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
	UTF32LE:     utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM),
	UTF32BE:     utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM),
}

var byteOrderMarks = [...]string{
	UTF8: "\xef\xbb\xbf", UTF16LE: "\xff\xfe", UTF16BE: "\xfe\xff",
	UTF32LE: "\xff\xfe\x00\x00", UTF32BE: "\x00\x00\xfe\xff",
}

// DetectEncoding returns the encoding that the start of a file indicates, or else fallback.
func DetectEncoding(head []byte, fallback Encoding) Encoding {
	for _, e := range []Encoding{UTF8, UTF32LE, UTF32BE, UTF16LE, UTF16BE} {
		if bytes.HasPrefix(head, []byte(byteOrderMarks[e])) {
			return e
		}
	}
	if fallback == UTF8 && len(head) >= 4 { // no mark: look for two Latin characters in UTF-16
		switch [4]bool{head[0] == 0, head[1] == 0, head[2] == 0, head[3] == 0} {
		case [4]bool{false, true, false, true}:
			return UTF16LE
		case [4]bool{true, false, true, false}:
			return UTF16BE
		}
	}
	return fallback
}

// Width returns the size of a code unit in bytes.
func (e Encoding) Width() int {
	switch e {
	case UTF16LE, UTF16BE:
		return 2
	case UTF32LE, UTF32BE:
		return 4
	}
	return 1
}

// unit returns the first code unit of text.
func (e Encoding) unit(text []byte) rune {
	switch e {
	case UTF16LE:
		return rune(binary.LittleEndian.Uint16(text))
	case UTF16BE:
		return rune(binary.BigEndian.Uint16(text))
	case UTF32LE:
		return rune(binary.LittleEndian.Uint32(text))
	case UTF32BE:
		return rune(binary.BigEndian.Uint32(text))
	}
	return rune(text[0])
}

// startsCharacter reports whether the first code unit of text can start a character.
func (e Encoding) startsCharacter(text []byte) bool {
	if e == UTF8 {
		return utf8.RuneStart(text[0])
	}
	return e.unit(text)&^0x3ff != 0xdc00
}

// decode converts a line to UTF-8. Invalid UTF-8 is kept; other invalid units become U+FFFD.
func (e Encoding) decode(text []byte) string {
	text = bytes.TrimPrefix(text, []byte(byteOrderMarks[e])) // an append may repeat the mark
	if e == UTF8 {
		return string(text)
	}
	decoded, _ := charsets[e].NewDecoder().Bytes(text) // these decoders never fail
	return string(decoded)
}
