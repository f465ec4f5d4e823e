package main

import (
	"context"
	"fmt"
	"net/http"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/jepsen/testserver"
)

// tables creates pgbench's tables and a procedure that runs a variant of pgbench's transaction. The
// variant assigns balances instead of adding to them, so that every change event can be computed
// from the transaction's number.
const tables = `
CREATE TABLE accounts (aid int PRIMARY KEY, bid int, abalance int, filler char(84));
CREATE TABLE tellers (tid int PRIMARY KEY, bid int, tbalance int, filler char(84));
CREATE TABLE branches (bid int PRIMARY KEY, bbalance int, filler char(88));
CREATE TABLE history (tid int, bid int, aid int, delta int, mtime timestamp, filler char(22));
ALTER TABLE history REPLICA IDENTITY FULL;
CREATE PROCEDURE transfers(changes int) LANGUAGE plpgsql AS $$ BEGIN
	FOR i IN 0..(changes-1)/4 LOOP
		UPDATE accounts SET abalance = i WHERE aid = i::bigint*7919 % 100000;
		EXIT WHEN changes = 4*i + 1;
		UPDATE tellers SET tbalance = i WHERE tid = i % 1000;
		EXIT WHEN changes = 4*i + 2;
		UPDATE branches SET bbalance = i WHERE bid = i % 100;
		EXIT WHEN changes = 4*i + 3;
		INSERT INTO history VALUES (i % 1000, i % 100, i::bigint*7919 % 100000, i,
			timestamp 'epoch' + (1700000000 + i) * interval '1 second');
		COMMIT;
	END LOOP;
END $$`

const (
	insertAccounts = `INSERT INTO accounts SELECT i, 1, 0, '' FROM generate_series(0, %d - 1) i;`
	insertBranches = `INSERT INTO tellers SELECT i, 1, 0 FROM generate_series(0, 999) i;
		INSERT INTO branches SELECT i, 0 FROM generate_series(0, 99) i`
	isStreaming = `EXISTS (SELECT FROM pg_stat_replication WHERE state = 'streaming')`
	isUnused    = `NOT EXISTS (SELECT FROM pg_stat_activity
		WHERE pid <> pg_backend_pid() AND datname IS NOT NULL)`
)

// database holds the state shared by the PostgreSQL workloads.
type database struct {
	server *testserver.PostgresServer
	worker *worker
}

func (d *database) open(ctx context.Context, w *worker) (err error) {
	d.worker = w
	d.server, err = testserver.StartPostgres("synchronous_commit=off", "wal_writer_delay=10ms",
		"autovacuum=off", "shared_buffers=256MB", "max_wal_size=8GB")
	if err != nil {
		return err
	}
	for _, table := range []string{"accounts", "tellers", "branches", "history"} {
		if err := w.createOutput(ctx, "public."+table, 1); err != nil {
			return err
		}
	}
	return d.exec(ctx, tables)
}

func (d *database) close() {
	if d.server != nil {
		d.server.Close()
	}
}

func (d *database) exec(ctx context.Context, sql string) error {
	_, err := d.server.Query(ctx, "postgres", sql)
	return err
}

// await resumes the paused worker process, calls request once unless it is nil, and waits until an
// SQL condition holds.
func (d *database) await(
	ctx context.Context, condition string, request func(context.Context) error,
) error {
	return d.worker.runUntil(ctx, func(ctx context.Context) (done bool, err error) {
		if request != nil {
			err, request = request(ctx), nil
			return false, err
		}
		rows, err := d.server.Query(ctx, "postgres", "SELECT "+condition)
		return err == nil && rows[0][0] == "t", err
	})
}

func (d *database) createConnector(ctx context.Context, name, snapshotMode string) error {
	const converter = "org.apache.kafka.connect.json.JsonConverter"
	return d.worker.createConnector(ctx, name, map[string]string{
		"connector.class":   "io.debezium.connector.postgresql.PostgresConnector",
		"database.hostname": "127.0.0.1",
		"database.port":     fmt.Sprint(d.server.Port),
		"database.user":     d.server.User,
		"database.password": d.server.Password,
		"database.dbname":   "postgres",
		"plugin.name":       "pgoutput",
		"topic.prefix":      d.worker.side,
		"snapshot.mode":     snapshotMode,

		"key.converter": converter, "key.converter.schemas.enable": "false",
		"value.converter": converter, "value.converter.schemas.enable": "false",
	}, map[string]string{"poll.interval.ms": "50", "extended.headers.enabled": "false"})
}

