package config

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Byte-order marks, which identify a file's encoding.
const (
	MarkUTF8         = "\xef\xbb\xbf"
	MarkLittleEndian = "\xff\xfe"
	MarkBigEndian    = "\xfe\xff"
)

// DecodeText returns a file's text with \n line endings and no byte-order mark. Bytes in an
// unidentified encoding are kept unchanged, because they may be part of a path.
func DecodeText(raw []byte) (string, error) {
	text, marked := string(raw), true
	switch {
	case bytes.HasPrefix(raw, []byte(MarkUTF8)):
		text = text[len(MarkUTF8):]
	case bytes.HasPrefix(raw, []byte(MarkLittleEndian)):
		text = decodeUTF16(raw[2:], binary.LittleEndian)
	case bytes.HasPrefix(raw, []byte(MarkBigEndian)):
		text = decodeUTF16(raw[2:], binary.BigEndian)
	case len(raw) > 1 && raw[0] != 0 && raw[1] == 0:
		text = decodeUTF16(raw, binary.LittleEndian)
	case len(raw) > 1 && raw[0] == 0 && raw[1] != 0:
		text = decodeUTF16(raw, binary.BigEndian)
	default:
		marked = false
	}
	text = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
	if at := strings.IndexByte(text, 0); at >= 0 {
		return "", fmt.Errorf("line %d contains a NUL byte: the file is binary or uses an unsupported"+
			" encoding", lineAt(text, at))
	}
	if at := strings.IndexRune(text, utf8.RuneError); marked && at >= 0 {
		return "", fmt.Errorf("line %d contains an invalid character encoding", lineAt(text, at))
	}
	return text, nil
}

// decodeUTF16 decodes UTF-16. A trailing odd byte becomes utf8.RuneError.
func decodeUTF16(raw []byte, order binary.ByteOrder) string {
	units := make([]uint16, 0, len(raw)/2+1)
	for ; len(raw) > 1; raw = raw[2:] {
		units = append(units, order.Uint16(raw))
	}
	if len(raw) > 0 {
		units = append(units, utf8.RuneError)
	}
	return string(utf16.Decode(units))
}

// lineAt returns the 1-based line number of a byte offset.
func lineAt(text string, at int) int { return 1 + strings.Count(text[:at], "\n") }
