package console

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Escape makes untrusted text safe to print on a terminal. Control and bidirectional characters
// become escapes such as \n, \x1b or \u202e, and an invalid UTF-8 byte becomes, for example, \xe9.
func Escape(text string) string { return escapeExcept(text, "") }

// escapeExcept is like Escape but leaves the characters in kept unchanged.
func escapeExcept(text, kept string) string {
	plain := func(r rune) bool { return !isControl(r) || strings.ContainsRune(kept, r) }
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

// isControl reports whether a terminal interprets r instead of displaying it: control characters,
// bidirectional controls, line separators and the byte order mark.
func isControl(r rune) bool {
	return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) ||
		r == '\u2028' || r == '\u2029' || r == '\ufeff'
}

// escapeJSON replaces control characters in encoded JSON with equivalent \u escapes.
func escapeJSON(encoded string) string {
	if strings.IndexFunc(encoded, isControl) < 0 {
		return encoded
	}
	var out strings.Builder
	for _, r := range encoded {
		if isControl(r) {
			fmt.Fprintf(&out, `\u%04x`, r)
		} else {
			out.WriteRune(r)
		}
	}
	return out.String()
}

// escapeWriter escapes each write separately, so a write must not split a character.
type escapeWriter struct {
	out     io.Writer
	console *Console
}

// Write implements io.Writer.
func (w escapeWriter) Write(p []byte) (int, error) {
	message := w.console.complete(string(p))
	if _, err := io.WriteString(w.out, escapeExcept(message, "\n\t")); err != nil {
		return 0, err
	}
	return len(p), nil
}

// FilterErr makes Err apply CompleteHints and Escape to each write, but keep newlines and tabs.
func (c *Console) FilterErr() { c.Err = escapeWriter{c.Err, c} }

func (c *Console) complete(message string) string {
	if c.CompleteHints == nil {
		return message
	}
	return c.CompleteHints(message)
}

// RawErr returns stderr without escaping.
func (c *Console) RawErr() io.Writer {
	if m, ok := c.Err.(escapeWriter); ok {
		return m.out
	}
	return c.Err
}
