package transform

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
)

var castSettings = []connect.Setting{replaceNull,
	{Name: "spec", Type: connect.List, Required: true,
		Doc: "Pairs of field:type, or one type for the whole value. The types are int8, int16, " +
			"int32, int64, float32, float64, boolean and string."},
}

func newCast(c connect.Config) (valueFunc, noteRule, error) {
	var changes []change
	specs := c.List("spec")
	for _, spec := range specs {
		field, name, named := strings.Cut(spec, ":")
		if !named {
			field, name = "", spec
		}
		target := data.TypeString
		for target > 0 && !strings.EqualFold(target.String(), strings.TrimSpace(name)) {
			target--
		}
		if target == 0 || !named && len(specs) > 1 {
			return nil, nil, invalid("spec", "must be one type, or pairs of field:type; "+
				"the types are int8, int16, int32, int64, float32, float64, boolean and string")
		}
		next := castChange(strings.TrimSpace(field), target)
		if !named {
			return unlessNull(changeWhole(next)), dropNote, nil
		}
		changes = slices.DeleteFunc(changes, func(c change) bool { return c.field == next.field })
		changes = append(changes, next)
	}
	return unlessNull(changeFields(changes, c.Bool(replaceNull.Name))), changedNotes(changes...), nil
}

func castChange(field string, target data.Type) change {
	c := change{field: field, value: func(v data.Value) (any, error) {
		if result, ok := cast(v, target); ok {
			return result, nil
		}
		return nil, fmt.Errorf("cannot cast this %s to %s; choose a type that holds the value",
			data.TypeOf(v.Data), target)
	}}
	c.schema = func(s *data.Schema) (*data.Schema, error) {
		result := &data.Schema{Type: target, Optional: s.Optional}
		// A default that the type cannot hold is omitted.
		result.Default, _ = c.convert(data.Value{Schema: s, Data: s.Default})
		return result, nil
	}
	return c
}

var booleanWords = map[string]bool{
	"true": true, "t": true, "yes": true, "y": true, "on": true, "1": true,
	"false": false, "f": false, "no": false, "n": false, "off": false, "0": false, "": false,
}

// cast drops a fraction for an integer type, and rounds for a float type. It fails for a value
// outside the range of the type.
func cast(v data.Value, target data.Type) (any, bool) {
	v = convert.UnquoteDocument(v)
	if v.Data == nil {
		return nil, true
	}
	if target == data.TypeString {
		return string(convert.AppendText(nil, v)), data.TypeOf(v.Data) <= data.TypeBytes
	}
	switch d := convert.ParseDocument(v).Data.(type) {
	case string:
		if target == data.TypeBoolean {
			result, known := booleanWords[strings.ToLower(strings.TrimSpace(d))]
			return result, known
		}
		return convert.ParseNumber(strings.TrimSpace(d), target)
	case bool:
		if d {
			return castInteger(1, target)
		}
		return castInteger(0, target)
	case int8, int16, int32, int64:
		return castInteger(mapping.Widen(d), target)
	case float32:
		return castFloat(float64(d), target)
	case float64:
		return castFloat(d, target)
	case data.Number:
		return castDecimal(string(d), target)
	case []byte:
		if scale, ok := v.Schema.Scale(); ok {
			return castDecimal(string(data.AppendDecimal(nil, d, scale)), target)
		}
	}
	return nil, false
}

func castDecimal(text string, target data.Type) (any, bool) {
	if target > data.TypeInt64 {
		f, err := strconv.ParseFloat(text, 64)
		result, ok := castFloat(f, target)
		return result, ok && err == nil
	}
	if strings.ContainsAny(text, "eE") {
		f, _ := strconv.ParseFloat(text, 64) // infinite if it is too large
		if size := math.Abs(f); size < 1 || size > 1<<63 {
			return castFloat(f, target)
		}
		exact, ok := new(big.Rat).SetString(text)
		if !ok {
			return nil, false
		}
		text = new(big.Int).Quo(exact.Num(), exact.Denom()).String()
	}
	whole, _, _ := strings.Cut(text, ".")
	return convert.ParseNumber(whole, target)
}

func castFloat(f float64, target data.Type) (any, bool) {
	switch {
	case target == data.TypeFloat64:
		return f, true
	case target == data.TypeFloat32:
		return float32(f), math.IsInf(f, 0) == math.IsInf(float64(float32(f)), 0)
	case target == data.TypeBoolean:
		return f != 0, !math.IsNaN(f)
	case f >= -(1<<63) && f < 1<<63:
		return mapping.Narrow(int64(f), target)
	}
	return nil, false
}

func castInteger(n int64, target data.Type) (any, bool) {
	switch target {
	case data.TypeFloat32:
		return float32(n), true
	case data.TypeFloat64:
		return float64(n), true
	case data.TypeBoolean:
		return n != 0, true
	}
	return mapping.Narrow(n, target)
}
