package sink

import (
	"cmp"
	"context"
	"fmt"
	"slices"
)

// findOtherWriter finds a topic that another connector has written to the table.
const findOtherWriter = "SELECT topic, connector FROM " + routesTable +
	" WHERE connector <> $1 AND target = $2 AND relation = $3 AND topic_id <> $4 LIMIT 1"

// truncate applies a truncate event. See truncation.go for its order among other partitions.
func (w *writer) truncate(ctx context.Context, r *route) error {
	t := r.table
	if err := w.checkOwnership(ctx, r); err != nil {
		return err
	}
	if err := w.discardWaiting(ctx, t); err != nil {
		return err
	}
	// TRUNCATE fails for a table that a foreign key refers to, even if no row does.
	if t.references == nil && !t.isView() {
		cause, err := w.attempt(ctx, func() error { return w.define(ctx, t, "TRUNCATE "+t.name) })
		if !hasState(cause, noPrivilege) {
			return cmp.Or(cause, err)
		}
	}
	cause, err := w.attempt(ctx, func() error {
		return w.applyJointly(ctx, []*rowChange{{table: t, Action: "delete", Guarded: true}}, false)
	})
	switch {
	case hasState(cause, noPrivilege):
		return fmt.Errorf("truncate %s: %w", t.name, w.adviseGrant(cause, t))
	case cause != nil:
		return fmt.Errorf("truncate %s: %v; it is retried until the referring rows are gone; "+
			"if they stay, %s", t.name, cause, disableForeignKeys)
	}
	return err
}

// checkOwnership fails if the table may have rows that the source's truncate has not deleted.
func (w *writer) checkOwnership(ctx context.Context, r *route) error {
	t := r.table
	if w.merges && w.alwaysTruncates {
		return nil
	}
	shared := func(rows string) error {
		return fmt.Errorf("truncating %s would also delete the rows of %s; delete this topic's rows "+
			"yourself and set truncate.enabled=false, or empty the table with truncate.enabled=true "+
			"and table.merging.enabled=true", t.name, rows)
	}
	routes, err := w.routesTo(ctx, t)
	if err != nil {
		return err
	}
	for _, other := range routes {
		if r.mergesWith(other.routeKey) {
			return shared("another source table, from the topic " + other.Topic)
		}
	}
	for _, f := range w.frontiers[topicTable{r.Topic, t.name}] {
		if differ(f.Source, w.change.sourceName()) {
			return shared("another source database")
		}
	}
	others, err := w.query(ctx, findOtherWriter, w.task.Connector, t.name, t.relation,
		topicID(w.stored[r.TopicPartition].SinkOffset))
	if err != nil {
		return err
	} else if len(others) > 0 {
		return shared("the topic " + others[0][0] + ", from the connector " + others[0][1])
	}
	hasOwnKey := func(r *route) bool { return r.history.Key == nil }
	if w.keyMode != "record_key" && !w.alwaysTruncates && slices.ContainsFunc(routes, hasOwnKey) {
		return fmt.Errorf("the source table was truncated, and %s has another key, as a history has; "+
			"set truncate.enabled=true to empty it, or false to keep its rows", t.name)
	}
	return nil
}
