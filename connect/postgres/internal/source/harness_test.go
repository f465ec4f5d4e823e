package source

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
)

// hangTimeout ends a test that waits for something that never happens.
const hangTimeout = 60 * time.Second

const createItems = "CREATE TABLE items (id int PRIMARY KEY, v text);"

var (
	sharedServer *testserver.PostgresServer
	databases    int
)

func TestMain(m *testing.M) {
	if testserver.Enabled() {
		var err error
		if sharedServer, err = testserver.StartPostgres("autovacuum=off"); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		defer sharedServer.Close()
	}
	m.Run()
}

// harness stands in for the worker. It runs a source with its own database and slot.
type harness struct {
	testing.TB
	ctx      context.Context
	server   *testserver.PostgresServer
	name     string // of the database and the slot
	admin    *pgconn.PgConn
	settings map[string]string
	log      *suite.Log // shared with copies of the harness

	deployment string
	suspended  []string
	client     []kgo.Opt
	parts      *sync.Map // the cause of each failed part

	source  *source
	offsets []connect.SourceOffset // the committed offsets, starting with that of the server
}

func newHarness(t testing.TB, setup string, settings ...string) *harness {
	if sharedServer == nil {
		t.Skip("set ODRADEK_TEST_SERVERS=1 to test with PostgreSQL")
	}
	return newHarnessOn(t, sharedServer, setup, settings...)
}

func newHarnessOn(
	t testing.TB, server *testserver.PostgresServer, setup string, settings ...string,
) *harness {
	databases++
	ctx, cancel := context.WithTimeout(context.Background(), hangTimeout)
	t.Cleanup(cancel)
	h := &harness{TB: t, ctx: ctx, server: server, name: fmt.Sprint("test", databases)}
	h.settings = map[string]string{"topic.prefix": "db", "slot.name": h.name,
		"database.hostname": "127.0.0.1", "database.port": strconv.Itoa(server.Port),
		"database.user": server.User, "database.password": server.Password,
		"database.dbname": h.name, "database.sslmode": "disable"}
	h.deployment, h.log = "first", new(suite.Log)
	h.set(settings...)
	_, err := server.Query(ctx, "postgres", "CREATE DATABASE "+h.name)
	suite.NoError(h, err)
	h.admin = h.session()
	t.Cleanup(func() {
		if h.close(); t.Failed() {
			t.Log(h.log)
		}
		// Drop the slot to make room for other tests. Ignore a failure: the exiting backend may still
		// hold the slot.
		_, _ = server.Query(ctx, "postgres", "SELECT pg_drop_replication_slot('"+h.name+"')")
	})
	h.sql(setup)
	return h
}

func (h *harness) equal(got, want any) {
	h.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		h.Fatalf("-want +got:\n%s", diff)
	}
}

func (h *harness) contains(got any, want string) {
	h.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		h.Fatalf("got %v, want %q in it", got, want)
	}
}

func (h *harness) set(settings ...string) {
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		h.settings[name] = value
	}
}

func (h *harness) session() *pgconn.PgConn {
	conn, err := pgconn.Connect(h.ctx, h.server.URL(h.name))
	suite.NoError(h, err)
	h.Cleanup(func() { conn.Close(h.ctx) })
	return conn
}

// sql runs statements after replacing each @ with h.name, and returns the last value selected.
func (h *harness) sql(statements string) (value string) {
	h.Helper()
	results, err := h.admin.Exec(h.ctx, strings.ReplaceAll(statements, "@", h.name)).ReadAll()
	suite.NoError(h, err)
	for _, result := range results {
		for _, row := range result.Rows {
			value = string(row[0])
		}
	}
	return value
}

// slotHas evaluates an SQL condition on the slot's rows in pg_replication_slots and
// pg_stat_replication.
func (h *harness) slotHas(condition string) bool {
	h.Helper()
	return h.sql("SELECT "+condition+" FROM pg_replication_slots "+
		"LEFT JOIN pg_stat_replication ON pid = active_pid WHERE slot_name = '@'") == "t"
}

func (h *harness) awaitSlot(condition string) {
	h.Helper()
	suite.Await(h, hangTimeout, "a slot with "+condition, func() bool { return h.slotHas(condition) })
}

// tryOpen replaces the source with one that starts at the committed offsets.
func (h *harness) tryOpen(settings ...string) error {
	h.close()
	h.set(settings...)
	task, err := Plugin().NewTask("test", h.settings)
	suite.NoError(h, err)
	task.Offsets, task.Access = h.offsets, connect.UnrestrictedAccess()
	task.Logger = slog.New(slog.NewTextHandler(h.log, nil))
	task.Deployment, task.Suspended, task.ClientOptions = h.deployment, h.suspended, h.client
	parts := new(sync.Map)
	h.parts, task.OnPart = parts, func(part string, cause error) {
		if cause == nil {
			parts.Delete(part)
		} else {
			parts.Store(part, cause)
		}
	}
	opened, err := open(h.ctx, task)
	h.source, _ = opened.(*source)
	return err
}

