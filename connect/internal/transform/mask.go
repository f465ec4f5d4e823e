package transform

import (
	"cmp"
	"fmt"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/connect/internal/exact"
	"odradek/connect/internal/jsontext"
)

var maskSettings = []connect.Setting{replaceNull,
	{Name: "fields", Type: connect.List, Required: true, Doc: "The fields to mask."},
	{Name: "replacement", Doc: "The new value of strings and numbers, instead of empty or zero."},
}

// newMaskKey keeps the defaults, because a key's schema is among the bytes that select a partition.
func newMaskKey(c connect.Config) (valueFunc, noteRule, error) { return newMaskField(c, false) }

// newMaskValue also masks the default of a required field. A sink that adds the column would
// otherwise fill the existing rows with their real value.
func newMaskValue(c connect.Config) (valueFunc, noteRule, error) { return newMaskField(c, true) }

func newMaskField(c connect.Config, masksDefaults bool) (valueFunc, noteRule, error) {
	replacement := c.String("replacement")
	value := func(v data.Value) (any, error) { return mask(v, replacement) }
	schema := func(s *data.Schema) (_ *data.Schema, err error) {
		if masksDefaults && !s.Optional && s.Default != nil {
			s = new(*s)
			s.Default, err = value(data.Value{Schema: s, Data: s.Default})
		}
		return exact.WithoutInitial(s), err
	}
	var changes []change
	for _, field := range c.List("fields") {
		changes = append(changes, change{field, schema, value})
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
	case v.Schema != nil && mapping.IsDocument(v.Schema):
		return jsontext.Quote(replacement), nil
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
