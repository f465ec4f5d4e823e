package event

import (
	"cmp"
	"errors"
	"strconv"
	"strings"

	"odradek/connect/data"
)

// nonFinite has Debezium's spelling of each special value of numeric.
var nonFinite = map[string]string{
	"NaN": "NAN", "Infinity": "POSITIVE_INFINITY", "-Infinity": "NEGATIVE_INFINITY"}

func isNonFinite(text string) bool { return text == "NaN" || strings.HasSuffix(text, "Infinity") }

var variableDecimalSchema = &data.Schema{
	Type: data.TypeStruct, Name: "io.debezium.data.VariableScaleDecimal", Version: 1,
	Doc: "Variable scaled decimal",
	Fields: []data.Field{
		{Name: "scale", Schema: &data.Schema{Type: data.TypeInt32}},
		{Name: "value", Schema: &data.Schema{Type: data.TypeBytes}},
	},
}

func integer[T int16 | int32 | int64](t data.Type, size int) ColumnCodec {
	return newCodec(t, "", "0", func(text string) (any, error) {
		n, err := strconv.ParseInt(text, 10, size)
		return checked(T(n), err)
	})
}

func float[T float32 | float64](t data.Type, size int) ColumnCodec {
	return newCodec(t, "", "0", func(text string) (any, error) {
		f, err := strconv.ParseFloat(text, size)
		if errors.Is(err, strconv.ErrRange) {
			err = nil // a huge numeric rounds to infinity
		}
		return checked(T(f), err)
	})
}

// numericSize decodes a modifier, which is 4 more than a packed value that has the precision in its
// upper 16 bits and a signed scale in its lower 11 bits.
func numericSize(modifier int) (precision, scale int) {
	return (modifier - 4) >> 16, ((modifier-4)&0x7ff ^ 0x400) - 0x400
}

func (m ColumnModes) numeric(modifier int) ColumnCodec {
	precision, scale := numericSize(modifier)
	c := m.decimal(scale)
	switch {
	case c.Schema.Name != data.DecimalName:
	case modifier < 0:
		c = newCodec(data.TypeStruct, "", "0", decodeVariableDecimal)
		c.Schema = *variableDecimalSchema
		c.Lossy = func(text string) bool {
			return isNonFinite(text) || strings.HasSuffix(text, "0") && strings.Contains(text, ".")
		}
	default:
		c.Lossy = isNonFinite
		c.Schema.Parameters = append(c.Schema.Parameters,
			data.Parameter{Name: "connect.decimal.precision", Value: strconv.Itoa(precision)})
	}
	return c
}

func (m ColumnModes) decimal(scale int) ColumnCodec {
	switch m.Decimal {
	case "double":
		return float[float64](data.TypeFloat64, 64)
	case "string":
		return newCodec(data.TypeString, "", "0", func(text string) (any, error) {
			return cmp.Or(nonFinite[text], text), nil
		})
	}
	c := newCodec(data.TypeBytes, data.DecimalName, "0", func(text string) (any, error) {
		if isNonFinite(text) {
			return nil, nil
		}
		return checked(data.ParseDecimal(text, scale))
	})
	c.Schema.Parameters = []data.Parameter{{Name: "scale", Value: strconv.Itoa(scale)}}
	return c
}

// decodeVariableDecimal drops trailing zeros of the fraction, so equal numbers are equal keys.
func decodeVariableDecimal(text string) (any, error) {
	if isNonFinite(text) {
		return nil, nil
	}
	_, fraction, _ := strings.Cut(text, ".")
	scale := len(strings.TrimRight(fraction, "0"))
	unscaled, err := data.ParseDecimal(text, scale)
	value := &data.Struct{Schema: variableDecimalSchema, Values: []any{int32(scale), unscaled}}
	return checked(value, err)
}

// money returns the codec for money. It reads the digits of text such as -$1,234.56 as an unscaled
// integer and applies MoneyScale, because the true scale depends on the currency.
func (m ColumnModes) money() ColumnCodec {
	c := m.decimal(m.MoneyScale)
	decode, digits := c.Decode, strings.NewReplacer("$", "", ",", "", ".", "")
	c.Decode = func(text string) (any, error) {
		if !strings.Contains(text, "$") {
			return decode(text) // a plain number, from a column's default expression
		}
		unscaled, err := data.ParseDecimal(digits.Replace(text), 0)
		if err != nil {
			return nil, errSyntax
		}
		return decode(string(data.AppendDecimal(nil, unscaled, m.MoneyScale)))
	}
	return c
}
