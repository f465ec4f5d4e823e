package logfile

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
	"unicode/utf8"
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

// windows1252 has the characters 0x80 to 0x9f, where the encoding differs from ISO-8859-1.
var windows1252 = []rune("€\u0081‚ƒ„…†‡ˆ‰Š‹Œ\u008dŽ\u008f\u0090‘’“”•–—˜™š›œ\u009džŸ")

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
	width := e.Width()
	decoded := make([]byte, 0, len(text))
	for ; len(text) >= width; text = text[width:] {
		r := e.unit(text)
		if e == Windows1252 && r >= 0x80 && r < 0xa0 {
			r = windows1252[r-0x80]
		} else if width == 2 && utf16.IsSurrogate(r) && len(text) >= 4 {
			if r = utf16.DecodeRune(r, e.unit(text[2:])); r != utf8.RuneError {
				text = text[2:]
			}
		}
		decoded = utf8.AppendRune(decoded, r)
	}
	if len(text) > 0 {
		decoded = utf8.AppendRune(decoded, utf8.RuneError)
	}
	return string(decoded)
}
