package config

import (
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"
)

const (
	markUTF8         = "\xef\xbb\xbf"
	markLittleEndian = "\xff\xfe"
	markBigEndian    = "\xfe\xff"
)

// inUTF16 encodes text as UTF-16 without a byte order mark.
func inUTF16(text string, order binary.AppendByteOrder) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		out = order.AppendUint16(out, unit)
	}
	return string(out)
}

func TestDecodeText(t *testing.T) {
	const text = "a=\u00e4\n\nb=\U0001F600\n"
	little, big := inUTF16(text, binary.LittleEndian), inUTF16(text, binary.BigEndian)
	for name, raw := range map[string]string{
		"UTF-8": text, "marked": markUTF8 + text,
		"Windows": strings.ReplaceAll(text, "\n", "\r\n"),
		"old Mac": strings.ReplaceAll(text, "\n", "\r"), "little": markLittleEndian + little,
		"big": markBigEndian + big,
	} {
		if got, err := DecodeText([]byte(raw)); got != text || err != nil {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	for raw, want := range map[string]string{
		"":                                    "",
		markUTF8:                              "",
		"log.dirs=/caf\xe9":                   "log.dirs=/caf\xe9",
		little:                                "line 1 contains a NUL byte: the file is binary",
		big:                                   "line 1 contains a NUL byte",
		markUTF8 + "password=\xe9":            "line 1 contains an invalid character encoding",
		"a=1\nb=\x00":                         "line 2 contains a NUL byte",
		"\xff\xfe\x00\x00a\x00\x00\x00":       "line 1 contains a NUL byte", // UTF-32
		markLittleEndian + little[:5]:         "line 1 contains an invalid character encoding",
		markBigEndian + "\x00\n\xd8\x3d\x00a": "line 2 contains an invalid character encoding",
	} {
		got, err := DecodeText([]byte(raw))
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%q: %q, want %s", raw, got, want)
		}
	}
}
