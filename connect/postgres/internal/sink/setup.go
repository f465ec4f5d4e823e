package sink

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// The sink's own tables.
const (
	offsetsTable     = "odradek_connect_offsets"
	keyChangesTable  = "odradek_connect_key_changes"
	routesTable      = "odradek_connect_routes"
	waitingTable     = "odradek_connect_waiting"
	lastRecordsTable = "odradek_connect_last_records"
)

type ownTable struct {
	name, columns string
	// optional tables may be temporary, because an administrator may have created only the others.
	// Those need the TEMPORARY privilege. The sink then tracks tables only until it restarts, and
	// stops a topic whose row would wait.
	optional bool
}

var ownTables = []ownTable{
	{offsetsTable, "connector text, topic text, partition integer, topic_id text NOT NULL, " +
		"next_offset bigint NOT NULL, PRIMARY KEY (connector, topic, partition)", false},
	{keyChangesTable, "id text PRIMARY KEY, old_row json NOT NULL, " +
		"saved timestamptz NOT NULL DEFAULT now(), UNIQUE (saved, id)", false},
	{routesTable, "connector text, target text, topic text, partition integer, origin text, " +
		"topic_id text, deployment text, relation oid, file oid, written bigint, history text, " +
		"PRIMARY KEY (connector, target, topic, partition, origin)", true},
	{waitingTable, "connector text, target text, id text, record text, change text, cause text, " +
		"since timestamptz DEFAULT clock_timestamp(), PRIMARY KEY (connector, target, id)", true},
	{lastRecordsTable, "connector text, topic text, partition integer, topic_id text, " +
		"last_offset bigint, timestamp_ms bigint, PRIMARY KEY (connector, topic, partition)", true},
}

// restoreGrace is how long a sink leaves an emptied database alone, in case a restore follows.
var restoreGrace = 5 * time.Second

// markNative records that a connector did not begin with release 0.3; see resumption.inherited.
const markNative = "INSERT INTO " + routesTable + ` SELECT $1, '', '', -1, ''
	WHERE NOT EXISTS (SELECT FROM ` + offsetsTable + " WHERE connector = $1) ON CONFLICT DO NOTHING"

// setUp creates the sink's own tables if they are missing.
func (s *session) setUp(ctx context.Context) error {
	for _, t := range ownTables {
		if err := s.createOwn(ctx, t); err != nil {
			return err
		}
	}
	return s.run(ctx, markNative, s.task.Connector)
}

func (s *session) createOwn(ctx context.Context, t ownTable) error {
	rows, err := s.query(ctx, `SELECT EXISTS (SELECT FROM pg_index WHERE indrelid = t),
		(SELECT bool_and(has_table_privilege(t, p))
		FROM unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) p)
		FROM to_regclass($1) t WHERE t IS NOT NULL`, t.name)
	definition := "TABLE IF NOT EXISTS " + t.name + " (" + t.columns + ")"
	switch {
	case err != nil:
		return err
	case len(rows) == 0: // even CREATE IF NOT EXISTS requires the CREATE privilege
		if err = s.exec(ctx, ddlLock+"CREATE "+definition); !hasState(err, noPrivilege) {
			return err
		}
	case !rows[0].flag(0):
		return fmt.Errorf("the table %s has no primary key; complete the database's restore", t.name)
	case rows[0].flag(1) || !t.optional:
		return nil
	}
	err = fmt.Errorf("permission denied for the table %[1]s; in the schema %[2]q, run: CREATE %[3]s; "+
		"GRANT ALL ON %[1]s TO %[4]q", t.name, s.schema, definition, s.hosts[0].User)
	if !t.optional || s.exec(ctx, "CREATE TEMPORARY "+definition) != nil {
		return err
	}
	s.temporary = true
	s.task.Logger.Warn("tables are not tracked across restarts, and rows cannot wait for constraints",
		"cause", err)
	return nil
}

// yieldToRestore delays a connector that has run before and now finds no offsets table. If it
// created its tables at once, they would conflict with those of a restore that is about to begin.
func (s *session) yieldToRestore(ctx context.Context) error {
	if missing, err := s.exists(ctx, "SELECT WHERE to_regclass($1) IS NULL", offsetsTable); !missing {
		return err
	}
	select {
	case <-ctx.Done():
	case <-time.After(restoreGrace):
	}
	restoring, err := s.exists(ctx, `SELECT FROM pg_stat_activity WHERE datname = current_database()
		AND (application_name = 'pg_restore' OR application_name = 'psql' AND query LIKE 'COPY %')`)
	if restoring {
		return errors.New("pg_restore or psql is loading the database; the task waits until it exits")
	}
	return err
}
