package mapping

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/temporal"
)

func (p *Projector) scalar(from, to *data.Schema, v any) (any, error) {
	name := ""
	if from != nil {
		name = from.Name
	}
	text, isText := v.(string)
	switch {
	case to.Name == data.DecimalName:
		return p.decimal(from, to, v)
	case to.Name == jsonName && name != jsonName && IsDocument(to):
		document, err := data.AppendJSON(nil, data.Value{Schema: from, Data: v})
		return string(document), err
	case to.Type == data.TypeOf(v) && (name == to.Name || to.Type > data.TypeInt64) &&
		name != data.DecimalName:
		return v, nil
	case isText && from == nil && to.Type == data.TypeBytes:
		return decodeBase64(text)
	case isText && from == nil && (text == "NaN" || text == "Infinity" || text == "-Infinity"):
		if f, ok := convert.ParseNumber(text, to.Type); ok {
			return f, nil
		}
	case p.Resolve && name == "" && isText && to.Type == data.TypeBytes:
		return []byte(text), nil
	case p.Resolve && name == "" && data.TypeOf(v) == data.TypeBytes && to.Type == data.TypeString:
		if !utf8.Valid(v.([]byte)) {
			return nil, errors.New("the schema requires a string, but the bytes are not UTF-8")
		}
		return string(v.([]byte)), nil
	case to.Name == ZonedTimestampName && to.Type == data.TypeString && sinceEpoch(from):
		return formatInstant(Widen(v), from)
	case isText && (from == nil || name == ZonedTimestampName) && sinceEpoch(to):
		return parseInstant(text, to)
	case to.Type <= data.TypeInt64:
		return integer(from, to, v)
	case to.Type <= data.TypeFloat64:
		return float(from, to, v)
	}
	return nil, wrongType(from, to, v)
}

func decodeBase64(text string) ([]byte, error) {
	raw, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil, errors.New("the schema requires bytes, but the string is not base64")
	}
	return raw, nil
}

// numberText returns the shortest decimal text of a number of any type.
func numberText(s *data.Schema, v any) (text string, ok bool) {
	switch n := v.(type) {
	case int8, int16, int32, int64, float32, float64, data.Number:
		return fmt.Sprint(n), true
	case []byte:
		scale, ok := s.Scale()
		return string(data.AppendDecimal(nil, n, scale)), ok
	case *data.Struct:
		if s != nil && s.Name == variableDecimalName && len(n.Values) == 2 {
			scale, hasScale := n.Values[0].(int32)
			unscaled, hasValue := n.Values[1].([]byte)
			return string(data.AppendDecimal(nil, unscaled, int(scale))), hasScale && hasValue
		}
	}
	return "", false
}

func (p *Projector) decimal(from, to *data.Schema, v any) (_ any, err error) {
	scale, _ := to.Scale()
	text, isText := v.(string)
	own, isDecimal := from.Scale()
	var unscaled []byte
	switch {
	case isDecimal && own == scale:
		unscaled = v.([]byte)
	case isText && p.Base64:
		return decodeBase64(text)
	case isText:
		unscaled, err = data.ParseDecimal(text, scale)
	default:
		number, ok := numberText(from, v)
		if !ok {
			return nil, wrongType(from, to, v)
		}
		unscaled, err = data.ParseDecimal(number, scale)
	}
	limit := to.Parameter(PrecisionParameter)
	if err != nil || limit == "" || isDecimal && own == scale &&
		limit == from.Parameter(PrecisionParameter) {
		return unscaled, err
	}
	digits := bytes.TrimPrefix(data.AppendDecimal(nil, unscaled, 0), []byte("-"))
	if precision, err := strconv.Atoi(limit); err == nil && len(digits) > precision {
		return nil, fmt.Errorf("the number has more digits than the precision %d", precision)
	}
	return unscaled, nil
}

// variableDecimal returns a number as the members of a VariableDecimal, and keeps trailing zeros.
func variableDecimal(number string) (data.Map, error) {
	mantissa, exponent, _ := strings.Cut(strings.ToLower(number), "e")
	_, fraction, _ := strings.Cut(mantissa, ".")
	shift, _ := strconv.Atoi(exponent) // ParseDecimal checks it
	scale := len(fraction) - shift
	unscaled, err := data.ParseDecimal(number, scale)
	return data.Map{{Key: "scale", Value: int64(scale)}, {Key: "value", Value: unscaled}}, err
}

func integer(from, to *data.Schema, v any) (any, error) {
	var n int64
	ok := data.TypeOf(v) != 0 && data.TypeOf(v) <= data.TypeInt64
	if ok {
		n = Widen(v)
	} else {
		text, isNumber := numberText(from, v)
		if !isNumber {
			return nil, wrongType(from, to, v)
		}
		unscaled, err := data.ParseDecimal(text, 0)
		if ok = err == nil && len(unscaled) <= 8; ok {
			n, _ = strconv.ParseInt(string(data.AppendDecimal(nil, unscaled, 0)), 10, 64)
		}
	}
	own, wanted := temporal.UnitOf(from), temporal.UnitOf(to)
	if ok && own.Length > 0 && wanted.Length > 0 {
		if own.Origin != wanted.Origin {
			return nil, wrongType(from, to, v)
		}
		n, ok = temporal.Rescale(n, own.Length, wanted.Length)
	}
	if result, fits := Narrow(n, to.Type); ok && fits {
		return result, nil
	}
	return nil, inexact(to)
}

// ErrInexact is wrapped by the error for a value that its target would round or truncate.
var ErrInexact = errors.New("cannot hold")

func inexact(to *data.Schema) error {
	return fmt.Errorf("%s %w the number exactly", describe(to), ErrInexact)
}

// Narrow returns n as an integer of type t, and whether it fits.
func Narrow(n int64, t data.Type) (any, bool) {
	switch t {
	case data.TypeInt8:
		return int8(n), n == int64(int8(n))
	case data.TypeInt16:
		return int16(n), n == int64(int16(n))
	case data.TypeInt32:
		return int32(n), n == int64(int32(n))
	}
	return n, true
}

// Widen returns an integer of any type as an int64.
func Widen(v any) int64 {
	switch n := v.(type) {
	case int8:
		return int64(n)
	case int16:
		return int64(n)
	case int32:
		return int64(n)
	}
	return v.(int64)
}

// float converts a number if the result is equal, or prints with the same digits.
func float(from, to *data.Schema, v any) (any, error) {
	switch f := v.(type) {
	case float32:
		return float64(f), nil
	case float64:
		if float64(float32(f)) == f || math.IsNaN(f) {
			return float32(f), nil
		}
	}
	text, ok := numberText(from, v)
	if !ok {
		return nil, wrongType(from, to, v)
	}
	bits, digits := 32<<(to.Type-data.TypeFloat32), convert.SignificantDigits(text)
	f, err := strconv.ParseFloat(text, bits)
	printed := strconv.FormatFloat(f, 'e', len(digits)-1, bits)
	if from != nil && from.Type <= data.TypeInt64 { // its trailing zeros are significant
		printed = strconv.FormatFloat(f, 'f', 0, bits)
	}
	if err != nil || convert.SignificantDigits(printed) != digits {
		return nil, inexact(to)
	} else if bits == 32 {
		return float32(f), nil
	}
	return f, nil
}
