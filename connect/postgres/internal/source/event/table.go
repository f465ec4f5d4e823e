package event

import (
	"fmt"
	"slices"

	"odradek/connect/data"
	"odradek/connect/postgres/internal/source/catalog"
)

// maxLayouts bounds the cached layouts of one table.
const maxLayouts = 64

// How a column appears in one event.
const (
	declared = iota
	nullable // it is null although the catalog, which may be newer than the row, has NOT NULL
	omitted  // it is an unchanged TOAST value of a type that has no placeholder
)

// Column is one column of a table's rows. Without a codec, it is not decoded.
type Column struct {
	ColumnCodec
	Name     string
	Type     string // the name of the column's type, or of its elements' type
	InValue  bool   // false if excluded or needed only for the key
	Identity bool   // included in the old row of an update or delete
	// Mask and Parameters apply to the value only, as in Debezium.
	Mask       *Mask
	Parameters []data.Parameter
	// Confidential reports that the column's values must appear nowhere in clear.
	Confidential bool

	field               string
	warned, warnedAsKey bool
}

func (c *Column) valueSchema() data.Schema {
	s := c.Schema
	if s.Parameters = slices.Concat(s.Parameters, c.Parameters); c.Mask != nil {
		s.Default, s.Parameters = nil, append(s.Parameters, c.Mask.Parameter)
	}
	return s
}

// Table is one version of a captured table's definition.
type Table struct {
	Name    catalog.Name
	Topic   string
	Columns []Column

	namespace     string // the start of its schemas' names
	masked        bool
	key           []int
	schema, table any // Name's parts, converted to any only once
	layouts       map[string]*layout
}

// layout holds a table's schemas for one combination of declared, nullable and omitted columns.
type layout struct {
	key, row, envelope *data.Schema
	columns            []int // the column index of each field of row
}

// NewTable returns a table whose record key consists of the columns with the given indexes.
func (b *Builder) NewTable(name catalog.Name, columns []Column, key []int) (*Table, error) {
	t := &Table{Name: name, Topic: b.Topic(name), Columns: columns,
		key: key, schema: name.Schema, table: name.Table, layouts: map[string]*layout{}}
	t.namespace = b.Naming.Schemas.Schema(t.Topic)
	fields := map[string]string{}
	for i := range columns {
		c := &columns[i]
		c.field = b.Naming.Fields.Field(c.Name)
		if other := fields[c.field]; other != "" {
			return nil, fmt.Errorf("columns %q and %q of %s would both be the field %s; "+
				"set field.name.adjustment.mode=avro_unicode", other, c.Name, name, c.field)
		}
		fields[c.field], t.masked = c.Name, t.masked || c.Mask != nil
	}
	return t, nil
}

func (t *Table) layout(appearances []byte) *layout {
	if l := t.layouts[string(appearances)]; l != nil {
		return l
	}
	l := &layout{
		key: structSchema(t.namespace+".Key", 0),
		row: optional(*structSchema(t.namespace+".Value", 0)),
	}
	add := func(parent *data.Schema, i int, schema data.Schema) {
		if appearances[i] != declared {
			schema = *optional(schema)
		}
		parent.Fields = append(parent.Fields, field(t.Columns[i].field, &schema))
	}
	for _, i := range t.key {
		add(l.key, i, t.Columns[i].Schema)
	}
	for i, c := range t.Columns {
		if c.InValue && appearances[i] != omitted {
			add(l.row, i, c.valueSchema())
			l.columns = append(l.columns, i)
		}
	}
	l.envelope = envelopeSchema(t.namespace, l.row)
	if len(t.layouts) == maxLayouts {
		clear(t.layouts)
	}
	t.layouts[string(appearances)] = l
	return l
}
