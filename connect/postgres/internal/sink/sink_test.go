package sink

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"odradek/connect"
	"odradek/dev/testkit/suite"
)

const simpleTable = "CREATE TABLE t (id int PRIMARY KEY, v text); "

func TestModes(t *testing.T) {
	changes := []message{event("c", 1, `{"v":"a"}`), flat(2, `{"v":""}`), event("d", 1, "null"),
		flat(1, ""), event("m", 0, "null")}
	for _, c := range []struct {
		name, setup, settings string
		messages              []message
		want                  string
	}{
		{"deletes", simpleTable, replicate, changes, "[2 ]"},
		{"history", simpleTable, "insert.mode=insert pk.mode=record_key", changes, "[1 a] [2 ]"},
		{"update", simpleTable + "INSERT INTO t VALUES (1)",
			"insert.mode=update pk.mode=record_key delete.enabled=false", changes, "[1 a]"},
		{"truncate", simpleTable, replicate + "truncate.enabled=true",
			[]message{flat(1, `{}`), event("t", 0, "null"), flat(2, `{}`), flat(2, `{}`)}, "[2 NULL]"},
		{"order within a batch", "CREATE TABLE t (id int PRIMARY KEY, v text UNIQUE)", replicate,
			[]message{flat(1, `{"v":"a"}`), flat(1, `{"v":null}`), flat(2, `{"v":"a"}`)}, "[1 NULL] [2 a]"},
		{"coordinates as key", "", "pk.mode=kafka auto.create=true", changes, "[t 0 0 a] [t 0 1 ]"},
		{"key in the value", simpleTable, "insert.mode=upsert pk.mode=record_value pk.fields=id",
			[]message{{value: `{"id":1,"v":"a"}`}, {value: `{"V":"b","id":1}`}}, "[1 b]"},
		{"primitive key and field lists", simpleTable,
			replicate + "pk.fields=id fields.whitelist=t:v,x,u:y field.exclude.list=x",
			[]message{{key: "7", value: `{"v":"a","x":1,"y":2}`}}, "[7 a]"},
		{"name from the source", "CREATE SCHEMA shop; CREATE TABLE shop.t (id int UNIQUE, v text); " +
			"CREATE VIEW t AS TABLE shop.t", replicate + "table.name.format=${source.schema}.${topic}",
			[]message{changes[0], event("r", 2, "{}"), changes[2], changes[3]}, "[2 NULL]"},
		{"generated columns", "CREATE TABLE t (id int PRIMARY KEY GENERATED ALWAYS AS IDENTITY, " +
			"v int GENERATED ALWAYS AS (2 * id) STORED)", replicate, []message{flat(4, `{"v":0}`)}, "[4 8]"},
		{"evolution without schemas", "", replicate + "schema.evolution=basic",
			[]message{flat(1, ""), flat(1, `{"a":1,"b":null}`),
				flat(2, `{"a":0.12345678901234567890123,"b":{"c":[1]}}`)},
			`[1 1 NULL] [2 0.12345678901234567890123 {"c": [1]}]`},
		{"update of several rows", "CREATE TABLE t (n serial PRIMARY KEY, id int, v text);" +
			"INSERT INTO t (id) VALUES (1), (1)", "insert.mode=update pk.mode=record_key",
			[]message{flat(1, `{"v":"a"}`)}, "[1 1 a] [2 1 a]"},
		{"error of floating-point arithmetic", "CREATE TABLE t (v numeric(10,2))", "auto.evolve=true",
			[]message{{value: `{"v":0.30000000000000004}`}, {value: `{"v":59.96999999999999}`}},
			"[0.30] [59.97]"},
		{"key in a header", simpleTable, "pk.mode=record_header string.output.value.column.name=v",
			[]message{{value: `"a"`, header: "id", headerValue: "3"}}, "[3 a]"},
		{"time zone and timestamp fields", "CREATE TABLE t (a timestamp, b timestamp)",
			"db.timezone=Asia/Tokyo timestamp.fields.list=b timestamp.precision.mode=nanoseconds",
			[]message{{value: `{"a":"2026-01-01T01:00:00+01:00","b":1000}`}},
			"[2026-01-01 09:00:00 1970-01-01 00:00:00.000001]"},
		{"schema in the topic", simpleTable, "", []message{{topic: "public.t", value: `{"id":1}`}},
			"[1 NULL]"},
		{"normalized name", simpleTable + "CREATE VIEW a_b_c AS TABLE t", "table.name.normalize=true",
			[]message{{topic: "a.b-c", value: `{"id":1}`}}, "[1 NULL]"},
		{"deferrable key", "CREATE TABLE t (id int PRIMARY KEY DEFERRABLE, v text)", replicate,
			[]message{flat(1, `{"v":"a"}`), flat(1, `{"v":"b"}`)}, "[1 b]"},
		{"generated key", "CREATE TABLE t (id int PRIMARY KEY GENERATED ALWAYS AS (v / 2) STORED, v int)",
			replicate, []message{flat(1, `{"v":2}`), flat(1, `{"v":3}`)}, "[1 3]"},
		{"fields that differ by case", simpleTable, "auto.evolve=true",
			[]message{{value: `{"id":1,"V":"upper","v":"lower"}`}}, "[1 lower upper]"},
		{"added column with a default", "CREATE TABLE t AS SELECT 1", withSchemas + "auto.evolve=true",
			[]message{{value: `{"payload":{"v":"x"},"schema":{"type":"struct",
				"fields":[{"field":"v","type":"string","default":"it's \\"}]}}`}}, `[1 it's \] [NULL x]`},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := newDatabase(t, c.setup)
			d.open(c.settings).write(c.messages...)
			d.expect("SELECT * FROM t ORDER BY t", c.want)
		})
	}
}

