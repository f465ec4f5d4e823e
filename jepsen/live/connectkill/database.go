package connectkill

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/jepsen/testserver"
)

const (
	database     = "postgres"
	historyTable = "pgbench_history"
	// toastTable has large values that PostgreSQL stores out of line (TOAST). Its topic has a single
	// partition, because otherwise the sink could not preserve such a value when a row's key changes.
	toastTable = "documents"

	bothSchemas = `
		CREATE TABLE items (id bigint PRIMARY KEY, slot int, n int);
		CREATE TABLE documents (id bigint PRIMARY KEY, slot int, n int, body text);
		CREATE TABLE probes (id int PRIMARY KEY, n int);`
	targetSchema = bothSchemas + `
		ALTER TABLE pgbench_history ADD id bigint;
		CREATE INDEX ON pgbench_history (id);
		INSERT INTO probes SELECT generate_series(1, 20), 0;`
	sourceSchema = bothSchemas + `
		ALTER TABLE pgbench_history ADD id bigserial PRIMARY KEY;
		ALTER TABLE items ADD UNIQUE (slot);
		ALTER TABLE documents ADD UNIQUE (slot), ALTER body SET STORAGE EXTERNAL;
		CREATE SEQUENCE ids;
		INSERT INTO items SELECT nextval('ids'), i, 0 FROM generate_series(1, 2000) i;
		INSERT INTO documents
			SELECT nextval('ids'), i, 0, repeat(md5(i::text), 80) FROM generate_series(1, 500) i;
		INSERT INTO probes SELECT generate_series(1, 20), 0;`

	// churnScript is a pgbench script with deletes, updates that move a row to a new or a previously
	// used key, updates that leave a TOAST value unchanged, and rollbacks. A key taken from the
	// sequence is never assigned to another row, so a lost delete leaves a visible surplus row.
	churnScript = `\set item random(1, 2000)
\set document random(1, 500)
\set choice random(1, 10)
BEGIN;
\if :choice <= 2
INSERT INTO items VALUES (nextval('ids'), :item, 0) ON CONFLICT (slot) DO UPDATE SET n = 0;
INSERT INTO documents VALUES (nextval('ids'), :document, 0, repeat(md5(random()::text), 80))
	ON CONFLICT (slot) DO UPDATE SET body = excluded.body;
\elif :choice <= 4
DELETE FROM items WHERE slot = :item;
DELETE FROM documents WHERE slot = :document;
\else
UPDATE items SET n = n + 1,
	id = CASE :choice % 3 WHEN 0 THEN id WHEN 1 THEN -id ELSE nextval('ids') END WHERE slot = :item;
UPDATE documents SET n = n + 1,
	id = CASE :choice % 3 WHEN 0 THEN id WHEN 1 THEN -id ELSE nextval('ids') END
	WHERE slot = :document;
\endif
\if :choice = 4
ROLLBACK;
\else
COMMIT;
\endif
`
)

func keyedTables() []string {
	return []string{toastTable, "items", "probes",
		"pgbench_branches", "pgbench_tellers", "pgbench_accounts"}
}

func allTables() []string { return append([]string{historyTable}, keyedTables()...) }

func (r *run) startDatabases() (err error) {
	if r.source, err = r.startDatabase("tGp", sourceSchema); err == nil {
		r.target, err = r.startDatabase("tp", targetSchema)
	}
	return err
}

func (r *run) startDatabase(initSteps, schema string) (*testserver.PostgresServer, error) {
	server, err := testserver.StartPostgres()
	if err != nil {
		return nil, err
	}
	output, err := server.Tool("pgbench", "--initialize", "--init-steps", initSteps,
		"--scale", fmt.Sprint(r.Scale)).CombinedOutput()
	if err != nil {
		return server, fmt.Errorf("pgbench --initialize: %w\n%s", err, output)
	}
	_, err = server.Query(r.ctx, database, schema)
	return server, err
}

func (r *run) startLoad() (err error) {
	script := filepath.Join(r.Dir, "churn.sql")
	if err := os.WriteFile(script, []byte(churnScript), 0o644); err != nil {
		return err
	}
	r.pgbench, err = r.startProcess("pgbench", r.source.Tool("pgbench", "--no-vacuum", "--client=4",
		"--time=100000000", "--rate", fmt.Sprint(r.Rate), "--builtin=tpcb-like", "--file", script))
	return err
}

func (r *run) stopLoad() {
	r.pgbench.Kill()
	r.pgbench = nil
}

// catchUp waits until the target has caught up with the source. It commits a transaction on the
// source that changes enough keys to reach every partition, and waits until both sink connectors
// have applied it.
func (r *run) catchUp() error {
	r.probe++
	rows, err := r.source.Query(r.ctx, database, fmt.Sprintf(`UPDATE probes SET n = %d;
		WITH added AS (INSERT INTO pgbench_history (delta) SELECT 0 FROM probes RETURNING id)
		SELECT array_agg(id) FROM added`, r.probe))
	if err != nil {
		return err
	}
	conn, err := pgconn.Connect(r.ctx, r.target.URL(database))
	if err != nil {
		return err
	}
	defer conn.Close(r.ctx)
	missing := fmt.Sprintf(`SELECT 'probes' FROM probes WHERE n <> %d
		UNION SELECT 'pgbench_history' FROM unnest('%s'::bigint[]) probe
		WHERE NOT EXISTS (SELECT FROM pgbench_history WHERE id = probe)`, r.probe, rows[0][0])
	err = r.await(func() error {
		result := conn.ExecParams(r.ctx, missing, nil, nil, nil, nil).Read()
		if len(result.Rows) > 0 {
			return fmt.Errorf("the target has not caught up in %s", result.Rows)
		}
		return result.Err
	})
	r.recovered = cmp.Or(r.recovered, time.Now())
	return err
}

// compare checks that each table is the same on both servers. historyTable is an exception: an
// interrupted snapshot repeats rows, and this table's sink appends every event. The target must
// therefore have each of its rows once per event in the table's topic, and at least once.
func (r *run) compare() error {
	r.result.Rows = 0
	for _, table := range allTables() {
		query := "SELECT t::text, 0 FROM " + table + " t"
		if table == historyTable {
			query = "SELECT t::text, id FROM " + table + " t"
		}
		source, sourceErr := r.source.Query(r.ctx, database, query)
		target, targetErr := r.target.Query(r.ctx, database, query)
		if err := errors.Join(sourceErr, targetErr); err != nil {
			return err
		}
		if err := compareRows(source, target, r.events.historyCopies); err != nil {
			return fmt.Errorf("table %s: %w", table, err)
		}
		r.result.Rows += len(source)
	}
	return nil
}

// compareRows compares two tables in any order. Each row is a pair of its text and its ID. The
// target must have each source row copies(ID) times, and at least once.
func compareRows(source, target [][]string, copies func(id string) int) error {
	const examplesMax = 10
	surplus := map[string]int{}
	for _, row := range source {
		surplus[row[0]] -= max(1, copies(row[1]))
	}
	for _, row := range target {
		surplus[row[0]]++
	}
	var differences []string
	for row, n := range surplus {
		if n != 0 {
			differences = append(differences, fmt.Sprintf("%.80s %+d", row, n))
		}
	}
	if slices.Sort(differences); differences != nil {
		return fmt.Errorf("%d rows are missing (-) or surplus (+) in the target: %q",
			len(differences), differences[:min(len(differences), examplesMax)])
	}
	return nil
}
