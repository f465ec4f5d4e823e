package transform

import (
	"cmp"
	"errors"

	"odradek/connect"
	"odradek/connect/data"
)

var metadataSettings = []connect.Setting{replaceNull,
	{Name: "schema.name", Doc: "The new name of the schema."},
	{Name: "schema.version", Type: connect.Int, Doc: "The new version of the schema."},
}

func newSetSchemaMetadata(c connect.Config) (valueFunc, noteRule, error) {
	if !c.Has("schema.name") && !c.Has("schema.version") {
		return nil, nil, invalid("schema.name", "set schema.name, schema.version or both")
	}
	defaults := c.Bool(replaceNull.Name)
	renamed := cached(func(s *data.Schema) (*data.Schema, error) {
		result := *s
		result.Name = cmp.Or(c.String("schema.name"), s.Name)
		result.Version = cmp.Or(c.Int("schema.version"), s.Version)
		return &result, nil
	})
	return func(v data.Value, _ *connect.Record, _ int64) (_ data.Value, err error) {
		if v.Schema == nil {
			if v.Data != nil {
				err = errors.New("the value has no schema")
			}
			return v, err
		}
		v.Schema, err = renamed(v.Schema)
		if s, ok := v.Data.(*data.Struct); ok {
			v = structValue(v.Schema, fieldValues(s, defaults, 0))
		}
		return v, err
	}, nil, nil
}
