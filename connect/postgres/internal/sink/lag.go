package sink

import (
	"context"
	"slices"

	"odradek/connect/internal/exact"
)

// The partition that first reaches a migration changes the table. The others may still deliver
// records from before it, which the histories of all partitions translate to today's columns.

// fillWaiting gives the waiting rows of a table the value $4 for the added column $3.
const fillWaiting = "UPDATE " + waitingTable + ` SET change =
	jsonb_set(change::jsonb, ARRAY['Values', $3], to_jsonb($4::text))
	WHERE (connector, target) = ($1, $2) AND change::jsonb->>'Action' <> 'delete'`

// addition has the value that the source gave its existing rows when it added a column.
type addition struct {
	Text string `json:",omitempty"`
	// Seen is the timestamp of the partition's first record with the column. A later record without
	// it means that the column was dropped or excluded.
	Seen int64
	// Known distinguishes an empty Text from none.
	Known bool
}

// migrations is what a route's source table has gone through in any partition.
type migrations struct {
	// definition is the tableVersion.definition for which the rest is valid.
	definition string
	// renamed maps fields to the present names of their columns.
	renamed map[string]string
	added   map[string]addition
	// ended, oldest first, has the fields whose columns have been dropped or renamed in the target.
	ended endings
}

// loadMigrations updates r.migrations if the table has changed.
func (w *writer) loadMigrations(ctx context.Context, r *route) error {
	t := r.table
	if !w.change.captured || r.migrations.definition == t.definition {
		return nil
	}
	peers, err := w.routesTo(ctx, t)
	if err != nil {
		return err
	}
	former, err := w.formerHistories(ctx, r)
	if err != nil {
		return err
	}
	m := migrations{definition: t.definition,
		renamed: map[string]string{}, added: map[string]addition{}}
	peers = slices.DeleteFunc(peers,
		func(peer *route) bool { return peer.Topic != r.Topic || peer.origin != r.origin })
	for _, h := range former {
		peers = append(peers, &route{history: h})
	}
	// A history keeps a renamed field, but forgets a dropped one once no column has its name.
	var discarded endings
	for _, peer := range peers {
		for _, e := range peer.history.Endings {
			if peer.history.Fields[e.Field].Column != e.Column {
				discarded = append(discarded, e)
			}
			if c := w.namedColumn(t, e.Field); !peer.replaced && peer.history.Relation == t.relation &&
				(c == nil || c.number != e.Column) {
				m.ended = append(m.ended, e)
			}
		}
	}
	slices.SortFunc(m.ended, func(a, b ending) int { return a.At.compare(b.At) })
	if r.history.Relation != t.relation {
		r.history.Endings = nil // a restore has renumbered the columns
	}
	var dropped []string
	for _, peer := range peers {
		for field, past := range peer.history.Fields {
			latest := !m.added[field].Known || past.Initial.Seen > m.added[field].Seen
			if past.Initial.Known && latest && !past.Renamed && !m.ended.has(field, past.Column) {
				m.added[field] = past.Initial
			}
			if past.Dropped {
				dropped = append(dropped, field)
			} else if c := t.numbered(past.Column); c != nil && peer.history.Relation == t.relation &&
				c.name != field && c.name != fold(field) && !discarded.has(field, past.Column) {
				m.renamed[field] = c.name
			}
		}
	}
	for _, field := range dropped {
		delete(m.renamed, field)
	}
	r.migrations = m
	return nil
}

// renamedColumn returns the column that had a field's name, unless another field has its new one.
func (w *writer) renamedColumn(r *route, field string) *column {
	name, renamed := r.migrations.renamed[field]
	if !renamed {
		return nil
	}
	for _, cells := range [][]cell{w.change.key, w.change.values} {
		for _, v := range cells {
			if w.namedColumn(r.table, v.name) == r.table.byName[name] {
				return nil
			}
		}
	}
	return r.table.byName[name]
}

// addInitialValues completes a record that predates added columns.
func (w *writer) addInitialValues(r *route) {
	c := &w.change
	if len(r.migrations.added) == 0 || !c.regular || c.action == deleteRow {
		return
	}
	own := len(c.values)
	for field, value := range r.migrations.added {
		column := w.columnOf(r.table, field)
		if _, reached := r.history.Fields[field]; reached || column == nil {
			delete(r.migrations.added, field)
		} else if c.time <= value.Seen && !c.writes(column) {
			c.values = append(c.values,
				cell{name: field, column: column, exact: &exact.Note{Text: value.Text}})
		}
	}
	// Each order of the columns would need its own prepared statement.
	slices.SortFunc(c.values[own:], func(a, b cell) int { return a.column.number - b.column.number })
}
