package transform

import (
	"errors"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
)

var insertSettings = []connect.Setting{replaceNull,
	{Name: "topic.field", Doc: "The field for the topic. The suffix ! makes a field required."},
	{Name: "partition.field", Doc: "The field for the partition."},
	{Name: "offset.field", Doc: "The field for the offset, in a sink."},
	{Name: "timestamp.field", Doc: "The field for the record's timestamp."},
	{Name: "static.field", Doc: "The field for static.value."},
	{Name: "static.value", Doc: "A constant string."},
}

// insertable lists what InsertField can add, in the order of the new fields.
var insertable = []struct {
	setting string
	schema  data.Schema
}{
	{"topic.field", data.Schema{Type: data.TypeString}},
	{"partition.field", data.Schema{Type: data.TypeInt32}},
	{"offset.field", data.Schema{Type: data.TypeInt64}},
	{"timestamp.field", timeSchemas["Timestamp"]},
	{"static.field", data.Schema{Type: data.TypeString}},
}

type inserter struct {
	fields   []data.Field
	settings []string // settings[i] is the setting that named fields[i]
	static   any
	defaults bool
	schema   func(*data.Schema) (*data.Schema, error)
}

func newInsertField(c connect.Config) (valueFunc, noteRule, error) {
	in := &inserter{static: c.String("static.value"), defaults: c.Bool(replaceNull.Name)}
	for _, source := range insertable {
		name, required := strings.CutSuffix(strings.TrimSuffix(c.String(source.setting), "?"), "!")
		if name != "" {
			source.schema.Optional = !required
			in.fields = append(in.fields, data.Field{Name: name, Schema: &source.schema})
			in.settings = append(in.settings, source.setting)
		}
	}
	if len(in.fields) == 0 {
		return nil, nil, invalid("static.field", "set this or another *.field setting")
	}
	if c.Has("static.field") && !c.Has("static.value") {
		return nil, nil, invalid("static.value", "is required with static.field")
	}
	in.schema = cached(func(s *data.Schema) (*data.Schema, error) {
		return withFields(s, slices.Concat(s.Fields, in.fields))
	})
	var overwritten []change // in a schemaless object
	for _, field := range in.fields {
		overwritten = append(overwritten, change{field: field.Name})
	}
	return in.apply, changedNotes(overwritten...), nil
}

func (in *inserter) apply(v data.Value, r *connect.Record, offset int64) (data.Value, error) {
	if v.Data == nil {
		return v, nil
	}
	if err := requireObject(v); err != nil {
		return v, err
	}
	if offset == connect.NoOffset && slices.Contains(in.settings, "offset.field") {
		return v, errors.New("a source's record has no offset; remove offset.field")
	}
	if m, ok := v.Data.(data.Map); ok {
		m = append(make(data.Map, 0, len(m)+len(in.fields)), m...)
		for i, setting := range in.settings {
			if value := in.value(setting, r, offset); value != nil {
				m = put(m, in.fields[i].Name, value)
			}
		}
		return data.Value{Data: m}, nil
	}
	values := fieldValues(v.Data.(*data.Struct), in.defaults, len(in.fields))
	for _, setting := range in.settings {
		values = append(values, in.value(setting, r, offset))
	}
	schema, err := in.schema(v.Schema)
	return structValue(schema, values), err
}

func (in *inserter) value(setting string, r *connect.Record, offset int64) any {
	switch {
	case setting == "topic.field":
		return r.Topic
	case setting == "partition.field" && r.HasPartition:
		return r.Partition
	case setting == "offset.field":
		return offset
	case setting == "timestamp.field" && !r.Time.IsZero():
		return r.Time.UnixMilli()
	case setting == "static.field":
		return in.static
	}
	return nil
}
