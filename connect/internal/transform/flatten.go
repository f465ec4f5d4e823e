package transform

import (
	"fmt"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
)

// maxFlatName bounds a joined name. Without it, one long name could be repeated in every field.
const maxFlatName = 1024

var errFlatName = fmt.Errorf("a flattened field name is longer than %d bytes", maxFlatName)

var flattenSettings = []connect.Setting{replaceNull,
	{Name: "delimiter", Default: ".", Doc: "Joins the names of nested fields."},
}

func newFlatten(c connect.Config) (valueFunc, noteRule, error) {
	f := flattener{c.String("delimiter"), c.Bool(replaceNull.Name)}
	flatSchema := cached(func(s *data.Schema) (*data.Schema, error) {
		fields, err := f.fields(nil, "", s)
		if err != nil {
			return nil, err
		}
		return withFields(s, fields)
	})
	return unlessNull(func(v data.Value) (data.Value, error) {
		if err := requireObject(v); err != nil {
			return v, err
		}
		if m, ok := v.Data.(data.Map); ok {
			flat, err := f.entries(make(data.Map, 0, len(m)), "", m)
			if err != nil {
				return v, err
			}
			return uniqueMembers(flat)
		}
		schema, err := flatSchema(v.Schema)
		if err != nil {
			return v, err
		}
		return structValue(schema, f.values(make([]any, 0, len(schema.Fields)), v)), nil
	}), f.note, nil
}

type flattener struct {
	delimiter string
	defaults  bool
}

func (f flattener) entries(flat data.Map, prefix string, m data.Map) (_ data.Map, err error) {
	for _, entry := range m {
		name := prefix + string(convert.AppendText(nil, data.Value{Data: entry.Key}))
		if len(name) > maxFlatName {
			return nil, errFlatName
		}
		if nested, ok := entry.Value.(data.Map); !ok {
			flat = append(flat, data.Entry{Key: name, Value: entry.Value})
		} else if flat, err = f.entries(flat, name+f.delimiter, nested); err != nil {
			return nil, err
		}
	}
	return flat, nil
}

// fields appends the leaf fields of s to flat. A leaf is optional if s is, and a leaf without a
// default takes its value in the default of s.
func (f flattener) fields(flat []data.Field, prefix string, s *data.Schema) ([]data.Field, error) {
	for i, field := range s.Fields {
		name, child := prefix+field.Name, *field.Schema
		if len(name) > maxFlatName {
			return nil, errFlatName
		}
		child.Optional = child.Optional || s.Optional
		if inherited, ok := s.Default.(*data.Struct); ok && child.Default == nil {
			child.Default = inherited.Values[i]
		}
		var err error
		if child.Type != data.TypeStruct {
			flat = append(flat, data.Field{Name: name, Schema: &child})
		} else if flat, err = f.fields(flat, name+f.delimiter, &child); err != nil {
			return nil, err
		}
	}
	return flat, nil
}

func (f flattener) values(flat []any, v data.Value) []any {
	if v.Schema.Type != data.TypeStruct {
		return append(flat, v.Data)
	}
	s, _ := v.Data.(*data.Struct)
	for i, field := range v.Schema.Fields {
		child := data.Value{Schema: field.Schema}
		if s != nil {
			child.Data = s.Values[i]
			if child.Data == nil && takesDefault(field.Schema, f.defaults) {
				child.Data = field.Schema.Default
			}
		}
		flat = f.values(flat, child)
	}
	return flat
}
