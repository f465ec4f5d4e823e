package sink

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"odradek/connect/data"
	"odradek/connect/postgres/internal/connection"
)

// history is the source table's definition as of a route's last record. Change events carry no
// DDL, so comparing them with it is the only way to notice a migration.
type history struct {
	// Key lists the fields of the record key, if they identify the target's rows.
	Key     []string             `json:",omitempty"`
	Fields  map[string]pastField `json:",omitempty"`
	Endings endings              `json:",omitempty"`
	// Relation is the OID of the table whose column numbers these have. A restore changes both.
	Relation string `json:",omitempty"`
	// Excluded has the fields of field.exclude.list that any record has had.
	Excluded []string `json:",omitempty"`
	// Vetted is nil in a route from release 0.4.
	Vetted *vetting `json:",omitempty"`
	// KeyKinds has the kinds of JSON keys in the table's character columns, by field.
	KeyKinds map[string]keyKinds `json:",omitempty"`
	// KeyUnits has the source's type names of keys that are plain integers, by field.
	KeyUnits map[string]string `json:",omitempty"`
	// Replica means that truncating the table is a loss. Other tables are often staging tables.
	Replica bool `json:",omitempty"`
}

type pastField struct {
	// Type is empty without schemas.
	Type string `json:",omitempty"`
	// Column is the number of the field's column, or 0 if it has none yet.
	Column  int  `json:",omitempty"`
	Dropped bool `json:",omitempty"`
	// Renamed means that the column now belongs to another field.
	Renamed bool     `json:",omitempty"`
	Initial addition `json:",omitzero"`
}

// shape is the names and schemas of cells. Most records have the shape of their predecessor.
type shape struct {
	fields  []data.Field
	variant int
}

// update reports whether the cells have another shape, or a higher variant.
func (s *shape) update(cells []cell, variant int) bool {
	same := len(cells) == len(s.fields) && variant <= s.variant
	for i := 0; same && i < len(cells); i++ {
		same = cells[i].name == s.fields[i].Name && cells[i].Schema == s.fields[i].Schema
	}
	if !same {
		s.fields, s.variant = s.fields[:0], variant
		for _, c := range cells {
			s.fields = append(s.fields, data.Field{Name: c.name, Schema: c.Schema})
		}
	}
	return !same
}

// updateShapes reports whether a change must be compared with the history.
func (r *route) updateShapes(c *change) bool {
	changed := r.keyShape.update(c.recordKey, 0)
	if c.action == deleteRow {
		return changed
	}
	cells, variant := c.values, 1
	if !c.regular {
		cells = nil // the fields may vary, so only the first record counts
	} else if c.whole {
		variant++ // it reveals more than an update of the same shape
	}
	return r.rowShape.update(cells, variant) || changed
}

// checkHistory follows a migration of the source table, or stops if its meaning is unknown.
func (w *writer) checkHistory(ctx context.Context, r *route) error {
	c, t := &w.change, r.table
	if key := names(c.recordKey); r.history.Key != nil && !slices.Equal(key, r.history.Key) &&
		(c.captured || w.keyFields == nil) && key != nil {
		if _, unique := t.keyOn(c.key); !unique || !slices.Equal(key, names(c.key)) {
			return c.mismatch(fmt.Errorf("the record key changed from %q to %q; make those columns the "+
				"primary key of %s, and list them in primary.key.fields if it is set",
				r.history.Key, key, t.name))
		} else if w.waiting[t.name] != nil {
			return fmt.Errorf("the key of %s changed while rows with the old key are in %s; "+
				"resolve or delete them", t.name, waitingTable)
		}
	}
	if !c.regular || c.action == deleteRow {
		return nil
	}
	for _, v := range slices.Concat(c.key, c.values) {
		v.column = w.columnOf(t, v.name) // an earlier field may have altered the table
		if err := w.checkField(ctx, r, v); err != nil {
			return err
		}
	}
	return nil
}

func (w *writer) checkField(ctx context.Context, r *route, v cell) error {
	t := r.table
	past, known := r.history.Fields[v.name]
	switch {
	case isMetadata(v.name):
	case unbound(v) && (!known || past.Dropped || past.Renamed):
		return w.checkRename(ctx, r, v.name)
	case unbound(v) && past.Column != 0:
		return fmt.Errorf("the table %s no longer has a column for the field %q; if the column was "+
			"renamed, rename the field with ReplaceField, and otherwise add the column again or set "+
			"field.exclude.list", t.name, v.name)
	case unbound(v) || v.column.generated:
	case past.Dropped && past.Column == v.column.number:
		return fmt.Errorf("the source dropped the column %q and added it again, but %s has the old "+
			"values; drop or rename the column there too and, if the topic has several partitions, "+
			"then take a snapshot", v.name, t.name)
	case v.Schema != nil && past.Type == v.column.SQL():
		return w.followType(ctx, t, v)
	}
	return nil
}

