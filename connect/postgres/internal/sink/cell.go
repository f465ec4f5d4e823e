package sink

import (
	"context"
	"fmt"
	"strings"
	"time"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
	"odradek/connect/internal/temporal"
)

// cell is one field of a record and, once the table is known, its column.
type cell struct {
	name string
	data.Value
	column *column
	// exact, if set, has the value in PostgreSQL's own format.
	exact *exact.Note
	// omitted means that the record has no such field.
	omitted bool
	// presumed means that the source table may have no such column either.
	presumed bool
}

func (c *cell) null() bool { return c.Data == nil && c.exact == nil }

// annotate attaches the source's note for the field at path, if there is one.
func (c *cell) annotate(notes exact.Notes, path ...string) {
	if note, found := notes.Find(c.Value, path...); found {
		c.exact = &note
	}
}

// initialText returns the value that the source gave its existing rows when it added the column.
func (c *cell) initialText() (text string, known bool) {
	if c.Schema != nil {
		for _, p := range c.Schema.Parameters {
			if p.Name == exact.Initial {
				return p.Value, true
			}
		}
	}
	return "", false
}

// newType returns the type of a new column for the cell.
func (c *cell) newType() sqlType {
	if c.Schema == nil && c.Data == nil {
		return sqlType{Name: "numeric", Modifier: -1} // NaN or infinity
	}
	return sqlTypeFor(c.Value)
}

// usesExact reports whether the column takes the source's text. A column of another kind, such as
// bigint for an interval, takes the record's value in all of its rows.
func (c *cell) usesExact() bool {
	if c.exact == nil || c.Data == nil {
		return c.exact != nil
	}
	t, source := c.column.sqlType, sqlType{Name: c.exact.Type}
	if _, array := c.Data.([]any); array != t.Array {
		return false
	}
	switch t.Name {
	case source.Name:
		return true
	case "text", "varchar", "bpchar":
		return c.Schema != nil
	case "bytea", "json", "jsonb":
		return false
	}
	return t.IsNumber() == source.IsNumber() && (!strings.HasPrefix(t.Name, "int") || t.Array)
}

// forColumn returns the cell with the value that its column receives.
func (c *cell) forColumn() cell {
	result := *c
	if c.null() {
		return result
	}
	result.Value = valueForColumn(c.Value, c.column.sqlType)
	if c.exact != nil && c.exact.Schema() != nil && c.usesExact() {
		result.Schema = c.exact.Schema()
		result.exact = nil
	}
	return result
}

// movesWithZone reports whether zone shifts an instant that release 0.4 stored in UTC.
func (c *cell) movesWithZone(zone *time.Location) bool {
	v := c.forColumn()
	n, isInteger := v.Data.(int64)
	if !isInteger || c.column.sqlType.Name != "timestamp" || !temporal.IsInstant(v.Schema) {
		return false
	}
	at, _ := temporal.Time(n, temporal.UnitOf(v.Schema).Length) // every timestamp is in range
	_, offset := at.In(zone).Zone()
	return offset != 0 && (c.Schema == nil || c.Schema.Name != data.TimestampName)
}

// checkKeyZone halts a topic whose keys could miss their rows, or match others.
func (w *writer) checkKeyZone(s statement) error {
	if w.encoder.Zone == nil || w.zonedKeys {
		return nil
	}
	for _, c := range s.key {
		if c.movesWithZone(w.encoder.Zone) {
			return connect.Halt(fmt.Errorf("key column %q of %s: release 0.4 stored these instants in "+
				"UTC; convert any rows that it wrote to %s, and set use.time.zone.for.keys=true",
				c.column.name, s.table.name, w.encoder.Zone))
		}
	}
	return nil
}

// encode sets w.parameters to the texts of a statement's cells.
func (w *writer) encode(ctx context.Context, s statement) (err error) {
	if err := w.checkKeyZone(s); err != nil {
		return err
	}
	w.text, w.parameters = w.text[:0], w.parameters[:0]
	for _, cells := range [][]cell{s.key, s.values} {
		for i := range cells {
			v, start := cells[i].forColumn(), len(w.text)
			if v.null() {
				w.parameters = append(w.parameters, nil)
				continue
			}
			var text []byte
			if v.usesExact() {
				text = append(w.text, v.exact.Text...)
			} else if text, err = w.encoder.Append(w.text, v.Value, v.column.sqlType); err != nil {
				return badRecord("column %q of %s: %w", v.column.name, s.table.name, err)
			}
			w.text, w.parameters = text, append(w.parameters, text[start:])
			if err := w.checkFit(ctx, s.table, &v, text[start:]); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkFit returns a misfitError if the column must be widened or would change the value silently.
func (w *writer) checkFit(ctx context.Context, t *table, v *cell, text []byte) error {
	c := v.column
	m := checkFit(text, v.Value, c.sqlType)
	if m == nil && c.RestrictsFields() {
		value := "$1::" + c.SQL()
		if cut, err := w.exists(ctx, "SELECT WHERE "+value+"::text <> ("+value+"::"+c.declared+")::text",
			string(text)); !cut {
			return err
		}
		m = &misfit{Loss: "the smaller units", Wider: "interval"}
	}
	if m == nil || m.Rejected && !w.canWiden(t, c) || !m.Rejected && w.rounds {
		return nil
	}
	if !w.change.captured && fitsAsFloat(text, v.Value, c.sqlType) {
		return nil
	}
	return misfitError{m, t, c}
}
