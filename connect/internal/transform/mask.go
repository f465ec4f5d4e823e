package transform

import (
	"cmp"
	"fmt"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/exact"
)

var maskSettings = []connect.Setting{replaceNull,
	{Name: "fields", Type: connect.List, Required: true, Doc: "The fields to mask."},
	{Name: "replacement", Doc: "The new value of strings and numbers, instead of empty or zero."},
}

func newMaskField(c connect.Config) (valueFunc, noteRule, error) {
	replacement := c.String("replacement")
	var changes []change
	for _, field := range c.List("fields") {
		changes = append(changes, change{field: field,
			schema: func(s *data.Schema) (*data.Schema, error) { return exact.WithoutInitial(s), nil },
			value:  func(v data.Value) (any, error) { return mask(v, replacement) }})
	}
	return unlessNull(changeFields(changes, c.Bool(replaceNull.Name))), changedNotes(changes...), nil
}

func mask(v data.Value, replacement string) (any, error) {
	if scale, ok := v.Schema.Scale(); ok {
		return data.ParseDecimal(cmp.Or(replacement, "0"), scale)
	}
	t := cmp.Or(data.TypeOf(v.Data), data.TypeFloat64) // a Number counts as a float
	if number, ok := convert.ParseNumber(cmp.Or(replacement, "0"), t); ok {
		return number, nil
	}
	switch {
	case t == data.TypeString:
		return replacement, nil
	case replacement != "":
		return nil, fmt.Errorf("the replacement is not a valid %s", t)
	case t == data.TypeBoolean:
		return false, nil
	case t == data.TypeArray:
		return []any{}, nil
	case t == data.TypeMap:
		return data.Map{}, nil
	}
	return nil, fmt.Errorf("cannot mask the type %s; remove the field with ReplaceField", t)
}