func (h *harness) open(settings ...string) {
	h.Helper()
	suite.NoError(h, h.tryOpen(settings...))
}

func (h *harness) close() {
	if h.source != nil {
		h.source.Close()
		h.source = nil
	}
}

func (h *harness) poll() connect.Batch {
	h.Helper()
	batch, err := h.source.Poll(h.ctx)
	suite.NoError(h, err)
	return batch
}

// next polls and commits one batch.
func (h *harness) next() []connect.Record {
	h.Helper()
	batch := h.poll()
	if batch.Offsets != nil {
		h.store(batch.Offsets)
		commit := connect.Commit{Offsets: batch.Offsets, Targets: make([]int64, len(batch.Records))}
		suite.NoError(h, h.source.Committed(h.ctx, commit))
	}
	return batch.Records
}

func (h *harness) store(offsets []connect.SourceOffset) {
	kept := slices.DeleteFunc(slices.Clone(h.offsets), func(old connect.SourceOffset) bool {
		return slices.ContainsFunc(offsets,
			func(o connect.SourceOffset) bool { return maps.Equal(o.Partition, old.Partition) })
	})
	h.offsets = slices.DeleteFunc(slices.Concat(offsets, kept),
		func(o connect.SourceOffset) bool { return o.Offset == nil })
}

// faults lists the failed parts with their causes.
func (h *harness) faults() (text string) {
	for part, cause := range h.parts.Range {
		text += fmt.Sprintln(part, cause)
	}
	return text
}

// survey makes the source inspect the catalog and retry its jobs now.
func (h *harness) survey() {
	h.Helper()
	suite.NoError(h, h.source.survey(h.ctx))
	for _, t := range h.source.tracked {
		t.retryAt = time.Time{}
	}
}

// drain commits and visits all records up to the current end of the WAL, and those of all snapshots
// that can finish.
func (h *harness) drain(visit func(connect.Record)) {
	h.Helper()
	h.drainStream(visit)
	for slices.ContainsFunc(h.source.queue, func(t *table) bool {
		return h.source.snapshotState(t).State == "RUNNING" && t.current.Published
	}) {
		for _, r := range h.next() {
			visit(r)
		}
	}
}

func (h *harness) drainStream(visit func(connect.Record)) {
	h.Helper()
	end := h.sql("SELECT pg_logical_emit_message(true, 'end', '') - '0/0'")
	for reached := false; !reached; {
		for _, r := range h.next() {
			if r.Topic != "db.message" || get(r.Key, "prefix").Data != "end" {
				visit(r)
			} else {
				reached = fmt.Sprint(get(r.Value, "source", "lsn").Data) == end
			}
		}
	}
}

// expect checks the summaries of all remaining records.
func (h *harness) expect(want ...string) {
	h.Helper()
	var got []string
	h.drain(func(r connect.Record) { got = append(got, h.summary(r)) })
	h.equal(got, want)
}

// expectNext checks the summaries of the next batch that has records.
func (h *harness) expectNext(want ...string) {
	h.Helper()
	var got []string
	for got == nil {
		for _, r := range h.next() {
			got = append(got, h.summary(r))
		}
	}
	h.equal(got, want)
}

// summary returns the table, the operation, and the new row or else the key.
func (h *harness) summary(r connect.Record) string {
	h.text(r.Value) // checks the value against its schema
	op, row := get(r.Value, "op").Data, get(r.Value, "after")
	if op == nil {
		op = "tombstone"
	}
	if row.Data == nil {
		row = r.Key
	}
	return fmt.Sprint(strings.TrimPrefix(r.Topic, "db.public."), " ", op, " ", h.text(row))
}

// text returns JSON without quotes, with the null handling of the default converter.
func (h *harness) text(v data.Value) string {
	text, err := data.JSONFormat{NumericDecimals: true, ReplaceNull: true}.Append(nil, v)
	suite.NoError(h, err)
	return strings.ReplaceAll(string(text), `"`, "")
}

func (h *harness) pollUntilError() error {
	for {
		if _, err := h.source.Poll(h.ctx); err != nil {
			return err
		}
	}
}

func get(v data.Value, path ...string) data.Value {
	for _, name := range path {
		v, _ = v.Field(name)
	}
	return v
}
