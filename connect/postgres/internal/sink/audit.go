package sink

import (
	"context"
	"fmt"
	"slices"
	"time"

	"odradek/connect/internal/extension"
)

// A route stores the identity of its table: the OID, which changes when the table is replaced, and
// the file, which changes when it is truncated or rewritten. Restoring a dump changes both without
// harm, because it restores the offsets too. It shows in a row that has another transaction's ID.
const (
	// identity describes the pg_class row c. A view or foreign table has a constant identity.
	identity = `CASE WHEN c.relkind IN ('r', 'p') THEN c.oid ELSE 1 END AS current_relation,
		coalesce(pg_relation_filenode(c.oid), (SELECT min(pg_relation_filenode(inhrelid))
			FROM pg_inherits WHERE inhparent = c.oid), 0) AS current_file`
	transactionID = "txid_current() % 4294967296"
	restored      = "(written IS DISTINCT FROM xmin::text::bigint)"
	currentTable  = "(SELECT " + identity + " FROM pg_class c WHERE c.oid = to_regclass(target))"

	// A relation of 0 marks a route whose rows are known to be lost.
	setIdentity = "UPDATE " + routesTable + " SET written = " + transactionID +
		", (relation, file) = " + currentTable + " WHERE relation <> 0 AND "
	// sameTable selects the routes of every connector to the table $1.
	sameTable = "target = $1 AND relation = to_regclass($1) AND NOT " + restored
	markLost  = "UPDATE " + routesTable + " SET relation = 0, written = " + transactionID + " WHERE "
	// leaves has the table $1 or its partitions.
	leaves = `pg_class c WHERE relkind = 'r'
		AND (c.oid = to_regclass($1) OR c.oid IN (SELECT relid FROM pg_partition_tree(to_regclass($1))))`
	// inspectFiles distinguishes TRUNCATE, which gives each leaf a new file and discards its row
	// estimate, from ALTER TABLE, which changes a column with the file. ANALYZE restores the estimate.
	inspectFiles = `SELECT bool_and(relfilenode <> oid), bool_and(reltuples < 0),
		bool_or(EXISTS (SELECT FROM pg_attribute a WHERE attrelid = c.oid AND a.xmin = c.xmin))
		FROM ` + leaves
	// ofPartition and lostTargets take a connector, a partition and a JSON array of table names.
	ofPartition       = " WHERE (connector, topic, partition) = ($1, $2, $3) AND "
	lostTargets       = "(SELECT jsonb_array_elements_text($4))"
	inspectLostRoutes = `SELECT bool_or(history::json->>'Replica' = 'true'),
		bool_and(history::json->>'Overtaken' IS NOT NULL), min((history::json->>'Overtaken')::bigint)
		FROM ` + routesTable + ofPartition + "target IN " + lostTargets

	// findChanges lists the routes whose table has changed. A lost table is "dormant" if it may have
	// been retired on purpose: it is missing, and was renamed or is one of a partition's several.
	findChanges = `SELECT topic, partition, target, CASE
			WHEN relation <> 0 AND ` + restored + ` THEN 'restored'
			WHEN relation = current_relation THEN 'rewritten'
			WHEN current_relation IS NULL AND (EXISTS (SELECT FROM pg_class WHERE oid = relation) OR
				EXISTS (SELECT FROM ` + routesTable + ` o WHERE o.target NOT IN ('', r.target) AND
					(o.connector, o.topic, o.partition) = ($1, r.topic, r.partition))) THEN 'dormant'
			ELSE 'lost' END
		FROM (` + visibleRoutes + ") r LEFT JOIN LATERAL " + currentTable + " t ON true WHERE " +
		restored + " OR (relation, file) IS DISTINCT FROM (current_relation, current_file)"
	// visibleRoutes omits the names for which to_regclass would fail.
	visibleRoutes = "SELECT xmin, * FROM " + routesTable + ` WHERE connector = $1 AND target <> ''
		AND NOT EXISTS (SELECT FROM pg_namespace WHERE NOT has_schema_privilege(oid, 'USAGE')
			AND nspname = (parse_ident(nullif(target, '')))[1]) OFFSET 0`
)

// retentionMin is how long a topic of change events is assumed to keep a record.
const retentionMin = time.Hour

// auditError aborts a transaction that has met a table whose identity has changed.
type auditError struct{ target string }

func (e auditError) Error() string { return "the table " + e.target + " keeps being replaced" }

// audit compares the routes with their tables. It rewinds the assigned partitions that have lost
// their rows, and then returns ErrRewound. needed names a table for which a record has arrived.
func (s *offsetStore) audit(ctx context.Context, needed string) (result error) {
	if !s.detectsLoss {
		return nil
	}
	changes, err := s.query(ctx, findChanges, s.task.Connector)
	outdated := func(r row) bool { return r[3] == "restored" || r[3] == "rewritten" }
	if slices.ContainsFunc(changes, outdated) {
		if err = s.transact(ctx, func() error { return s.updateIdentities(ctx) }); err == nil {
			changes, err = s.query(ctx, findChanges, s.task.Connector)
		}
	}
	if err != nil {
		return fmt.Errorf("compare %s with the tables: %w", routesTable, err)
	}
	// A rewind deletes all routes of its partition, so it must consider them together.
	lost := map[*progress][]string{}
	for _, r := range changes {
		p := s.stored[r.partition()]
		if p != nil && (r[3] == "lost" || r[3] == "dormant" && r[2] == needed) {
			lost[p] = append(lost[p], r[2])
		}
	}
	for p, targets := range lost {
		if err := s.rewind(ctx, p, targets); err != nil {
			return err
		}
		result = extension.ErrRewound
	}
	return result
}

