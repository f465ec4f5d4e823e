package transform

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/exact"
)

const deletedField = "__deleted"

var unwrapSettings = []connect.Setting{replaceNull,
	{Name: "delete.tombstone.handling.mode", Default: "tombstone",
		Values: []string{"drop", "tombstone", "rewrite", "rewrite-with-tombstone", "delete-to-tombstone"},
		Doc: "What becomes of a delete event and of the tombstone after it. tombstone and " +
			"delete-to-tombstone send one tombstone, and drop sends nothing. rewrite sends the old row " +
			"with __deleted set to true, and rewrite-with-tombstone adds a tombstone."},
	{Name: "route.by.field", Doc: "The column whose value replaces the topic."},
	{Name: "add.fields", Type: connect.List,
		Doc: "Metadata to add to the row, such as op, table or source.ts_ms:new_name."},
	{Name: "add.fields.prefix", Default: "__", Doc: "The prefix of added fields."},
	{Name: "add.headers", Type: connect.List, Doc: "Metadata to add as headers."},
	{Name: "add.headers.prefix", Default: "__", Doc: "The prefix of added headers."},
	{Name: "drop.fields.header.name", Doc: "A header that lists fields to remove from the row."},
	{Name: "drop.fields.from.key", Type: connect.Boolean, Default: "false",
		Doc: "Remove the listed fields from the key too."},
	{Name: "drop.fields.keep.schema.compatible", Type: connect.Boolean, Default: "true",
		Doc: "Remove only optional fields. Without schemas, only the key's fields count as " +
			"required."},

	{Name: "delete.handling.mode", Default: "drop", Values: []string{"drop", "rewrite", "none"},
		Doc: "With drop.tombstones, the older form of delete.tombstone.handling.mode. Either " +
			"setting selects Debezium 2's behaviour, whose defaults drop deletes."},
	{Name: "drop.tombstones", Type: connect.Boolean, Default: "true",
		Doc: "Drop the tombstone after a delete event; see delete.handling.mode."},
	{Name: "drop.deletes", Type: connect.Boolean, Default: "true",
		Doc: "false is the older form of delete.handling.mode=none."},
	{Name: "add.source.fields", Type: connect.List, Doc: "The older form of add.fields."},
	{Name: "operation.header", Type: connect.Boolean, Default: "false",
		Doc: "Without add.headers, put the operation in the header __debezium-operation."},
}

// unwrapper replaces a change event with its row.
type unwrapper struct {
	dropDeletes, keepTombstones, rewrite, defaults bool

	onDrop          error // a warning, if no setting has chosen to drop deletes
	routeBy         string
	dropper         fieldDropper
	fields, headers []eventField
	schema          func(rowSchemas) (*data.Schema, error)
}

type rowSchemas struct {
	event, row *data.Schema
}

func newUnwrap(c connect.Config) (Func, error) {
	older := c.Has("delete.handling.mode") || c.Has("drop.tombstones") || c.Has("drop.deletes")
	return newUnwrapper(c, older)
}

func newUnwrapFromEnvelope(c connect.Config) (Func, error) {
	return newUnwrapper(c, true)
}

// newUnwrapper follows Debezium's precedence: each setting overrides its older form.
func newUnwrapper(c connect.Config, olderDeletes bool) (_ Func, err error) {
	mode := c.String("delete.tombstone.handling.mode")
	u := &unwrapper{
		keepTombstones: mode == "rewrite-with-tombstone",
		defaults:       c.Bool(replaceNull.Name),
		routeBy:        c.String("route.by.field"),
		dropper: fieldDropper{c.String("drop.fields.header.name"), c.Bool("drop.fields.from.key"),
			c.Bool("drop.fields.keep.schema.compatible")},
	}
	if olderDeletes && !c.Has("delete.tombstone.handling.mode") {
		mode, u.keepTombstones = c.String("delete.handling.mode"), !c.Bool("drop.tombstones")
		if !c.Has("delete.handling.mode") && !c.Bool("drop.deletes") {
			mode = "none"
		}
		if !c.Has("delete.handling.mode") && !c.Has("drop.deletes") && !u.keepTombstones {
			u.onDrop = Warning("dropping deletes; set delete.tombstone.handling.mode to keep them")
		}
	}
	u.dropDeletes, u.rewrite = mode == "drop", strings.HasPrefix(mode, "rewrite")
	u.schema = cached(u.extendSchema)
	if u.fields, err = parseEventFields(c, "add.fields"); err == nil {
		u.headers, err = parseEventFields(c, "add.headers")
	}
	if u.fields == nil {
		for _, name := range c.List("add.source.fields") {
			u.fields = append(u.fields, eventField{"source", name, "__" + name})
		}
	}
	if u.headers == nil && c.Bool("operation.header") {
		u.headers = []eventField{{field: "op", name: "__debezium-operation"}}
	}
	return u.apply, err
}

