package convert

import (
	"encoding/base64"
	"math"
	"strconv"
	"strings"

	"odradek/connect/data"
)

const (
	// recentScalars is how many scalars of the previous payloads a decoder remembers.
	recentScalars = 128
	// maxRecentPayload is the size of the largest payload whose scalars are remembered. A remembered
	// scalar keeps its whole payload in memory.
	maxRecentPayload = 16 << 10
)

// recentScalar caches the nth scalar of an earlier payload, for comparison with the nth scalar of
// the current one. Member names and the metadata of change events repeat, and a match needs neither
// parsing nor an allocation.
type recentScalar struct {
	schema *data.Schema
	text   string // with the byte that follows it, so that 12 does not match 123
	value  any
}

func (d *decoder) scalar(s *data.Schema) any {
	if d.scalars == recentScalars || len(d.Text) > maxRecentPayload {
		return d.parseScalar(s)
	}
	recent, start := &d.recent[d.scalars], d.Pos
	d.scalars++
	if recent.schema == s && recent.text != "" && strings.HasPrefix(d.Text[start:], recent.text) {
		d.Pos += len(recent.text) - 1
		return recent.value
	}
	value := d.parseScalar(s)
	if d.Pos < len(d.Text) {
		*recent = recentScalar{s, d.Text[start : d.Pos+1], value}
	}
	return value
}

func (d *decoder) parseScalar(s *data.Schema) any {
	switch first := d.Peek(); first {
	case '"':
		return d.quoted(s)
	case 't', 'f':
		d.Literal(strconv.FormatBool(first == 't'))
		if s != nil && s.Type != data.TypeBoolean {
			return d.mismatch(s, "a boolean")
		}
		return first == 't'
	}
	text, integer := d.Number()
	switch {
	case d.Err != nil:
		return nil
	case s == nil:
		return exactNumber(text, integer)
	}
	if scale, ok := s.Scale(); ok {
		unscaled, err := data.ParseDecimal(text, scale)
		if d.spend(len(unscaled)); err != nil {
			d.Fail(err)
		}
		return unscaled
	}
	if !integer && s.Type <= data.TypeInt64 { // an integer type accepts a number like 1.0
		if whole, fraction, _ := strings.Cut(text, "."); strings.Trim(fraction, "0") == "" {
			text = whole
		}
	}
	if value, ok := ParseNumber(text, s.Type); ok {
		return value
	}
	return d.mismatch(s, "a number that it cannot hold")
}

func (d *decoder) quoted(s *data.Schema) any {
	text := d.Quoted()
	switch {
	case s == nil || s.Type == data.TypeString:
		return text
	case s.Type == data.TypeBytes:
		if raw, err := base64.StdEncoding.DecodeString(text); err == nil {
			return raw
		}
		return d.mismatch(s, "not base64")
	case text == "NaN" || text == "Infinity" || text == "-Infinity":
		if value, ok := ParseNumber(text, s.Type); ok {
			return value
		}
	}
	return d.mismatch(s, "a string")
}

// ParseNumber parses text as an integer or a float of type t.
func ParseNumber(text string, t data.Type) (any, bool) {
	switch t {
	case data.TypeInt8:
		n, err := strconv.ParseInt(text, 10, 8)
		return int8(n), err == nil
	case data.TypeInt16:
		n, err := strconv.ParseInt(text, 10, 16)
		return int16(n), err == nil
	case data.TypeInt32:
		n, err := strconv.ParseInt(text, 10, 32)
		return int32(n), err == nil
	case data.TypeInt64:
		n, err := strconv.ParseInt(text, 10, 64)
		return n, err == nil
	case data.TypeFloat32:
		f, err := strconv.ParseFloat(text, 32)
		return float32(f), err == nil
	case data.TypeFloat64:
		f, err := strconv.ParseFloat(text, 64)
		return f, err == nil
	}
	return nil, false
}

// exactNumber returns text as an int64 or a float64 if that loses no digits, and otherwise as a
// data.Number.
func exactNumber(text string, integer bool) any {
	if integer {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return n
		}
		return data.Number(text)
	}
	const exactDigits, smallestNormal = 15, 0x1p-1022
	f, err := strconv.ParseFloat(text, 64)
	if err == nil && (len(text) <= exactDigits && math.Abs(f) >= smallestNormal ||
		SignificantDigits(text) == SignificantDigits(strconv.FormatFloat(f, 'e', -1, 64))) {
		return f
	}
	return data.Number(text)
}

// SignificantDigits returns the digits of a number without leading and trailing zeros.
func SignificantDigits(number string) string {
	if i := strings.IndexAny(number, "eE"); i >= 0 {
		number = number[:i]
	}
	return strings.Replace(strings.Trim(number, "-0."), ".", "", 1)
}