func TestNamesAndValuesStayData(t *testing.T) {
	d := newDatabase(t, simpleTable)
	s := d.open("schema.evolution=basic")
	s.write(message{topic: `a.b"; --`, value: `{"x\" int); -- %s $1":"'); -- \\"}`},
		message{topic: "pg_class", value: `{"relname":"mine"}`})
	d.expect(`SELECT "x"" int); -- %s $1" FROM "a_b""; --"`, `['); -- \]`)
	d.expect("TABLE public.pg_class", "[mine]")
	for want, m := range map[string]message{
		"is reserved":     {topic: offsetsTable, value: `{"next_offset":0}`},
		"1 to 63 bytes":   {topic: strings.Repeat("t", 64), value: `{"v":1}`},
		"without NUL":     {value: `{"a\u0000":1}`},
		"the same column": {value: `{"Id":1,"ID":2}`},
		"system column":   {value: `{"xmin":1}`},
	} {
		s.rejected = nil
		if expectError(t, s.try(m), want); len(s.rejected) != 1 {
			t.Errorf("%v was not rejected", m)
		}
	}
}

func TestBadRowsAreIsolated(t *testing.T) {
	d := newDatabase(t, "CREATE TABLE t (id int, v int CHECK (v > 0) UNIQUE INITIALLY DEFERRED)")
	var batch []message
	for i, v := range []string{`{"v":1}`, `{"v":"x"}`, `{"v":2}`, `{"v":0}`, `{"v":1}`, `{"w":1}`,
		`{"v":3}`, `5`} {
		batch = append(batch, flat(i, v))
	}
	expectError(t, d.open("").try(batch...), `t-0 offset 1: write to "public"."t"`)
	d.expect("SELECT v FROM t", "[1]")

	s := d.open("errors.tolerance=all")
	s.write(batch[s.next:]...)
	d.expect("SELECT v FROM t ORDER BY v", "[1] [2] [3]")
	d.expect("SELECT next_offset FROM "+offsetsTable, "[8]")
	if len(s.rejected) != 5 {
		t.Errorf("rejected %q", s.rejected)
	}
}

func TestDatabaseFaultsRejectNothing(t *testing.T) {
	d := newDatabase(t, "")
	s := d.open(replicate + "errors.tolerance=all")
	expectError(t, s.try(flat(1, "{}")), "does not exist; create it")
	d.rows("CREATE TABLE t (id int)")
	expectError(t, s.try(flat(1, "{}")), "upserts need a primary key")
	suite.NoError(d, server.Restart())
	expectError(t, s.try(flat(1, "{}")), "lost the database connection")
	d.expect("SELECT next_offset FROM "+offsetsTable, "[-1]")
}

func TestReadOnlyHostsAreSkipped(t *testing.T) {
	d := newDatabase(t, "")
	host := fmt.Sprint("127.0.0.1:", server.Port)
	task, err := Plugin().NewTask("test", map[string]string{"connection.url": strings.Replace(
		server.URL(d.name), host, host+","+host, 1) + "&options=-cdefault_transaction_read_only=on"})
	suite.NoError(d, err)
	if _, err = open(t.Context(), task); strings.Count(fmt.Sprint(err), "is read-only") != 2 {
		t.Error(err)
	}
}

func TestTableAlteredWhileRunning(t *testing.T) {
	d := newDatabase(t, simpleTable)
	s := d.open(replicate)
	s.write(flat(1, "{}"))
	d.rows("ALTER TABLE t ALTER id TYPE bigint, ADD w int")
	s.write(flat(1<<40, `{"w":1}`))
	d.expect("SELECT id, w FROM t ORDER BY id", "[1 NULL] [1099511627776 1]")
}

func TestTasksEvolveOneTableConcurrently(t *testing.T) {
	d := newDatabase(t, "")
	var tasks sync.WaitGroup
	for i := range 6 {
		s := d.open(fmt.Sprint(replicate, "schema.evolution=basic name=task", i))
		tasks.Go(func() {
			for n := range 10 {
				if err := s.try(flat(i, "{}"), flat(i, fmt.Sprintf(`{"c%d":1}`, n))); err != nil {
					t.Error(err)
				}
			}
		})
	}
	tasks.Wait()
	d.expect("SELECT sum(c0 + c5 + c9) FROM t", "[18]")
}

