package sink

import (
	"context"
	"fmt"
	"maps"

	"odradek/connect"
	"odradek/connect/postgres/internal/connection"
)

// findDroppedColumns lists the columns of copies that the table's only source no longer sends.
const findDroppedColumns = "SELECT target, attname FROM " + routesTable + ` r,
		json_each(history::json->'Fields') f, pg_attribute
	WHERE connector = $1 AND history LIKE '%"Dropped":true%' AND history::json->>'Replica' = 'true'
		AND f.value->>'Dropped' = 'true' AND attrelid = relation
		AND attnum = (f.value->>'Column')::int AND lower(attname) = lower(f.key)
		AND NOT EXISTS (SELECT FROM ` + routesTable + ` o
			WHERE (o.connector, o.target) = ($1, r.target) AND o.origin <> r.origin)
	ORDER BY attnum DESC`

// report shows the tables that differ from their source, although their topics continue.
func (s *sink) report(ctx context.Context) error {
	w := s.writer
	failures := map[string]error{}
	if w.copies() {
		dropped, err := w.query(ctx, findDroppedColumns, s.task.Connector)
		if err != nil {
			return fmt.Errorf("read %s: %w", routesTable, err)
		}
		for _, r := range dropped {
			failures["table "+r[0]] = connect.Halt(fmt.Errorf("the source no longer sends the column "+
				"%[2]s; run `ALTER TABLE %[1]s DROP %[2]s`, or rename it to keep its old values",
				r[0], connection.Quote(r[1])))
		}
	}
	maps.Copy(failures, s.retrier.overdue)
	if w.copies() {
		if err := w.reportGaps(ctx, failures); err != nil {
			return fmt.Errorf("read %s: %w", routesTable, err)
		}
	}
	for part, cause := range failures {
		s.task.FailPart(part, cause)
	}
	for part := range s.reported {
		if failures[part] == nil {
			s.task.RecoverPart(part)
		}
	}
	s.reported = failures
	return nil
}
