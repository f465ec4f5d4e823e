package sink

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/jsontext"
)

// decimalBytesMax bounds the size of an unscaled decimal, and so the cost of converting it. It is
// enough for the 147,455 digits of PostgreSQL's numeric.
const decimalBytesMax = 64 << 10

// valueEncoder converts values to PostgreSQL's text input format.
//
// A logical type in the schema defines what a value means. Without a logical type, the meaning
// follows from the column's type and Debezium's default settings. The server validates the
// resulting text.
type valueEncoder struct {
	// Base64Decimals reads a schemaless string for a numeric column as an unscaled integer in base64.
	// It is a setting because the format cannot be detected: "1234" is valid in both formats.
	Base64Decimals bool
	// Zone is the time zone in which a timestamp column stores an instant. Nil means UTC.
	Zone *time.Location
}

// valueForColumn converts between a value and its JSON text, if the column stores the other form.
func valueForColumn(v data.Value, t sqlType) data.Value {
	switch {
	case v.Schema == nil || len(v.Schema.Parameters) == 0:
		return v
	case t.Array:
	case t.isJSON():
		if text, ok := v.Data.(string); ok && t.Quotes(v.Schema) {
			return data.Value{Data: jsontext.Quote(text)}
		}
		return v
	case t.Name == "text" || t.Name == "varchar":
		return convert.UnquoteDocument(v)
	}
	return convert.ParseDocument(v)
}

// Append appends the non-null value v in the text input format of type t.
func (e valueEncoder) Append(dst []byte, v data.Value, t sqlType) ([]byte, error) {
	if e.Zone != nil && t.Name == "timestamp" {
		if at, ok := instant(v); ok {
			_, offset := at.In(e.Zone).Zone()
			return appendTime(dst, at.Add(time.Duration(offset)*time.Second), timestampLayout), nil
		}
	}
	if n, ok := integer(v.Data); ok {
		return appendInteger(dst, n, v.Schema, t), nil
	}
	switch d := v.Data.(type) {
	case string:
		return e.appendString(dst, d, v.Schema, t)
	case []byte:
		return appendBytes(dst, d, v.Schema, t)
	case bool:
		if t.Name != "bit" && t.Name != "varbit" {
			return strconv.AppendBool(dst, d), nil
		} else if d {
			return append(dst, '1'), nil
		}
		return append(dst, '0'), nil
	case data.Number:
		return append(dst, d...), nil
	case float32:
		return strconv.AppendFloat(dst, float64(d), 'f', -1, 32), nil
	case float64:
		return strconv.AppendFloat(dst, d, 'f', -1, 64), nil
	case []any:
		if t.Array {
			return e.appendArray(dst, d, v.Schema, t)
		}
	case data.Map, *data.Struct:
		return appendObject(dst, v, t)
	}
	return data.AppendJSON(dst, v)
}

func integer(v any) (int64, bool) {
	switch n := v.(type) {
	case int8:
		return int64(n), true
	case int16:
		return int64(n), true
	case int32:
		return int64(n), true
	case int64:
		return n, true
	}
	return 0, false
}

func (e valueEncoder) appendString(
	dst []byte, v string, s *data.Schema, t sqlType,
) ([]byte, error) {
	binary := false
	switch t.Name {
	case "date", "timestamp", "timestamptz":
		return appendISO(dst, v), nil
	case "hstore":
		var object map[string]any
		if json.Unmarshal([]byte(v), &object) == nil {
			var entries data.Map
			for key, value := range object {
				entries = append(entries, data.Entry{Key: key, Value: value})
			}
			return appendHstore(dst, entries)
		}
	case "bytea":
		if s != nil && !strings.HasPrefix(v, `\x`) {
			return nil, errors.New("a string is ambiguous for bytea; " +
				"use a text column, or binary.handling.mode=bytes in the source")
		}
		binary = !strings.HasPrefix(v, `\x`)
	case "bit", "varbit":
		binary = strings.Trim(v, "01") != "" || t.Name == "bit" && len(v) != t.Modifier
	case "numeric", "money":
		binary = e.Base64Decimals
		if s != nil || !binary {
			v = cmp.Or(infiniteDecimals[v], v)
		}
	}
	if !binary || s != nil {
		return append(dst, v...), nil
	}
	decoded, err := base64.StdEncoding.DecodeString(v)
	if err != nil {
		return nil, fmt.Errorf("a schemaless string for %s must be base64: %w", t.Name, err)
	}
	return appendBytes(dst, decoded, nil, t)
}

// infiniteDecimals maps Debezium's spelling of infinity, with decimal.handling.mode=string, to
// PostgreSQL's.
var infiniteDecimals = map[string]string{
	"POSITIVE_INFINITY": "Infinity", "NEGATIVE_INFINITY": "-Infinity"}