func TestPreparedStatementsAreBounded(t *testing.T) {
	d := newDatabase(t, "")
	var batch []message
	for i := range 33 * 33 {
		batch = append(batch, flat(i, fmt.Sprintf(`{"a%d":1,"b%d":1}`, i/33, i%33)))
	}
	s := d.open("schema.evolution=basic")
	s.write(batch...)
	d.expect("SELECT count(*) FROM t", "[1089]")
	rows, err := s.sink.writer.query(t.Context(), "SELECT name FROM pg_prepared_statements")
	if err != nil || len(rows) > statementsMax {
		t.Error(len(rows), err)
	}
}

func TestOffsets(t *testing.T) {
	d := newDatabase(t, "CREATE TABLE t (v int)")
	resume := func(topicID byte, group, want int64) *runningSink {
		t.Helper()
		s := d.openAt("", topicID, group)
		if s.next != want {
			t.Fatalf("resumed at %d, want %d", s.next, want)
		}
		return s
	}
	zombie, s := resume(1, 5, 5), resume(1, 5, 5) // the group's offset, since none is stored
	s.write(flat(0, `{"v":1}`))
	expectError(t, zombie.try(flat(0, `{"v":1}`)), "changed the offset of t-0")
	d.expect("TABLE t", "[1]")
	resume(1, 5, 6) // the group's commit was lost
	resume(1, 9, 6) // the database was restored from a backup

	at := func(offset int64) []connect.SinkOffset {
		return []connect.SinkOffset{{TopicPartition: partition, Offset: offset}}
	}
	_, err := s.sink.Checkpoint(t.Context(), at(8), true)
	suite.NoError(d, err)
	resume(1, 5, 8) // two records were filtered
	resume(2, 8, 0) // the topic was recreated
	suite.NoError(d, alterOffsets(t.Context(), s.sink.task, at(3)))
	resume(2, 8, 3)
	suite.NoError(d, alterOffsets(t.Context(), s.sink.task, nil))
	resume(2, connect.NoOffset, 0)
}

func TestUnchangedToastValues(t *testing.T) {
	const unchanged = `{"n":2,"v":"__debezium_unavailable_value",
		"b":["X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ=="]}`
	deletion, tombstone, creation := event("d", 1, "null"), flat(1, ""), event("c", 2, unchanged)
	deletion.header, deletion.headerValue = newKeyHeader, creation.key
	creation.header, creation.headerValue = oldKeyHeader, deletion.key
	sparse, unwrapped, unwrappedDeletion := creation, creation, deletion
	unwrappedDeletion.value = ""
	unwrapped.value = `{"n":2}`
	sparse.value = event("c", 2, "{}").value
	for name, c := range map[string]struct {
		batches     [][]message
		want, saved string
	}{
		"update":       {[][]message{{event("u", 1, unchanged)}}, `[1 2 big \x01]`, "[0]"},
		"key change":   {[][]message{{deletion, tombstone, creation}}, `[2 2 big \x01]`, "[0]"},
		"create first": {[][]message{{creation}, {deletion, tombstone}}, `[2 2 big \x01]`, "[1]"},
		"unwrapped":    {[][]message{{unwrappedDeletion, unwrapped}}, `[2 2 big \x01]`, "[0]"},
		"omitted fields": {
			[][]message{{deletion, sparse, event("u", 2, `{"n":2}`)}}, `[2 2 big \x01]`, "[0]"},
		"restart and reuse of the old key": {
			[][]message{{deletion, tombstone, event("c", 1, `{"v":"new"}`)}, {creation}},
			`[1 NULL new NULL] [2 2 big \x01]`, "[0]"},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDatabase(t, `CREATE TABLE t (id int PRIMARY KEY, n int, v text NOT NULL, b bytea[]);
				INSERT INTO t VALUES (1, 1, 'big', ARRAY['\x01'::bytea])`)
			for _, batch := range c.batches {
				d.open(replicate).write(batch...)
			}
			d.expect("SELECT id, n, v, b[1] FROM t ORDER BY id", c.want)
			d.expect("SELECT count(*) FROM "+keyChangesTable, c.saved)
		})
	}
}

func TestZombieOfADeletedTopicLeavesTheOffset(t *testing.T) {
	d := newDatabase(t, "CREATE TABLE t (v int)")
	successor := d.openAt("", 2, connect.NoOffset)
	successor.write(flat(0, `{"v":1}`))

	zombie := d.connect("")
	zombie.sink.task.Commit = func([]connect.SinkOffset) error { return errors.New("fenced") }
	err := zombie.resume(connect.SinkOffset{TopicPartition: partition, TopicID: [16]byte{1}})
	expectError(t, err, "fenced")

	_, err = successor.restart()
	suite.NoError(d, err)
	d.expect("SELECT next_offset FROM "+offsetsTable, "[1]")
}
