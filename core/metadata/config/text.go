package config

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
)

// DecodeText returns a file's text with \n line endings and no byte-order mark. Without a mark, the
// bytes are not decoded, because they may be part of a path or a password in ISO 8859-1.
func DecodeText(raw []byte) (string, error) {
	decoder := encoding.Decoder{Transformer: unicode.BOMOverride(encoding.Nop.NewDecoder())}
	decoded, err := decoder.Bytes(raw)
	if err != nil {
		return "", err
	}
	text := strings.ReplaceAll(string(decoded), "\r\n", "\n")
	text = strings.ReplaceAll(text, "\r", "\n")
	if at := strings.IndexByte(text, 0); at >= 0 {
		return "", fmt.Errorf("line %d contains a NUL byte: the file is binary, UTF-32, or UTF-16 "+
			"without a byte-order mark", lineAt(text, at))
	}
	// The decoder replaces an invalid code unit with utf8.RuneError, without an error.
	marked := !bytes.Equal(decoded, raw)
	if at := strings.IndexRune(text, utf8.RuneError); marked && at >= 0 {
		return "", fmt.Errorf("line %d contains an invalid character encoding", lineAt(text, at))
	}
	return text, nil
}

// lineAt returns the 1-based line number of a byte offset.
func lineAt(text string, at int) int { return 1 + strings.Count(text[:at], "\n") }
