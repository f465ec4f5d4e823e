package event

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"math"
	"strconv"
	"strings"

	"odradek/connect/data"
)

var binaryEncodings = map[string]func([]byte) string{
	"hex":             hex.EncodeToString,
	"base64":          base64.StdEncoding.EncodeToString,
	"base64-url-safe": base64.URLEncoding.EncodeToString,
}

var pointSchema = &data.Schema{
	Type: data.TypeStruct, Name: "io.debezium.data.geometry.Point", Version: 1,
	Doc: "Geometry (POINT)",
	Fields: []data.Field{
		{Name: "x", Schema: &data.Schema{Type: data.TypeFloat64}},
		{Name: "y", Schema: &data.Schema{Type: data.TypeFloat64}},
		{Name: "wkb", Schema: &data.Schema{Type: data.TypeBytes, Optional: true}},
		{Name: "srid", Schema: &data.Schema{Type: data.TypeInt32, Optional: true}},
	},
}

// Raw returns a codec that treats its input as bytes. It never fails.
func (m ColumnModes) Raw() ColumnCodec {
	return m.binary(func(text string) ([]byte, error) { return []byte(text), nil })
}

func (m ColumnModes) bytea() ColumnCodec {
	return m.binary(func(text string) ([]byte, error) {
		return hex.DecodeString(strings.TrimPrefix(text, `\x`))
	})
}

func (m ColumnModes) binary(parse func(string) ([]byte, error)) ColumnCodec {
	if encode := binaryEncodings[m.Binary]; encode != nil {
		c := m.text("", "")
		c.Decode = func(text string) (any, error) {
			b, err := parse(text)
			return checked(encode(b), err)
		}
		return c
	}
	c := newCodec(data.TypeBytes, "", "", func(s string) (any, error) { return checked(parse(s)) })
	c.Unavailable = []byte(m.Placeholder)
	return c
}

// bits decodes a bit string as a little-endian number without leading zeros.
func bits(length int) ColumnCodec {
	if length == 1 {
		c := newCodec(data.TypeBoolean, "", "0", func(s string) (any, error) { return s == "1", nil })
		c.Lossy = func(text string) bool { return text == "" }
		return c
	}
	if length < 0 {
		length = math.MaxInt32
	}
	c := newCodec(data.TypeBytes, "io.debezium.data.Bits", "", func(text string) (any, error) {
		text = strings.TrimLeft(text, "0")
		b := make([]byte, (len(text)+7)/8)
		for i := range len(text) {
			b[i/8] |= text[len(text)-1-i] & 1 << (i % 8)
		}
		return b, nil
	})
	c.Schema.Parameters = []data.Parameter{{Name: "length", Value: strconv.Itoa(length)}}
	c.Lossy = func(text string) bool {
		return strings.HasPrefix(text, "0") || len(text) != length && length != math.MaxInt32
	}
	return c
}

func point() ColumnCodec {
	c := newCodec(data.TypeStruct, "", "(0,0)", func(text string) (any, error) {
		left, right, _ := strings.Cut(strings.Trim(text, "()"), ",")
		x, errX := strconv.ParseFloat(left, 64)
		y, errY := strconv.ParseFloat(right, 64)
		wkb := []byte{1, 1, 0, 0, 0} // well-known binary: little-endian, a point
		wkb = binary.LittleEndian.AppendUint64(wkb, math.Float64bits(x))
		wkb = binary.LittleEndian.AppendUint64(wkb, math.Float64bits(y))
		value := &data.Struct{Schema: pointSchema, Values: []any{x, y, wkb, nil}}
		return checked(value, errors.Join(errX, errY))
	})
	c.Schema = *pointSchema
	return c
}
