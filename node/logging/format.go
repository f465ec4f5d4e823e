package logging

import (
	"bytes"
	"context"
	"fmt"
	"hash/fnv"
	"log/slog"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"
)

// textBytesMax is the length at which a message or a value is truncated. A string sent by a client
// can be up to 32 KiB long.
const textBytesMax = 2048

// timeLayout is RFC 3339 with milliseconds.
const timeLayout = "2006-01-02T15:04:05.000Z07:00"

// formatter turns records into lines with slog's own handlers. In text, the time, level and message
// come first and without keys:
//
//	2026-01-01T12:00:00.000Z WARN  broker fenced broker=3
type formatter struct {
	options Options
	encoder slog.Handler
	encoded bytes.Buffer
	buffer  []byte
}

func newFormatter(o Options) *formatter {
	f := &formatter{options: o}
	options := &slog.HandlerOptions{ReplaceAttr: f.replace}
	if o.JSON {
		f.encoder = slog.NewJSONHandler(&f.encoded, options)
	} else {
		f.encoder = slog.NewTextHandler(&f.encoded, options)
	}
	return f
}

// line formats a record. The result is valid until the next call.
func (f *formatter) line(r slog.Record) []byte {
	if f.options.OmitTime {
		r.Time = time.Time{}
	}
	line := f.buffer[:0]
	if !f.options.JSON {
		if !r.Time.IsZero() {
			line = append(r.Time.UTC().AppendFormat(line, timeLayout), ' ')
		}
		line = appendEscaped(fmt.Appendf(line, "%-5s ", r.Level), r.Message)
		r.Time = time.Time{}
	}
	f.encoded.Reset()
	_ = f.encoder.Handle(context.Background(), r) // a bytes.Buffer does not fail
	rest := strings.TrimSuffix(f.encoded.String(), "\n")
	if !f.options.JSON {
		rest = requote(rest)
	}
	if len(line) > 0 && rest != "" {
		line = append(line, ' ')
	}
	f.buffer = append(appendEscaped(line, rest), '\n')
	return f.buffer
}

// fingerprint hashes a record, excluding its time.
func (f *formatter) fingerprint(r slog.Record) uint64 {
	r.Time = time.Time{}
	hash := fnv.New64a()
	hash.Write(f.line(r))
	return hash.Sum64()
}

// replace is slog's ReplaceAttr hook. It gives a value the same bounded, readable form in text and
// JSON. In text it drops the level and message, which the line method writes itself.
func (f *formatter) replace(_ []string, a slog.Attr) slog.Attr {
	if _, isLevel := a.Value.Any().(slog.Level); isLevel || a.Key == slog.MessageKey {
		if f.options.JSON {
			return a
		}
		return slog.Attr{}
	}
	// Callers pass no secrets. This is a second line of defence.
	if strings.Contains(a.Key, "password") || strings.Contains(a.Key, "secret") {
		return slog.String(a.Key, "[hidden]")
	}
	switch v := a.Value.Any().(type) {
	case time.Time:
		return slog.String(a.Key, v.UTC().Format(timeLayout))
	case time.Duration:
		return slog.String(a.Key, v.Round(time.Millisecond).String())
	case string, error, fmt.Stringer:
		return slog.String(a.Key, truncate(fmt.Sprint(v)))
	}
	return a
}

func truncate(text string) string {
	if len(text) <= textBytesMax {
		return text
	}
	return strings.ToValidUTF8(text[:textBytesMax], "") + "..."
}

// requote rewrites the values in which slog's text handler has escaped a double quote or a
// backslash, so that an SQL statement or a shell command in them can be pasted.
func requote(attrs string) string {
	var out strings.Builder
	for {
		at := strings.IndexByte(attrs, '"')
		if at < 0 {
			return out.String() + attrs
		}
		quoted, err := strconv.QuotedPrefix(attrs[at:])
		if err != nil {
			return out.String() + attrs
		}
		out.WriteString(attrs[:at])
		attrs = attrs[at+len(quoted):]
		value, _ := strconv.Unquote(quoted) // QuotedPrefix has validated it
		if strings.ContainsAny(value, `"\`) {
			quoted = backquote(value)
		}
		out.WriteString(quoted)
	}
}

// backquote delimits a value as Markdown delimits code, by a run of backquotes that the value does
// not contain. A value that a client has chosen therefore cannot end its own field.
func backquote(value string) string {
	fence := "`"
	for strings.Contains(value, fence) {
		fence += "`"
	}
	if strings.HasPrefix(value, "`") || strings.HasSuffix(value, "`") {
		value = " " + value + " "
	}
	return fence + value + fence
}

// appendEscaped escapes, as JSON does, every character that could end a line or control a terminal.
func appendEscaped(line []byte, text string) []byte {
	for _, r := range text {
		switch {
		case strconv.IsPrint(r):
			line = append(line, string(r)...)
		case r == '\n':
			line = append(line, `\n`...)
		default:
			for _, unit := range utf16.AppendRune(nil, r) {
				line = fmt.Appendf(line, `\u%04x`, unit)
			}
		}
	}
	return line
}
