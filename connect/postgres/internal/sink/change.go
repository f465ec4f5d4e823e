package sink

import (
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
)

// columnsMax is PostgreSQL's limit for a table.
const columnsMax = 1600

// action is what a statement does.
type action byte

const (
	skip action = iota
	insertRow
	upsertRow
	updateRow
	patchRow // an upsert that lacks unchanged TOAST values
	deleteRow
	truncateTable
	saveRow // this and the next two implement key changes; see keychange.go
	loadRow
	releaseRow
)

// cell is one field of a record and, once the table is known, its column.
type cell struct {
	name string
	data.Value
	column *column
	// literal means that Data is a string in PostgreSQL's own format.
	literal bool
	// omitted means that the record has no such field.
	omitted bool
}

// change is the table change that a record describes. Its slices are reused for the next record.
type change struct {
	action      action
	table       tableName
	op          string     // the "op" field of a Debezium envelope, or ""
	source      data.Value // the "source" field of a Debezium envelope
	key, values []cell
}

// parse interprets a change event, a flat record or a tombstone.
func (c *change) parse(r *connect.SinkRecord, o *options) (err error) {
	*c = change{action: o.mode, key: c.key[:0], values: c.values[:0]}
	row := r.Value
	op, enveloped := operation(row)
	if enveloped {
		c.op = op
		c.source, _ = row.Field("source")
		row, _ = row.Field("after")
	}
	// A tombstone has no "source" field, so it is skipped if the table name depends on that field. The
	// delete event before it has already deleted the row.
	tombstone := r.Value.Data == nil
	switch {
	case o.deletes && (op == "d" || tombstone && !o.names.usesSource):
		c.action = deleteRow
	case o.truncates && op == "t":
		c.action = truncateTable
	case tombstone || op == "d" || op == "t" || op == "m":
		c.action = skip
		return nil
	case enveloped && op != "c" && op != "u" && op != "r":
		return badRecord("the change event has the unknown op %.20q", op)
	}
	if c.table, err = o.names.name(r.Topic, c.source); err != nil || c.action == truncateTable {
		return err
	}
	if err := c.parseKey(r, row, o); err != nil || c.action == deleteRow {
		return err
	}
	if c.values, err = appendFields(c.values, row); err != nil {
		return err
	}
	c.values = slices.DeleteFunc(c.values, func(v cell) bool {
		return slices.ContainsFunc(c.key, func(k cell) bool { return k.name == v.name }) ||
			listed(o.exclude, r.Topic, v.name) || o.include != nil && !listed(o.include, r.Topic, v.name)
	})
	return nil
}

// addOmitted adds a cell for each TOASTable column that the event lacks. The source omits an
// unchanged TOAST value if the column's type has no placeholder.
func (c *change) addOmitted(t *table) {
	if c.op == "" || len(c.key)+len(c.values) == len(t.columns) {
		return
	}
	for _, column := range t.columns {
		has := func(v cell) bool { return v.column == column }
		if column.toastable && !column.generated &&
			!slices.ContainsFunc(c.key, has) && !slices.ContainsFunc(c.values, has) {
			c.values = append(c.values, cell{name: column.name, column: column, omitted: true})
		}
	}
}

// operation returns the op of a Debezium envelope, and false for any other value.
func operation(v data.Value) (string, bool) {
	field, _ := v.Field("op")
	op, ok := field.Data.(string)
	if !ok {
		return "", false
	}
	source, _ := v.Field("source")
	_, hasBefore := v.Field("before")
	_, hasAfter := v.Field("after")
	_, hasConnector := source.Field("connector")
	if isObject(source) && (hasBefore || hasAfter || hasConnector && (op == "t" || op == "m")) {
		return op, true
	}
	return "", false
}

func isObject(v data.Value) bool {
	t := data.TypeOf(v.Data)
	return t == data.TypeStruct || t == data.TypeMap
}

var (
	partitionSchema = &data.Schema{Type: data.TypeInt32}
	offsetSchema    = &data.Schema{Type: data.TypeInt64}
)

func (c *change) parseKey(r *connect.SinkRecord, row data.Value, o *options) (err error) {
	from := r.Key
	if o.keyMode == "record_value" {
		from = row
	}
	switch {
	case o.keyMode == "none":
		return nil
	case o.keyMode == "kafka":
		for i, v := range []data.Value{{Data: r.Origin.Topic},
			{Schema: partitionSchema, Data: r.Origin.Partition},
			{Schema: offsetSchema, Data: r.Origin.Offset}} {
			c.key = append(c.key, cell{name: o.keyFields[i], Value: v})
		}
	case from.Data == nil:
	case !isObject(from) && len(o.keyFields) == 1:
		c.key = append(c.key, cell{name: o.keyFields[0], Value: from})
	case !isObject(from):
		return badRecord("the key has no fields; name its one column in primary.key.fields")
	case len(o.keyFields) == 0:
		c.key, err = appendFields(c.key, from)
	default:
		for _, name := range o.keyFields {
			v, _ := from.Field(name)
			c.key = append(c.key, cell{name: name, Value: v})
		}
	}
	if err == nil && len(c.key) == 0 {
		return badRecord("the record has no key, which primary.key.mode=%s requires", o.keyMode)
	}
	for _, k := range c.key {
		if k.Data == nil || o.placeholder.Matches(k.Data) {
			return badRecord("the key field %.80q is null, missing or unavailable", k.name)
		}
	}
	return err
}

func appendFields(cells []cell, row data.Value) ([]cell, error) {
	switch d := row.Data.(type) {
	case *data.Struct:
		for i, f := range d.Schema.Fields {
			cells = append(cells, cell{name: f.Name, Value: data.Value{Schema: f.Schema, Data: d.Values[i]}})
		}
	case data.Map:
		var schema *data.Schema
		if row.Schema != nil {
			schema = row.Schema.Value
		}
		for _, entry := range d {
			name, _ := entry.Key.(string) // an empty name is rejected later
			cells = append(cells, cell{name: name, Value: data.Value{Schema: schema, Data: entry.Value}})
		}
	default:
		return nil, badRecord("the row is not a struct or a JSON object; " +
			"check value.converter, or wrap the value with the HoistField transform")
	}
	if len(cells) > columnsMax {
		return nil, badRecord("the record has %d fields; the limit is %d", len(cells), columnsMax)
	}
	return cells, nil
}

// listed reports whether a list contains FIELD or TOPIC:FIELD.
func listed(list []string, topic, field string) bool {
	return slices.ContainsFunc(list, func(entry string) bool {
		prefix, rest, qualified := strings.Cut(entry, ":")
		return entry == field || qualified && prefix == topic && rest == field
	})
}
