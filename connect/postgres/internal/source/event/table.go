package event

import (
	"regexp"

	"odradek/connect/data"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/column"
)

// maxLayouts bounds the cached layouts of one table.
const maxLayouts = 64

// How a column appears in one event.
const (
	declared = iota
	nullable // it is null although the catalog, which may be newer than the row, has NOT NULL
	omitted  // it is an unchanged TOAST value of a type that has no placeholder
)

var illegalInTopic = regexp.MustCompile(`[^a-zA-Z0-9._-]`)

// TopicName replaces the characters that a topic name cannot have with underscores.
func TopicName(name string) string { return illegalInTopic.ReplaceAllString(name, "_") }

// Column is one column of a table's rows. Without a codec, it is not decoded.
type Column struct {
	column.Codec
	Name     string
	Type     string // the name of the column's type, or of its elements' type
	InValue  bool   // false if excluded or needed only for the key
	Identity bool   // included in the old row of an update or delete
	// KeyDefault is the default in the key's schema. It is Debezium's even if that is invented, as
	// for a serial, because the bytes of a key and its schema select the partition.
	KeyDefault any

	warned bool
}

// Table is one version of a captured table's definition.
type Table struct {
	Name    catalog.Name
	Topic   string
	Columns []Column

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
func NewTable(prefix string, name catalog.Name, columns []Column, key []int) *Table {
	return &Table{Name: name, Topic: TopicName(prefix + "." + name.String()), Columns: columns,
		key: key, schema: name.Schema, table: name.Table, layouts: map[string]*layout{}}
}

func (t *Table) layout(appearances []byte) *layout {
	if l := t.layouts[string(appearances)]; l != nil {
		return l
	}
	fieldOf := func(i int) data.Field {
		if appearances[i] != declared {
			return field(t.Columns[i].Name, optional(t.Columns[i].Schema))
		}
		return field(t.Columns[i].Name, &t.Columns[i].Schema)
	}
	l := &layout{
		key: structSchema(t.Topic+".Key", 0),
		row: optional(*structSchema(t.Topic+".Value", 0)),
	}
	for _, i := range t.key {
		f := fieldOf(i)
		if f.Schema = new(*f.Schema); appearances[i] == declared {
			f.Schema.Default = t.Columns[i].KeyDefault
		}
		l.key.Fields = append(l.key.Fields, f)
	}
	for i, c := range t.Columns {
		if c.InValue && appearances[i] != omitted {
			l.row.Fields, l.columns = append(l.row.Fields, fieldOf(i)), append(l.columns, i)
		}
	}
	l.envelope = envelopeSchema(t.Topic, l.row)
	if len(t.layouts) == maxLayouts {
		clear(t.layouts)
	}
	t.layouts[string(appearances)] = l
	return l
}
