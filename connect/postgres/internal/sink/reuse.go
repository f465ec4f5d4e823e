package sink

import (
	"context"
	"fmt"
	"slices"
)

// A source can drop or rename a column and give its name to another. A record without the field
// separates the two meanings for all partitions.

// moveWaiting moves the waiting rows' values of the column $3 to $4, or drops them if $4 is empty.
const moveWaiting = "UPDATE " + waitingTable + ` SET change = jsonb_set(change::jsonb, '{Values}',
	(change::jsonb->'Values' || jsonb_build_object($4::text, change::jsonb->'Values'->$3::text))
		- ARRAY[$3, ''])
	WHERE (connector, target) = ($1, $2) AND change::jsonb->'Values' ? $3`

// moment orders the records of a table across partitions, by timestamp and then by LSN, if any.
type moment [2]int64

func (m moment) compare(other moment) int { return slices.Compare(m[:], other[:]) }

func (c *change) moment() moment {
	field, _ := c.source.Field("lsn")
	lsn, _ := field.Data.(int64)
	return moment{c.time, lsn}
}

// ending is a partition's first record without a field, which had the column with that number.
type ending struct {
	Field  string
	Column int
	At     moment
}

type endings []ending

func (all endings) has(field string, column int) bool {
	return slices.ContainsFunc(all,
		func(e ending) bool { return e.Field == field && e.Column == column })
}

// noteEnding records that the current change lacks a field.
func (w *writer) noteEnding(r *route, field string, column int) {
	if column != 0 && !r.history.Endings.has(field, column) && !r.migrations.ended.has(field, column) {
		r.history.Endings = append(r.history.Endings, ending{field, column, w.change.moment()})
	}
}

// translateEnded gives the fields of a late record the present names of their columns, and removes
// those whose columns are gone.
func (w *writer) translateEnded(r *route) {
	c, m := &w.change, &r.migrations
	if len(m.ended) == 0 || !c.regular || c.time > m.ended[len(m.ended)-1].At[0] {
		return
	}
	now := c.moment()
	for i, v := range slices.Backward(c.values) {
		next := slices.IndexFunc(m.ended, func(e ending) bool {
			return e.Field == v.name && now.compare(e.At) <= 0 && !r.history.Endings.has(e.Field, e.Column)
		})
		if next < 0 {
			continue
		}
		former, present := r.table.numbered(m.ended[next].Column), w.columnOf(r.table, v.name)
		if former == nil {
			c.values = slices.Delete(c.values, i, i+1)
		} else if former == present || c.has(former.name) && now == m.ended[next].At {
			continue
		} else {
			c.values[i].name = former.name
		}
		// Stopping would also hold back the snapshot that repairs the row.
		if now == m.ended[next].At && w.unordered != m.ended[next] {
			w.unordered = m.ended[next]
			w.task.ReportLoss("table "+r.table.name, fmt.Errorf("a record has the same timestamp as the "+
				"removal of its field %q; if the source reused that name, take a snapshot", v.name))
		}
	}
}

// translateWaiting keeps the old values in waiting rows out of a field's new column.
func (w *writer) translateWaiting(ctx context.Context, r *route, field, column string) error {
	for _, e := range slices.Backward(slices.Concat(r.migrations.ended, r.history.Endings)) {
		if e.Field == field {
			var name string
			if former := r.table.numbered(e.Column); former != nil {
				name = former.name
			}
			return w.run(ctx, moveWaiting, w.task.Connector, r.table.name, column, name)
		}
	}
	return nil
}
