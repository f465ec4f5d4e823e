package transform

import (
	"slices"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
)

var hoistSettings = []connect.Setting{
	{Name: "field", Required: true, Doc: "The only field of the object that wraps the value."},
}

func newHoistField(c connect.Config) (valueFunc, noteRule, error) {
	name := c.String("field")
	wrapper := cached(func(s *data.Schema) (*data.Schema, error) {
		return withFields(&data.Schema{}, []data.Field{{Name: name, Schema: s}})
	})
	return func(v data.Value, _ *connect.Record, _ int64) (data.Value, error) {
		if v.Schema == nil {
			return data.Value{Data: data.Map{{Key: name, Value: v.Data}}}, nil
		}
		schema, err := wrapper(v.Schema)
		return structValue(schema, []any{v.Data}), err
	}, func(n exact.Note) []string { return slices.Insert(n.Path, 1, name) }, nil
}