// updateIdentities accepts restored and rewritten tables. It marks a truncated table for all tasks,
// because the table is no longer empty once one of them has replayed.
func (s *offsetStore) updateIdentities(ctx context.Context) error {
	if err := s.exec(ctx, ddlLock); err != nil {
		return err
	}
	changes, err := s.query(ctx, "SELECT DISTINCT target, state, has_table_privilege("+
		"to_regclass(target), 'SELECT') AND NOT row_security_active(to_regclass(target)), "+
		"to_regclass(target) FROM ("+findChanges+") c (topic, partition, target, state)",
		s.task.Connector)
	for i := 0; i < len(changes) && err == nil; i++ {
		switch r := changes[i]; r[1] {
		case "restored":
			update := setIdentity
			if r[3] == "" { // the dump omitted the table
				update = markLost
			}
			err = s.run(ctx, update+"target = $1 AND "+restored, r[0])
		case "rewritten":
			err = s.checkTruncated(ctx, r[0], r[3], r.flag(2))
			if err == nil {
				err = s.run(ctx, setIdentity+sameTable, r[0])
			}
		}
	}
	return err
}

// checkTruncated handles a table that has a new file. name is the server's own spelling of target.
func (s *offsetStore) checkTruncated(
	ctx context.Context, target, name string, readable bool,
) error {
	if truncated, err := s.wasTruncated(ctx, target, name, readable); !truncated || err != nil {
		return err
	}
	lost, err := s.query(ctx, markLost+sameTable+" AND history::json->>'Replica' = 'true' RETURNING 1",
		target)
	if err == nil && len(lost) == 0 {
		s.task.Logger.Warn("a table was truncated, or rewritten while empty; to write its earlier "+
			"rows again, alter the offsets of its topic", "table", target)
	}
	return err
}

// wasTruncated reports whether a table's new file has none of its earlier rows. In doubt it returns
// true, because a replay is harmless.
func (s *offsetStore) wasTruncated(ctx context.Context, target, name string, readable bool) (
	bool, error,
) {
	files, err := s.query(ctx, inspectFiles, target)
	if err != nil {
		return false, err
	}
	allNew, unestimated, altered := files[0].flag(0), files[0].flag(1), files[0].flag(2)
	switch {
	case allNew && unestimated:
		return true, nil
	case !readable:
		return false, nil
	case !allNew: // a partition was added or removed
		filled, err := s.exists(ctx, "SELECT FROM "+name)
		return !filled, err
	case altered:
		return false, nil
	}
	// VACUUM FULL and CLUSTER keep each row's transaction ID. A very old one has a negative age.
	kept, err := s.exists(ctx, "SELECT FROM "+name+" t JOIN pg_class c ON c.oid = t.tableoid "+
		"WHERE abs(age(t.xmin)::bigint) > age(c.xmin)")
	return !kept, err
}

// rewind arranges the replay of a partition whose tables have lost their rows. After an error, the
// session must be closed.
func (s *offsetStore) rewind(ctx context.Context, p *progress, targets []string) error {
	loss := "the table " + targets[0] + " was dropped, replaced or truncated (if that is routine, " +
		"set table.loss.detection.enabled=false)"
	if s.mode != upsertRow {
		return s.halt(p.TopicPartition, fmt.Errorf("%s, and only upserts are replayed", loss))
	}
	selection := []any{s.task.Connector, p.Topic, p.Partition, toJSON(targets)}
	routes, err := s.query(ctx, inspectLostRoutes, selection...)
	if err != nil {
		return err
	}
	captured := routes[0].flag(0) && s.copies() && !s.alwaysDetectsLoss
	overtaken := routes[0].flag(1)
	// The times of deleted records are unknown, but retention has not reached a recent truncate. After
	// an older one, followGap closes the gap if a record from before the truncate remains.
	intact := overtaken && time.Since(time.UnixMilli(routes[0].integer(2))) < retentionMin
	logStart, err := s.logStart(p.TopicPartition)
	if err != nil {
		return err
	}
	offset, err := s.replayOffset(p.start)
	partial := err != nil || offset < logStart
	if partial && (captured || intact) {
		offset = logStart
	} else if err != nil {
		return s.halt(p.TopicPartition, fmt.Errorf("%s, and %w", loss, err))
	}
	if !overtaken {
		s.task.Logger.Warn(loss+"; replaying",
			"partition", p.TopicPartition, "from", offset, "to", p.Offset)
	}
	if err := s.begin(ctx, positions{p.TopicPartition: offset}); err != nil {
		return err
	}
	// The frontiers of other tables remain; see frontier.covers.
	retire := retireRoutes(ofPartition+"(target <> '' OR origin IN "+lostTargets+")",
		"'Fields', 'Endings', 'Relation'")
	if err := s.run(ctx, retire, selection...); err != nil {
		return err
	}
	if partial && captured && !intact {
		if err := s.saveGap(ctx, p, gap{Before: time.Now().UnixMilli(), Captured: true}); err != nil {
			return err
		}
	}
	p.Offset, s.rewound = offset, true
	return s.exec(ctx, "COMMIT")
}
