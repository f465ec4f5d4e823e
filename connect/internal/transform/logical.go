package transform

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/connect/internal/exact"
)

func logicalRouterClass(name, keyField string) Class {
	return Class{debeziumPackage + name, []connect.Setting{mapping.SchemaNameSetting,
		{Name: "topic.regex", Required: true, Doc: "Matches the whole names of the topics to merge."},
		{Name: "topic.replacement", Required: true, Doc: "The new topic, with $1 for a group."},
		{Name: "key.enforce.uniqueness", Type: connect.Boolean, Default: "true",
			Doc: "Add a field with the original topic to the key."},
		{Name: "key.field.name", Default: keyField, Doc: "The name of the added key field."},
		{Name: "key.field.regex", Doc: "Matches the original topic, for key.field.replacement."},
		{Name: "key.field.replacement", Doc: "The value of the added key field."},
		{Name: "logical.table.cache.size", Aliases: []string{"logical.destination.cache.size"},
			Ignored: true, Doc: "The cache has a fixed size."},
	}, newLogicalRouter}
}

// logicalRouter sends the events of several tables, such as shards, to one topic.
type logicalRouter struct {
	topic, origin renamer
	keyField      string // empty if keys need not be unique
	names         mapping.NameMode
	key, envelope func(routedSchema) (*data.Schema, error)
}

type routedSchema struct {
	*data.Schema
	topic string
}

func newLogicalRouter(c connect.Config) (_ Func, err error) {
	l := &logicalRouter{names: mapping.NameMode(c.String(mapping.SchemaNameSetting.Name))}
	l.key, l.envelope = cached(l.keySchema), cached(l.envelopeSchema)
	if c.Bool("key.enforce.uniqueness") {
		if l.keyField = c.String("key.field.name"); l.keyField == "" {
			return nil, invalid("key.field.name", "must not be empty")
		}
	}
	if strings.TrimSpace(c.String("key.field.regex")) != "" {
		if c.String("key.field.replacement") == "" {
			return nil, invalid("key.field.replacement", "is required with key.field.regex")
		}
		if l.origin, err = newRenamer(c, "key.field.regex", "key.field.replacement"); err != nil {
			return nil, err
		}
	}
	l.topic, err = newRenamer(c, "topic.regex", "topic.replacement")
	return l.apply, err
}

func (l *logicalRouter) apply(r *connect.Record, _ int64) (_ bool, err error) {
	topic, matched := l.topic(r.Topic)
	if !matched || topic == "" {
		return true, nil
	}
	origin := r.Topic
	if l.origin != nil {
		origin, _ = l.origin(origin)
	}
	l.extendKeyHeaders(r, origin)
	if r.Key, err = l.routeKey(r.Key, origin, topic); err != nil {
		return false, fmt.Errorf("key: %w", err)
	}
	r.Topic = topic
	event, isStruct := r.Value.Data.(*data.Struct)
	if !isStruct || !isChangeEvent(r.Value) {
		return true, nil
	}
	schema, err := l.envelope(routedSchema{event.Schema, topic})
	values := slices.Clone(event.Values)
	for i, field := range schema.Fields {
		if row, ok := values[i].(*data.Struct); ok && row.Schema != field.Schema {
			values[i] = &data.Struct{Schema: field.Schema, Values: row.Values}
		}
	}
	r.Value = structValue(schema, values)
	return true, err
}

func (l *logicalRouter) routeKey(key data.Value, origin, topic string) (data.Value, error) {
	s, isStruct := key.Data.(*data.Struct)
	if key.Data == nil || !isStruct && l.keyField == "" {
		return key, nil
	}
	if err := requireObject(key); err != nil {
		return key, err
	}
	if _, taken := key.Field(l.keyField); taken {
		return key, fmt.Errorf("it already has a field %q; change key.field.name", l.keyField)
	}
	if !isStruct {
		return data.Value{Data: put(slices.Clone(key.Data.(data.Map)), l.keyField, origin)}, nil
	}
	values := s.Values
	if l.keyField != "" {
		values = append(slices.Clip(values), origin)
	}
	schema, err := l.key(routedSchema{key.Schema, topic})
	return structValue(schema, values), err
}

// extendKeyHeaders adds the key field to the other key of a key change. A sink needs the whole old
// key to find the row with the unchanged TOAST values.
func (l *logicalRouter) extendKeyHeaders(r *connect.Record, origin string) {
	for i, h := range r.Headers {
		if l.keyField == "" || h.Key != exact.OldKey && h.Key != exact.NewKey {
			continue
		}
		if members, isObject := bytes.CutSuffix(h.Value, []byte("}")); isObject &&
			!bytes.HasPrefix(members, []byte(`{"schema":{`)) { // as JsonConverter writes headers
			added := convert.Header(data.Value{Data: data.Map{{Key: l.keyField, Value: origin}}})
			r.Headers = slices.Clone(r.Headers)
			r.Headers[i].Value = slices.Concat(members, []byte(","), added[len("{"):])
		}
	}
}

func (l *logicalRouter) keySchema(s routedSchema) (*data.Schema, error) {
	key := l.renamed(*s.Schema, s.topic+".Key")
	if l.keyField != "" {
		key.Fields = append(key.Fields,
			data.Field{Name: l.keyField, Schema: &data.Schema{Type: data.TypeString}})
	}
	return key, nil
}

func (l *logicalRouter) envelopeSchema(s routedSchema) (*data.Schema, error) {
	envelope := l.renamed(*s.Schema, s.topic+".Envelope")
	for i, field := range envelope.Fields {
		if field.Name == "before" || field.Name == "after" {
			envelope.Fields[i].Schema = l.renamed(*field.Schema, s.topic+".Value")
		}
	}
	return envelope, nil
}

func (l *logicalRouter) renamed(s data.Schema, name string) *data.Schema {
	s.Name, s.Fields, s.Default = l.names.Schema(name), slices.Clone(s.Fields), nil
	return &s
}
