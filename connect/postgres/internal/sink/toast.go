package sink

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"odradek/connect"
)

// An update or a key change lacks its unchanged TOAST values, so it needs the earlier row. If the
// table does not have that, the change waits in waitingTable until an event supplies the values.
// Stopping the topic would also hold back the snapshot that does so.

var errLacksValues = errors.New("the event lacks unchanged TOAST values, and the table lacks the " +
	"row that has them")

func (w *writer) unavailable(v cell) bool { return v.omitted || w.placeholder.Matches(v.Data) }

// needed reports whether a cell stands for a value that the source's row is known to have.
func (w *writer) needed(v cell) bool {
	if v.presumed {
		past, known := w.last.history.Fields[v.name]
		return known && !past.Dropped && !past.Renamed
	}
	return w.unavailable(v)
}

// omitUnavailable returns the values that the current change has, and adapts its action.
func (w *writer) omitUnavailable(r *route) ([]cell, error) {
	c := &w.change
	for _, v := range c.values {
		if w.needed(v) {
			c.lacks = append(c.lacks, v.column.name)
		}
	}
	available := slices.DeleteFunc(c.values, w.unavailable)
	switch {
	case c.lacks != nil && c.action == upsertRow && w.copies():
		c.action = amendRow
	case c.lacks != nil && c.action != updateRow && !w.rounds:
		return nil, fmt.Errorf("the event lacks the unchanged TOAST values of %q for its new row in %s; "+
			"set REPLICA IDENTITY FULL on the source table, and rounding.enabled=true until the earlier "+
			"events have been written without them", c.lacks, r.table.name)
	case len(available) < len(c.values) && c.action == upsertRow:
		c.action = patchRow
	}
	if c.action != amendRow {
		c.lacks = nil
		c.oldRow = ""
	}
	return available, nil
}

// mergeLacks keeps the columns that an earlier change of the row has not supplied either.
func (c *rowChange) mergeLacks(earlier *rowChange) {
	var lacks []string
	for _, column := range c.Lacks {
		if slices.Contains(earlier.Lacks, column) {
			lacks = append(lacks, column)
		}
	}
	c.Lacks = lacks
	if lacks != nil && c.OldRow == "" {
		c.OldRow = earlier.OldRow
	}
}

// requireRow fails if a change lacks values, and its row does not exist.
func (w *writer) requireRow(ctx context.Context, c *rowChange) error {
	if c.Lacks == nil {
		return nil
	}
	groups, err := groupChanges([]*rowChange{c})
	if err != nil {
		return err
	}
	g := groups[0]
	query := "SELECT FROM " + c.table.name + " t, " + g.input() + " WHERE " + g.match()
	if found, err := w.exists(ctx, query, toJSON(g.rows)); found || err != nil {
		return err
	}
	return errLacksValues
}

// explainLack adds the remedy to errLacksValues.
func (w *writer) explainLack(r *connect.SinkRecord) error {
	command := snapshotCommand(w.change.prefix(r), w.change.origin, r.Origin.Topic)
	return fmt.Errorf("%w; unless a snapshot is running, run %s", errLacksValues, command)
}

// takeOldRow completes a waiting key change, if its delete event has arrived since.
func (w *writer) takeOldRow(ctx context.Context, c *rowChange) error {
	if c.OldRow == "" {
		return nil
	}
	rows, err := w.query(ctx, "DELETE FROM "+keyChangesTable+" WHERE id = $1 RETURNING old_row",
		c.OldRow)
	if len(rows) == 0 {
		return err
	}
	var old map[string]*string
	if err := json.Unmarshal([]byte(rows[0][0]), &old); err != nil {
		return fmt.Errorf("read %s: %w", keyChangesTable, err)
	}
	lacks := c.Lacks
	c.Lacks = nil
	c.OldRow = ""
	for _, column := range lacks {
		if value, saved := old[column]; saved {
			c.Values[column] = value
		} else {
			c.Lacks = append(c.Lacks, column)
		}
	}
	return w.run(ctx, "UPDATE "+waitingTable+" SET change = $4 WHERE (connector, target, id) = "+
		"($1, $2, $3)", w.task.Connector, c.table.name, c.id, toJSON(c))
}
