package console

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Escape writes names and messages, which anybody may have made up, so that a terminal shows
// them and does not obey them: a character that it would obey, or that changes how others are
// read, becomes \n, \x1b or \u202e, and a byte that is not UTF-8 becomes \xe9.
func Escape(text string) string { return escaped(text, "") }

// escaped is visible, but for the characters that are kept as they are.
func escaped(text, kept string) string {
	plain := func(r rune) bool { return !obeyed(r) || strings.ContainsRune(kept, r) }
	if utf8.ValidString(text) && strings.IndexFunc(text, func(r rune) bool { return !plain(r) }) < 0 {
		return text
	}
	var out strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		if plain(r) && (r != utf8.RuneError || size > 1) {
			out.WriteString(text[:size])
		} else {
			out.WriteString(strings.Trim(strconv.QuoteToASCII(text[:size]), `"`))
		}
		text = text[size:]
	}
	return out.String()
}

// obeyed reports whether a terminal does something at a character instead of showing it:
// control characters, and those that change the direction of others or end a line.
func obeyed(r rune) bool {
	return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) ||
		r == '\u2028' || r == '\u2029' || r == '\ufeff'
}

// visibleJSON is JSON whose strings have no such character; it means the same.
func visibleJSON(encoded string) string {
	if strings.IndexFunc(encoded, obeyed) < 0 {
		return encoded
	}
	var out strings.Builder
	for _, r := range encoded {
		if obeyed(r) {
			fmt.Fprintf(&out, `\u%04x`, r)
		} else {
			out.WriteRune(r)
		}
	}
	return out.String()
}

// messages is where sentences for people go. Each is written at once, and may have several
// lines.
type messages struct{ out io.Writer }

// Write implements io.Writer.
func (m messages) Write(p []byte) (int, error) {
	if _, err := io.WriteString(m.out, escaped(string(p), "\n\t")); err != nil {
		return 0, err
	}
	return len(p), nil
}

// EscapeWriter returns a writer that applies Escape to each write but keeps newlines and tabs.
func EscapeWriter(out io.Writer) io.Writer { return messages{out} }
