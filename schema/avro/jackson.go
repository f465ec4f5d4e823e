package avro

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// appendValue appends v as Jackson, the JSON library of Java's Avro, prints it.
func appendValue(dst []byte, v Value) []byte {
	switch v.Shape {
	case JSONString:
		return appendJavaString(dst, v.Text)
	case JSONNumber:
		if v.Text == "-0" {
			v.Text = "0"
		} else if strings.ContainsAny(v.Text, ".eE") {
			f, _ := strconv.ParseFloat(v.Text, 64) // infinite if out of range
			if v = floatValue(f, 64); v.Shape == JSONString {
				return appendJavaString(dst, v.Text)
			}
		}
	case JSONArray:
		dst = append(dst, '[')
		for i, item := range v.Items {
			dst = appendValue(appendComma(dst, i), item)
		}
		return append(dst, ']')
	case JSONObject:
		dst = append(dst, '{')
		for i, m := range v.Members {
			dst = append(appendJavaString(appendComma(dst, i), m.Name), ':')
			dst = appendValue(dst, m.Value)
		}
		return append(dst, '}')
	}
	return append(dst, v.Text...)
}

// appendComma appends the separator before the item with an index.
func appendComma(dst []byte, index int) []byte {
	if index > 0 {
		return append(dst, ',')
	}
	return dst
}

func appendJavaString(dst []byte, s string) []byte {
	dst = append(dst, '"')
	for i := range len(s) {
		if c := s[i]; c < ' ' || c == '"' || c == '\\' {
			dst = appendEscape(dst, rune(c))
		} else {
			dst = append(dst, c)
		}
	}
	return append(dst, '"')
}

func appendEscape(dst []byte, r rune) []byte {
	if i := strings.IndexRune("\"\\\b\f\n\r\t", r); i >= 0 {
		return append(dst, '\\', `"\bfnrt`[i])
	}
	const hex = "0123456789ABCDEF"
	return append(dst, '\\', 'u', hex[r>>12], hex[r>>8&15], hex[r>>4&15], hex[r&15])
}

// floatValue returns f in the notation of Java's Double.toString, such as 1.0 or 1.5E10.
func floatValue(f float64, bits int) Value {
	if name := nonFinite(f); name != "" {
		return Value{Shape: JSONString, Text: name}
	}
	if size := math.Abs(f); size == 0 || size >= 1e-3 && size < 1e7 {
		text := strconv.FormatFloat(f, 'f', -1, bits)
		if !strings.Contains(text, ".") {
			text += ".0"
		}
		return Value{Shape: JSONNumber, Text: text}
	}
	text := strconv.FormatFloat(f, 'E', -1, bits)
	if !strings.Contains(text, ".") {
		text = strconv.FormatFloat(f, 'E', 1, bits)
	}
	digits, exponent, _ := strings.Cut(text, "E")
	n, _ := strconv.Atoi(exponent)
	return Value{Shape: JSONNumber, Text: fmt.Sprintf("%sE%d", digits, n)}
}

// nonFinite returns the name of a value that JSON has no number for.
func nonFinite(f float64) string {
	switch {
	case math.IsNaN(f):
		return "NaN"
	case math.IsInf(f, 1):
		return "Infinity"
	case math.IsInf(f, -1):
		return "-Infinity"
	}
	return ""
}
