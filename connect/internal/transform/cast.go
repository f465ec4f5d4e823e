package transform

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
)

var castSettings = []connect.Setting{replaceNull,
	{Name: "spec", Type: connect.List, Required: true,
		Doc: "Pairs of field:type, or one type for the whole value."},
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
		return nil, fmt.Errorf("cannot cast this %s to %s", data.TypeOf(v.Data), target)
	}}
	c.schema = func(s *data.Schema) (_ *data.Schema, err error) {
		result := &data.Schema{Type: target, Optional: s.Optional}
		result.Default, err = c.convert(data.Value{Schema: s, Data: s.Default})
		return result, err
	}
	return c
}

func cast(v data.Value, target data.Type) (any, bool) {
	if target == data.TypeString {
		return string(convert.AppendText(nil, v)), data.TypeOf(v.Data) <= data.TypeBytes
	}
	switch d := v.Data.(type) {
	case string:
		if target == data.TypeBoolean {
			return strings.EqualFold(d, "true"), true
		}
		return convert.ParseNumber(strings.TrimSpace(d), target)
	case bool:
		if d {
			return castNumber(int64(1), target), true
		}
		return castNumber(int64(0), target), true
	case int8, int16, int32, int64:
		return castNumber(reflect.ValueOf(d).Int(), target), true
	case float32, float64:
		return castFloat(reflect.ValueOf(d).Float(), target), true
	case data.Number:
		return castDecimal(string(d), target)
	case []byte:
		if scale, ok := v.Schema.Scale(); ok {
			return castDecimal(string(data.AppendDecimal(nil, d, scale)), target)
		}
	}
	return nil, false
}

func isFloat(t data.Type) bool { return t == data.TypeFloat32 || t == data.TypeFloat64 }

func castDecimal(text string, target data.Type) (any, bool) {
	if isFloat(target) || strings.ContainsAny(text, "eE") {
		f, err := strconv.ParseFloat(text, 64)
		return castFloat(f, target), err == nil
	}
	whole, _, _ := strings.Cut(text, ".")
	n, err := strconv.ParseInt(whole, 10, 64)
	return castNumber(n, target), err == nil
}

// castFloat saturates like Java: at 64 bits for int64, and at 32 bits for smaller integers.
func castFloat(f float64, target data.Type) any {
	limit := int64(math.MaxInt32)
	if target == data.TypeInt64 {
		limit = math.MaxInt64
	}
	switch {
	case isFloat(target):
		return castNumber(f, target)
	case math.IsNaN(f):
		return castNumber(int64(0), target)
	case f >= float64(limit):
		return castNumber(limit, target)
	}
	return castNumber(int64(max(f, float64(-limit-1))), target)
}

func castNumber[N int64 | float64](n N, target data.Type) any {
	switch target {
	case data.TypeInt8:
		return int8(n)
	case data.TypeInt16:
		return int16(n)
	case data.TypeInt32:
		return int32(n)
	case data.TypeInt64:
		return int64(n)
	case data.TypeFloat32:
		return float32(n)
	case data.TypeFloat64:
		return float64(n)
	}
	return n != 0
}
