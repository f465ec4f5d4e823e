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
			if values[i] == nil && !c.warned {
				c.warned = true
				b.Logger.Warn("NaN or infinity is sent as null; set decimal.handling.mode=string",
					"table", t.Name.String(), "column", c.Name)
			}
		case cell.Kind == replication.Unchanged:
			if values[i] = c.Unavailable; values[i] == nil {
				b.appearances[i] = omitted
			}
		case old && !c.Identity && !c.Schema.Optional:
			if values[i] = c.Schema.Default; values[i] == nil {
				values[i] = c.Zero
			}
		}
		if values[i] == nil && !c.Schema.Optional {
			b.appearances[i] = max(b.appearances[i], nullable)
		}
	}
	return values, nil
}

// fillUnchanged takes unchanged TOAST values from the old row if it has them.
func fillUnchanged(m *replication.Message) {
	for i := range min(len(m.Old), len(m.New)) {
		if m.New[i].Kind == replication.Unchanged && m.Old[i].Kind == replication.Text {
			m.New[i] = m.Old[i]
		}
	}
}

// keyChanged reports whether an update changed the key. A key column counts as changed only if both
// its text and its decoded value differ. Neither comparison suffices alone: a decoded NaN differs
// from itself, and 1.0 differs from 1.00 as text.
func (t *Table) keyChanged(m *replication.Message, before, after []any) bool {
	for _, i := range t.key {
		if t.Columns[i].Identity && m.Old[i] != m.New[i] && !reflect.DeepEqual(before[i], after[i]) {
			return true
		}
	}
	return false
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
