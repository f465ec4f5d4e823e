package transform

import (
	"errors"
	"fmt"
	"slices"

	"odradek/connect/data"
	"odradek/connect/internal/convert"
)

// requireObject accepts a struct with a schema, or a map with string keys and no schema.
func requireObject(v data.Value) error {
	switch d := v.Data.(type) {
	case nil:
		return errors.New("expected an object, found null; " +
			"exclude tombstones with the predicate RecordIsTombstone and negate=true")
	case *data.Struct:
		if v.Schema != nil && len(d.Values) == len(v.Schema.Fields) {
			return nil
		}
	case data.Map:
		if v.Schema == nil && !slices.ContainsFunc(d,
			func(e data.Entry) bool { return data.TypeOf(e.Key) != data.TypeString }) {
			return nil
		}
	}
	return fmt.Errorf("expected a struct or a schemaless object, found %s; "+
		"use JsonConverter, or wrap the value with HoistField", data.TypeOf(v.Data))
}

// member returns the named field of v, which is an object or null. A missing field is an error only
// if v has a schema.
func member(v data.Value, name string, defaults bool) (data.Value, error) {
	field, _ := v.Field(name)
	if v.Schema == nil {
		return field, nil
	}
	i := v.Schema.FieldIndex(name)
	if i < 0 {
		return field, fmt.Errorf("the schema has no field %q", name)
	}
	field.Schema = v.Schema.Fields[i].Schema
	if field.Data == nil && v.Data != nil && takesDefault(field.Schema, defaults) {
		field.Data = field.Schema.Default
	}
	return field, nil
}

// takesDefault reports whether nil in a field means its default. A required field cannot be null,
// so it is unset.
func takesDefault(field *data.Schema, replaceNull bool) bool {
	return field != nil && (replaceNull || !field.Optional)
}

// uniqueMembers returns m as a value, unless a member would replace another that differs.
func uniqueMembers(m data.Map) (data.Value, error) {
	m, lossless := convert.MergeDuplicates(m)
	if !lossless {
		return data.Value{}, errors.New("the result would have two fields with the same name; " +
			"rename or exclude one with ReplaceField")
	}
	return data.Value{Data: m}, nil
}

// put sets a key of a map that the caller owns.
func put(m data.Map, key string, value any) data.Map {
	if i := slices.IndexFunc(m, func(e data.Entry) bool { return e.Key == key }); i >= 0 {
		m[i].Value = value
		return m
	}
	return append(m, data.Entry{Key: key, Value: value})
}

// withFields returns a required struct schema with the name and annotations of s.
func withFields(s *data.Schema, fields []data.Field) (*data.Schema, error) {
	seen := map[string]bool{}
	for _, field := range fields {
		if seen[field.Name] {
			return nil, fmt.Errorf("the result would have two fields named %q", field.Name)
		}
		seen[field.Name] = true
	}
	return &data.Schema{Type: data.TypeStruct, Name: s.Name, Version: s.Version, Doc: s.Doc,
		Parameters: s.Parameters, Fields: fields}, nil
}

// fieldValues copies the values of a struct, with capacity for extra ones.
func fieldValues(s *data.Struct, defaults bool, extra int) []any {
	values := append(make([]any, 0, len(s.Values)+extra), s.Values...)
	for i := range values {
		if values[i] == nil && takesDefault(s.Schema.Fields[i].Schema, defaults) {
			values[i] = s.Schema.Fields[i].Schema.Default
		}
	}
	return values
}

func structValue(s *data.Schema, values []any) data.Value {
	return data.Value{Schema: s, Data: &data.Struct{Schema: s, Values: values}}
}