// isChangeEvent recognizes an envelope by the name of its schema, or else by its members.
func isChangeEvent(v data.Value) bool {
	if v.Schema != nil {
		return strings.HasSuffix(v.Schema.Name, ".Envelope")
	}
	_, hasOp := v.Field("op")
	_, hasSource := v.Field("source")
	_, hasAfter := v.Field("after")
	return hasOp && hasSource && hasAfter
}

func (u *unwrapper) apply(r *connect.Record, offset int64) (_ bool, err error) {
	event := r.Value
	if event.Data == nil && !IsTruncate(r) {
		for _, header := range u.headers {
			if header.field == "op" {
				addHeader(r, header.name, []byte("d"))
			}
		}
		return u.keepTombstones, nil
	}
	if !isChangeEvent(event) {
		return true, nil
	}
	side := "after"
	row, _ := event.Field(side)
	deleted := row.Data == nil
	if deleted {
		if op, _ := event.Field("op"); op.Data == "t" {
			return u.unwrapTruncate(r, offset != connect.NoOffset)
		}
		if u.dropDeletes {
			return false, u.onDrop
		}
		side = "before"
		row, _ = event.Field(side)
	}
	if err := u.annotate(r, row); err != nil {
		return false, err
	}
	if deleted && (!u.rewrite || row.Data == nil) {
		r.Value = data.Value{}
	} else {
		r.Value, err = u.extend(event, row, deleted)
	}
	followNotes(r, exact.Value, extractedNotes(side))
	if err == nil && u.dropper.header != "" {
		err = u.dropper.apply(r)
	}
	return true, err
}

// annotate sets the headers and the topic of a change event.
func (u *unwrapper) annotate(r *connect.Record, row data.Value) error {
	for _, header := range u.headers {
		value, err := header.read(r.Value)
		if err != nil {
			return err
		}
		addHeader(r, header.name, convert.Header(value))
	}
	if u.routeBy != "" {
		topic, _ := row.Field(u.routeBy)
		if topic.Data == nil {
			return fmt.Errorf("route.by.field: the column %q is null or missing", u.routeBy)
		}
		r.Topic = string(convert.AppendText(nil, topic))
	}
	return nil
}

func (u *unwrapper) extend(event, row data.Value, deleted bool) (data.Value, error) {
	if err := requireObject(row); err != nil {
		return row, err
	}
	var values []any
	m, schemaless := row.Data.(data.Map)
	add := func(_ string, value any) { values = append(values, value) }
	if schemaless {
		m = slices.Clone(m)
		add = func(name string, value any) { m = put(m, name, value) }
	} else {
		values = fieldValues(row.Data.(*data.Struct), u.rewrite && u.defaults, len(u.fields)+1)
	}
	if u.rewrite {
		add(deletedField, strconv.FormatBool(deleted))
	}
	for _, field := range u.fields {
		value, err := field.read(event)
		if err != nil {
			return row, err
		}
		add(field.name, value.Data)
	}
	if schemaless {
		return data.Value{Data: m}, nil
	}
	schema, err := u.schema(rowSchemas{event.Schema, row.Schema})
	return structValue(schema, values), err
}

func (u *unwrapper) extendSchema(s rowSchemas) (*data.Schema, error) {
	fields := slices.Clone(s.row.Fields)
	add := func(name string, schema data.Schema) {
		schema.Optional, schema.Default = true, nil
		fields = append(fields, data.Field{Name: name, Schema: &schema})
	}
	if u.rewrite {
		add(deletedField, data.Schema{Type: data.TypeString})
	}
	for _, field := range u.fields {
		value, err := field.read(data.Value{Schema: s.event})
		if err != nil {
			return nil, err
		}
		add(field.name, *value.Schema)
	}
	return withFields(s.row, fields)
}

// eventField is an element of add.fields or add.headers: [parent.]field[:name].
type eventField struct {
	parent, field, name string
}

func parseEventFields(c connect.Config, setting string) (fields []eventField, err error) {
	for _, text := range c.List(setting) {
		path, name, _ := strings.Cut(text, ":")
		if path == "" || strings.Count(path, ".") > 1 || strings.Contains(name, ":") {
			return nil, invalid(setting, "must list field or struct.field, each with an optional :name")
		}
		f := eventField{parent: "source", field: path}
		switch parent, field, qualified := strings.Cut(path, "."); {
		case qualified:
			f.parent, f.field = parent, field
		case slices.Contains([]string{"op", "ts_ms", "ts_us", "ts_ns"}, path):
			f.parent = ""
		case slices.Contains([]string{"id", "total_order", "data_collection_order"}, path):
			f.parent = "transaction"
		}
		f.name = c.String(setting+".prefix") + cmp.Or(name, strings.ReplaceAll(path, ".", "_"))
		fields = append(fields, f)
	}
	return fields, nil
}

func (f eventField) read(event data.Value) (data.Value, error) {
	if f.parent != "" {
		if parent, err := member(event, f.parent, false); err == nil {
			if value, err := member(parent, f.field, false); err == nil {
				return value, nil
			}
		}
	}
	return member(event, f.field, false)
}