func (d *database) startStreaming(ctx context.Context) error {
	return d.await(ctx, isStreaming, func(ctx context.Context) error {
		return d.createConnector(ctx, changesName, "no_data")
	})
}

// wantEvent adds an expected change event to want. The event's "after" row is the format string
// row, filled in with values. values[0] is also the record's key, unless keyColumn is empty.
func wantEvent(want *digest, table, operation, keyColumn, row string, values ...any) {
	r := kgo.Record{Value: fmt.Appendf(nil,
		`{"before":null,"after":{`+row+`},"source":{},"op":"`+operation+`"}`, values...)}
	if keyColumn != "" {
		r.Key = fmt.Appendf(nil, `{%q:%d}`, keyColumn, values[0])
	}
	want.add("public."+table, &r)
}

func wantAccount(want *digest, operation string, id, balance int64) {
	wantEvent(want, "accounts", operation, "aid",
		`"aid":%d,"bid":1,"abalance":%d,"filler":"%84s"`, id, balance, "")
}

// changes is the workload that streams pgbench's transactions, each with three updates and an
// insert.
type changes struct{ database }

func (c *changes) open(ctx context.Context, w *worker) error {
	if err := c.database.open(ctx, w); err != nil {
		return err
	}
	if err := c.exec(ctx, fmt.Sprintf(insertAccounts, 100_000)+insertBranches); err != nil {
		return err
	}
	return c.startStreaming(ctx)
}

func (c *changes) prepare(ctx context.Context, records int64, want *digest) error {
	for n := range records {
		i := n / 4
		switch account, teller, branch := i*7919%100_000, i%1000, i%100; n % 4 {
		case 0:
			wantAccount(want, "u", account, i)
		case 1:
			wantEvent(want, "tellers", "u", "tid", `"tid":%d,"bid":1,"tbalance":%d,"filler":null`, teller, i)
		case 2:
			wantEvent(want, "branches", "u", "bid", `"bid":%d,"bbalance":%d,"filler":null`, branch, i)
		case 3:
			wantEvent(want, "history", "c", "",
				`"tid":%d,"bid":%d,"aid":%d,"delta":%d,"mtime":%d,"filler":null`,
				teller, branch, account, i, (1_700_000_000+i)*1e6)
		}
	}
	return c.exec(ctx, fmt.Sprintf("CALL transfers(%d)", records))
}

// transaction is the workload that streams one large transaction, in a single round.
type transaction struct{ database }

func (t *transaction) prepare(ctx context.Context, records int64, want *digest) error {
	if err := t.startStreaming(ctx); err != nil {
		return err
	}
	for id := range records {
		wantAccount(want, "c", id, 0)
	}
	return t.exec(ctx, fmt.Sprintf(insertAccounts, records))
}

// snapshot is the workload that reads a whole table, with a new connector in each round.
type snapshot struct {
	database
	rounds int
}

func (s *snapshot) connector() string { return fmt.Sprint(snapshotName, s.rounds) }

func (s *snapshot) prepare(ctx context.Context, records int64, want *digest) error {
	if s.rounds > 0 {
		err := s.await(ctx, isUnused, func(ctx context.Context) error {
			return s.worker.request(ctx, http.MethodDelete, "/connectors/"+s.connector(), nil)
		})
		if err != nil {
			return err
		}
	}
	s.rounds++
	s.worker.onResume = func(ctx context.Context) error {
		return s.createConnector(ctx, s.connector(), "initial")
	}
	for id := range records {
		wantAccount(want, "r", id, 0)
	}
	return s.exec(ctx, `SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots;
		TRUNCATE accounts;`+fmt.Sprintf(insertAccounts, records))
}