// isMetadata reports whether a field is one that transforms add to some records, such as __deleted.
func isMetadata(field string) bool { return strings.HasPrefix(field, "__") }

// checkRename stops if a new field may be the new name of a column that has values.
func (w *writer) checkRename(ctx context.Context, r *route, field string) error {
	t, cells := r.table, slices.Concat(w.change.key, w.change.values)
	for _, c := range t.columns {
		written := r.history.Fields == nil && !c.hasDefault && !r.merged
		for name, past := range r.history.Fields {
			written = written || !past.Dropped && w.columnOf(t, name) == c
		}
		if !written || isMetadata(c.name) ||
			slices.ContainsFunc(cells, func(v cell) bool { return v.column == c }) {
			continue
		}
		if err := w.send(ctx); err != nil {
			return err
		}
		old := connection.Quote(c.name)
		if filled, err := w.exists(ctx, "SELECT FROM "+t.name+" WHERE "+old+" IS NOT NULL"); err != nil {
			return err
		} else if filled {
			return fmt.Errorf("the record has the new field %q and lacks %s; if the source renamed that "+
				"column, run `ALTER TABLE %s RENAME %[2]s TO %[4]s`, and otherwise add the new column",
				field, old, t.name, connection.Quote(field))
		}
	}
	return nil
}

// followType handles a field whose column has the type that the field had until now.
func (w *writer) followType(ctx context.Context, t *table, v cell) error {
	from, to := v.column.SQL(), v.newType().SQL()
	ddl := retyping(t, v.column, to)
	switch {
	case from == to || widens(to, from) || w.rounds:
		return nil
	case v.column.Quotes(v.Schema): // as text, the existing rows would keep their quotes
		return nil
	case widens(from, to) && w.canWiden(t, v.column):
		return w.widen(ctx, t, ddl)
	case v.column.IsNumber() && v.newType().IsNumber():
		return nil // each value is checked
	}
	return fmt.Errorf("the field %q changed from %s to %s; run `%s` with the USING clause and the "+
		"time zone of the source's migration", v.name, from, to, ddl)
}

// updateHistory records the current change's fields, and reports whether the history has changed.
func (w *writer) updateHistory(r *route) bool {
	c, old := &w.change, r.history
	if c.action != deleteRow { // a tombstone does not show whether it is a change event
		r.history.Replica = w.alwaysDetectsLoss || c.captured && w.mode == upsertRow
	}
	key := names(c.key)
	if slices.Equal(key, names(c.recordKey)) && (w.mode != insertRow || w.deletes) {
		r.history.Key = key
	}
	if c.regular && c.action != deleteRow {
		r.history.Fields, r.history.Relation = w.currentFields(r), r.table.relation
	}
	return !reflect.DeepEqual(old, r.history)
}

func (w *writer) currentFields(r *route) map[string]pastField {
	c, fields := &w.change, map[string]pastField{}
	for _, v := range slices.Concat(c.key, c.values) {
		past := r.history.Fields[v.name]
		if r.migrations.ended.has(v.name, past.Column) || past.Renamed {
			past = pastField{}
		}
		f := pastField{Type: past.Type, Initial: past.Initial}
		if text, known := v.initialText(); known && !f.Initial.Known {
			f.Initial = addition{text, c.time, true}
		}
		if v.Schema != nil {
			f.Type = v.newType().SQL()
		}
		if !unbound(v) {
			f.Column = v.column.number
		}
		fields[v.name] = f
	}
	for name, f := range r.history.Fields {
		column := w.columnOf(r.table, name)
		if _, present := fields[name]; present || isMetadata(name) {
			continue
		}
		if column == nil {
			if r.history.Relation != r.table.relation {
				continue
			}
			w.noteEnding(r, name, f.Column)
			if f.Renamed = true; r.migrations.renamed[name] == "" {
				continue
			}
		} else if r.migrations.ended.has(name, f.Column) {
			// A renamed field stays. Another column belongs to a later field of that name.
			if column.number != f.Column {
				continue
			}
		} else if !f.Dropped && (c.whole || !column.toastable || f.Type == "text") {
			f.Dropped, f.Column = true, column.number
			w.noteEnding(r, name, f.Column)
		}
		fields[name] = f
	}
	return fields
}

// names returns the sorted names of cells.
func names(cells []cell) (all []string) {
	for _, c := range cells {
		all = append(all, c.name)
	}
	slices.Sort(all)
	return all
}