func appendBytes(dst, v []byte, s *data.Schema, t sqlType) ([]byte, error) {
	if scale, ok := s.Scale(); ok {
		return appendDecimal(dst, v, scale)
	}
	if (t.Name == "text" || t.Name == "varchar") && logicalTypeOf(s).name == "varbit" {
		t = sqlType{Name: "varbit", Modifier: -1}
	}
	switch t.Name {
	case "bytea":
		return hex.AppendEncode(append(dst, `\x`...), v), nil
	case "numeric", "money":
		if scale, ok := t.scale(); ok {
			return appendDecimal(dst, v, scale)
		}
		return nil, errors.New("the decimal's scale is unknown; give the column the source's scale")
	case "bit", "varbit":
		bigEndian := slices.Clone(v)
		slices.Reverse(bigEndian)
		bits := strings.TrimLeft(new(big.Int).SetBytes(bigEndian).Text(2), "0")
		dst = append(dst, strings.Repeat("0", max(0, bitLength(s, t)-len(bits)))...)
		return append(dst, bits...), nil
	}
	return append(dst, v...), nil // include.unknown.datatypes sends a value's text as bytes
}

// bitLength returns the length to which a bit string is padded, since Debezium omits leading zeros.
// Its schema is the same for bit(n) and varbit(n), so only a varbit(n) column implies the latter.
func bitLength(s *data.Schema, t sqlType) int {
	if t.Name == "varbit" && t.Modifier >= 0 {
		return 0
	}
	if s != nil {
		if n, err := strconv.Atoi(s.Parameter("length")); err == nil {
			if n < 0 || n > bitsMax {
				return 0
			}
			return n
		}
	}
	return t.Modifier
}

func appendDecimal(dst, unscaled []byte, scale int) ([]byte, error) {
	if len(unscaled) > decimalBytesMax {
		return nil, errors.New("the decimal has more digits than numeric can store")
	}
	return data.AppendDecimal(dst, unscaled, scale), nil
}

func appendObject(dst []byte, v data.Value, t sqlType) (_ []byte, err error) {
	field := func(name string) any {
		f, _ := v.Field(name)
		return f.Data
	}
	switch cmp.Or(logicalTypeOf(v.Schema).name, t.Name) {
	case "numeric":
		scale, hasScale := integer(field("scale"))
		unscaled, _ := field("value").([]byte)
		if text, ok := field("value").(string); ok {
			unscaled, err = base64.StdEncoding.DecodeString(text)
		}
		if !hasScale || len(unscaled) == 0 || err != nil {
			return nil, errors.New("an object for numeric needs an integer scale and a base64 value")
		}
		return appendDecimal(dst, unscaled, int(scale))
	case "interval":
		return appendDuration(dst, v)
	case "date", "time", "timetz", "timestamp", "timestamptz":
		// The server would ignore the punctuation of JSON, and guess what the numbers mean.
		return nil, errors.New("an object is not a time; use a jsonb column, or the Flatten transform")
	case "point":
		return fmt.Appendf(dst, "(%v,%v)", field("x"), field("y")), nil
	case "hstore":
		if entries, ok := v.Data.(data.Map); ok {
			return appendHstore(dst, entries)
		}
	}
	return data.AppendJSON(dst, v)
}

func appendHstore(dst []byte, entries data.Map) ([]byte, error) {
	for i, entry := range entries {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(appendQuoted(dst, fmt.Sprint(entry.Key)), "=>"...)
		switch value := entry.Value.(type) {
		case nil:
			dst = append(dst, "NULL"...)
		case string:
			dst = appendQuoted(dst, value)
		default:
			return nil, errors.New("the values of an hstore must be strings or null")
		}
	}
	return dst, nil
}

func (e valueEncoder) appendArray(
	dst []byte, v []any, s *data.Schema, t sqlType,
) (_ []byte, err error) {
	if s != nil {
		s = s.Value
	}
	var text []byte
	dst = append(dst, '{')
	for i, element := range v {
		if i > 0 {
			dst = append(dst, ',')
		}
		value := valueForColumn(data.Value{Schema: s, Data: element}, sqlType{Name: t.Name})
		switch d := value.Data.(type) {
		case nil:
			dst = append(dst, "NULL"...)
		case []any:
			dst, err = e.appendArray(dst, d, value.Schema, t)
		default:
			text, err = e.Append(text[:0], value, t)
			dst = appendQuoted(dst, text)
		}
		if err != nil {
			return nil, err
		}
	}
	return append(dst, '}'), nil
}

// appendQuoted appends an element of an array or an hstore.
func appendQuoted[T string | []byte](dst []byte, text T) []byte {
	dst = append(dst, '"')
	for i := range len(text) {
		if text[i] == '"' || text[i] == '\\' {
			dst = append(dst, '\\')
		}
		dst = append(dst, text[i])
	}
	return append(dst, '"')
}
