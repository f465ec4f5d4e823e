package records

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strconv"
	"unicode/utf8"
)

// The display functions turn the bytes of a key, value or header into styled text, and search them.
//
// They never parse a JSON number or build a JSON object, so 64-bit integers, key order and
// duplicate keys appear as stored. Characters that are invisible or reorder text appear as marked
// escapes. The output is plain text, not HTML; its size is bounded and it never aliases the input.

// DisplayFormat selects a decoder. The zero value detects JSON, text or binary data.
type DisplayFormat string

// The formats. Integers are big-endian and 1, 2, 4 or 8 bytes long, as Kafka's serializers write.
const (
	FormatAuto     DisplayFormat = ""
	FormatJSON     DisplayFormat = "json"
	FormatText     DisplayFormat = "text"
	FormatHex      DisplayFormat = "hex"
	FormatSigned   DisplayFormat = "int"
	FormatUnsigned DisplayFormat = "uint"
)

// matchContextBytes is the amount of data that a preview keeps before a search match.
const matchContextBytes = 24

// Span is a run of text with one style. Class is empty, "absent", "escape", "match", "binary",
// "name", "string" or "literal".
type Span struct{ Class, Text string }

// Field is a decoded key, value or header.
type Field struct {
	Spans []Span
	// Format is the decoder used. If it differs from the requested format, Note has the reason.
	Format    DisplayFormat
	Note      string
	Size      int64
	Null      bool
	Truncated bool
	// Decoded is set if Spans show a decoded form of the Size stored bytes.
	Decoded bool
}

// displayPreview formats at most bytesMax bytes as one line. It shows the start of data, or the
// part around a search match.
func displayPreview(data []byte, format DisplayFormat, bytesMax int, search *textSearch) Field {
	from, to := search.find(data, format)
	start := 0
	if to > bytesMax/4 {
		start = runeStart(data, max(0, from-matchContextBytes))
	}
	end := runeStart(data, start+bytesMax)
	f := newField(data, data[start:end], format)
	if f.Spans != nil {
		return f
	}
	var out spans
	if start > 0 {
		out.add("absent", "…")
	}
	from, to = min(from, end), min(to, end)
	for i, part := range [][]byte{data[start:from], data[from:to], data[to:end]} {
		switch {
		case len(part) == 0:
		case f.Format == FormatHex && (i != 1 || format == FormatHex):
			out.add([]string{"binary", "match"}[i%2], fmt.Sprintf("% x ", part))
		default:
			out.addText([]string{"", "match"}[i%2], part, false)
		}
	}
	f.Spans, f.Truncated = out, end < len(data)
	return f
}

// DisplayFull returns indented JSON, text or a hex dump for at most the first bytesMax bytes.
func DisplayFull(data []byte, format DisplayFormat, bytesMax int) Field {
	shown := data[:runeStart(data, bytesMax)]
	f := newField(data, shown, format)
	if f.Spans != nil {
		return f
	}
	if format == FormatAuto && bytes.ContainsAny(shown, "{[") && isJSON(data) {
		f.Format = FormatJSON
	}
	var out spans
	var used int
	switch f.Format {
	case FormatJSON:
		used = out.addJSON(shown)
	case FormatHex:
		used = min(len(data), bytesMax/4) // a dump is five times the size of its data
		out.add("", hex.Dump(data[:used]))
	default:
		used = out.addText("", shown, true)
	}
	f.Spans, f.Truncated = out, used < len(data)
	return f
}

// newField chooses the format, and sets the spans of null, empty and integer fields.
func newField(data, sample []byte, format DisplayFormat) Field {
	f := Field{Format: format, Size: int64(len(data)), Null: data == nil}
	switch {
	case data == nil:
		f.Spans = []Span{{"absent", "null"}}
	case len(data) == 0:
		f.Spans = []Span{{"absent", "empty"}}
	case format == FormatSigned || format == FormatUnsigned:
		if text := integer(data, format); text != "" {
			f.Spans = []Span{{"literal", text}}
		} else {
			f.Format, f.Note = FormatAuto, "not an integer"
		}
	case format == FormatJSON && !isJSON(data):
		f.Format, f.Note = FormatAuto, "not JSON"
	}
	if f.Format == FormatAuto {
		if f.Format = FormatText; isBinary(sample) {
			f.Format = FormatHex
		}
	}
	return f
}

// decimal returns the digits of a field that is shown as an integer, and any other field unchanged.
func decimal(data []byte, format DisplayFormat) []byte {
	if format == FormatSigned || format == FormatUnsigned {
		if text := integer(data, format); text != "" {
			return []byte(text)
		}
	}
	return data
}

// integer returns the decimal form of data, or "" if no integer type has its length.
func integer(data []byte, format DisplayFormat) string {
	if n := len(data); n != 1 && n != 2 && n != 4 && n != 8 {
		return ""
	}
	var n uint64
	for _, b := range data {
		n = n<<8 | uint64(b)
	}
	if format == FormatUnsigned {
		return strconv.FormatUint(n, 10)
	}
	unused := 64 - 8*len(data)
	return strconv.FormatInt(int64(n<<unused)>>unused, 10)
}

func isJSON(data []byte) bool { return json.Valid(data) && utf8.Valid(data) }

// isBinary reports whether data is not UTF-8, or over 10% of it is unusual control characters.
func isBinary(data []byte) bool {
	controls := 0
	for _, b := range data {
		if b < ' ' && b != '\t' && b != '\n' && b != '\r' && b != '\x1b' {
			controls++
		}
	}
	return controls*10 > len(data) || !utf8.Valid(data)
}

// runeStart moves an index back so that slicing there does not split a character.
func runeStart(data []byte, index int) int {
	if index >= len(data) {
		return len(data)
	}
	for i := index; i >= 0 && i > index-utf8.UTFMax; i-- {
		if utf8.RuneStart(data[i]) {
			return i
		}
	}
	return index
}
