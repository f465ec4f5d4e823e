package cli

import (
	"fmt"
	"io"
	"strings"

	"odradek/core/base/readable"
)

// Escape makes untrusted text safe to print on a terminal. Control and bidirectional characters
// become escapes such as \n, \x1b or \u202e, and an invalid UTF-8 byte becomes, for example, \xe9.
func Escape(text string) string { return readable.Escape(text, "") }

// escapeJSON replaces control characters in encoded JSON with equivalent \u escapes.
func escapeJSON(encoded string) string {
	if strings.IndexFunc(encoded, readable.IsControl) < 0 {
		return encoded
	}
	var out strings.Builder
	for _, r := range encoded {
		if readable.IsControl(r) {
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
	if _, err := io.WriteString(w.out, readable.Escape(message, "\n\t")); err != nil {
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
