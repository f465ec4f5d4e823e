package event

import (
	"fmt"
	"reflect"

	"odradek/connect/data"
	"odradek/connect/postgres/internal/source/replication"
)

// decode returns one value for each column, and updates b.appearances. An old row has only the
// columns of the replica identity.
func (b *Builder) decode(t *Table, cells []replication.Cell, old bool) (_ []any, err error) {
	if len(cells) != len(t.Columns) {
		return nil, fmt.Errorf("a row of %s has %d columns, expected %d",
			t.Name, len(cells), len(t.Columns))
	}
	values := b.values.take(len(cells))
	for i, cell := range cells {
		c := &t.Columns[i]
		switch {
		case c.Decode == nil:
			continue
		case cell.Kind == replication.Text:
			if values[i], err = c.Decode(cell.Text); err != nil {
				return nil, fmt.Errorf("decode column %s.%s at LSN %s: %w; "+
					"column.exclude.list can skip the column", t.Name, c.Name, b.lsn, err)
			}
			if c.Lossy != nil && c.Lossy(cell.Text) {
				b.lose(t, loss{column: i, old: old, text: cell.Text, sent: values[i]})
			}
		case cell.Kind == replication.Unchanged:
			if values[i] = c.Unavailable; values[i] == nil {
				b.appearances[i] = omitted
				b.losses = append(b.losses, loss{column: i, old: old, unchanged: true})
			}
		case old && !c.Identity && !c.Schema.Optional:
			values[i] = c.Zero
		}
		if values[i] == nil && !c.Schema.Optional {
			b.appearances[i] = max(b.appearances[i], nullable)
		}
	}
	return values, nil
}

// keyChanged reports whether an update changed the key. A key column counts as changed only if both
// its text and its decoded value differ. Neither comparison suffices alone: a decoded NaN differs
// from itself, and 1.0 differs from 1.00 as text. Only the text counts if decoding merges
// different values, such as the bit strings 1 and 01, or NaN and infinity.
func (t *Table) keyChanged(m *replication.Message, before, after []any) bool {
	for _, i := range t.key {
		c := &t.Columns[i]
		if !c.Identity || m.Old[i] == m.New[i] {
			continue
		}
		merges := c.Lossy != nil && (c.Type != "numeric" || before[i] == nil)
		if merges || !reflect.DeepEqual(before[i], after[i]) {
			return true
		}
	}
	return false
}

// valueUnchanged reports whether the old row proves that an update changed no column of the value.
func (t *Table) valueUnchanged(m *replication.Message) bool {
	for i := range t.Columns {
		if c := &t.Columns[i]; c.InValue && (!c.Identity || m.Old[i] != m.New[i]) {
			return false
		}
	}
	return true
}

// mask returns a masked copy of a row. Placeholders stay, or a sink would take them for new values.
func (b *Builder) mask(t *Table, row []any) []any {
	if row == nil {
		return nil
	}
	masked := b.values.take(len(row))
	for i, value := range row {
		if c := &t.Columns[i]; c.Mask != nil && !reflect.DeepEqual(value, c.Unavailable) {
			value = c.Mask.Apply(value)
		}
		masked[i] = value
	}
	return masked
}

// project returns a struct with the chosen columns of a row, or nil without a row.
func (b *Builder) project(schema *data.Schema, columns []int, row []any) any {
	if row == nil {
		return nil
	}
	s := b.newStruct(schema)
	for i, column := range columns {
		s.Values[i] = row[column]
	}
	return s
}

func (b *Builder) key(t *Table, row []any) data.Value {
	if len(t.key) == 0 || row == nil {
		return data.Value{}
	}
	schema := t.layout(b.appearances).key
	return data.Value{Schema: schema, Data: b.project(schema, t.key, row)}
}
