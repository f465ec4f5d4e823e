package transform

import (
	"fmt"
	"slices"

	"odradek/connect/data"
)

// change replaces the value of one field.
type change struct {
	field  string
	schema func(*data.Schema) (*data.Schema, error)
	value  func(data.Value) (any, error) // not called for null
}

func (c change) convert(v data.Value) (any, error) {
	if v.Data == nil {
		return nil, nil
	}
	result, err := c.value(v)
	if err != nil && c.field != "" {
		err = fmt.Errorf("field %q: %w", c.field, err)
	}
	return result, err
}

// changeWhole applies a change to a whole key or value instead of one field.
func changeWhole(c change) func(data.Value) (data.Value, error) {
	schema := cached(c.schema)
	return func(v data.Value) (result data.Value, err error) {
		if result.Data, err = c.convert(v); err == nil && v.Schema != nil {
			result.Schema, err = schema(v.Schema)
		}
		return result, err
	}
}

// changeFields applies changes to the fields of an object. A missing field stays missing: as null,
// it would overwrite a stored value.
func changeFields(changes []change, defaults bool) func(data.Value) (data.Value, error) {
	schema := cached(func(s *data.Schema) (*data.Schema, error) { return changeSchema(changes, s) })
	return func(v data.Value) (data.Value, error) {
		if err := requireObject(v); err != nil {
			return v, err
		}
		if m, ok := v.Data.(data.Map); ok {
			return changeMap(changes, slices.Clone(m))
		}
		values := fieldValues(v.Data.(*data.Struct), defaults, 0)
		changed, err := schema(v.Schema)
		for _, c := range changes {
			if i := v.Schema.FieldIndex(c.field); i >= 0 && err == nil {
				values[i], err = c.convert(data.Value{Schema: v.Schema.Fields[i].Schema, Data: values[i]})
			}
		}
		return structValue(changed, values), err
	}
}

func changeSchema(changes []change, s *data.Schema) (_ *data.Schema, err error) {
	changed := *s
	changed.Fields, changed.Default = slices.Clone(s.Fields), nil
	for _, c := range changes {
		if i := s.FieldIndex(c.field); i >= 0 && err == nil {
			changed.Fields[i].Schema, err = c.schema(s.Fields[i].Schema)
		}
	}
	return &changed, err
}

func changeMap(changes []change, m data.Map) (data.Value, error) {
	for _, c := range changes {
		old, found := m.Get(c.field)
		if !found {
			continue
		}
		value, err := c.convert(data.Value{Data: old})
		if err != nil {
			return data.Value{}, err
		}
		m = put(m, c.field, value)
	}
	return data.Value{Data: m}, nil
}
