package sink

import (
	"context"
	"encoding/json"
	"errors"
)

// A partition that is replayed starts a new route, but its table keeps today's columns. The history
// of the old route therefore stays, and translates the replayed records like that of a partition
// that is ahead.
//
// A former history is a row of routesTable without a target, in partition -1. Its origin begins
// with the table's name and the route's origin.
const loadFormer = "SELECT history FROM " + routesTable +
	" WHERE (connector, target, topic, partition) = ($1, '', $2, -1) AND starts_with(origin, $3)"

// retireRoutes returns a statement that deletes the rows that a WHERE clause selects. It keeps the
// listed members of their histories, without duplicates.
func retireRoutes(where, members string) string {
	return "WITH retired AS (DELETE FROM " + routesTable + where + ` RETURNING *)
		INSERT INTO ` + routesTable + ` (connector, target, topic, partition, origin, history)
		SELECT connector, '', topic, -1, target || origin || hashtext(kept), kept
		FROM retired, LATERAL (SELECT jsonb_object_agg(key, value)::text AS kept
			FROM jsonb_each(history::jsonb) WHERE key IN (` + members + `)) h
		WHERE target <> '' AND kept IS NOT NULL ON CONFLICT DO NOTHING`
}

// formerHistories returns those of all partitions with the route's topic and origin.
func (w *writer) formerHistories(ctx context.Context, r *route) ([]history, error) {
	rows, err := w.query(ctx, loadFormer, w.task.Connector, r.Topic, r.table.name+toJSON(r.origin))
	all := make([]history, len(rows))
	for i, row := range rows {
		err = errors.Join(err, json.Unmarshal([]byte(row[0]), &all[i]))
	}
	return all, err
}
