package source

import (
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/internal/pipeline"
	"odradek/dev/testkit/suite"
)

// started returns a harness whose source has finished its snapshot.
func started(t *testing.T, setup string, settings ...string) *harness {
	t.Helper()
	h := newHarness(t, setup, "tombstones.on.delete=false")
	h.open(settings...)
	h.drain(func(connect.Record) {})
	return h
}

// expectQuiet is like expect, and checks that nothing has been reported.
func (h *harness) expectQuiet(want ...string) {
	h.Helper()
	h.expect(want...)
	h.equal(h.faults(), "")
	h.equal(strings.Count(h.log.String(), "level=WARN"), 0)
}

func TestMigrations(t *testing.T) {
	const like = " (id int PRIMARY KEY);"
	const reattach = `ALTER TABLE parts DETACH PARTITION six; INSERT INTO six VALUES (7);
		ALTER TABLE parts ATTACH PARTITION six FOR VALUES IN (6, 7)`
	steps := []struct{ sql, want string }{
		{"CREATE TABLE t" + like + "INSERT INTO t VALUES (1)", "t r {id:1}"},
		{"INSERT INTO t VALUES (2); DROP TABLE t; CREATE TABLE t" + like + "INSERT INTO t VALUES (3)",
			"t c {id:2};t t null;t r {id:3}"},
		{"CREATE TABLE x" + like + `INSERT INTO x VALUES (4); ALTER TABLE t RENAME TO old;
			ALTER TABLE x RENAME TO t; DELETE FROM old`, "t t null;t r {id:4}"},
		{"ALTER TABLE t ADD n serial", "t r {id:4,n:1}"},
		{"ALTER TABLE t ALTER n TYPE int USING n * 100", "t r {id:4,n:100}"},
		{"VACUUM FULL t", ""},
		{"ALTER TABLE t ADD v text", ""},
		{"ALTER TABLE t DROP n", ""},
		{"ALTER TABLE t RENAME v TO n", "t r {id:4,n:null}"},
		{"CREATE TYPE e AS ENUM ('a'); ALTER TABLE t DROP n, ADD n e DEFAULT 'a'", "t r {id:4,n:a}"},
		{"ALTER TYPE e ADD VALUE 'b' BEFORE 'a'", ""},
		{"ALTER TYPE e RENAME VALUE 'a' TO 'c'", "t r {id:4,n:c}"},
		{"CREATE UNLOGGED TABLE t2" + like + "INSERT INTO t2 VALUES (5)", ""},
		{"ALTER TABLE t2 SET LOGGED", "t2 r {id:5}"},
		{"CREATE TABLE t3 AS SELECT 6 n; ALTER TABLE t3 REPLICA IDENTITY FULL", "t3 r {n:6}"},
		{"CREATE TABLE two PARTITION OF parts FOR VALUES IN (2); INSERT INTO two VALUES (2)",
			"two c {id:2}"},
		{"CREATE TABLE six" + like + `INSERT INTO six VALUES (6);
			ALTER TABLE parts ATTACH PARTITION six FOR VALUES IN (6, 7)`, "six r {id:6}"},
		{"DELETE FROM two; DROP TABLE two", "two d {id:2}"},
		{reattach, "six r {id:6};six r {id:7}"},
	}
	for _, mode := range []string{"running", "down", "via root"} {
		t.Run(mode, func(t *testing.T) {
			settings := []string{`table.include.list=public.t\d?,public.parts`, "publication.guard=false"}
			rename := strings.NewReplacer()
			if mode == "via root" {
				settings = append(settings, "publish.via.partition.root=true")
				rename = strings.NewReplacer("two", "parts", "six", "parts")
			}
			h := started(t, createParts, settings...)
			for _, step := range steps {
				if h.sql(step.sql); mode == "down" {
					h.open()
				} else {
					h.survey()
				}
				var got []string
				h.drain(func(r connect.Record) { got = append(got, h.summary(r)) })
				h.equal(strings.Join(got, ";"), rename.Replace(step.want))
				if step.sql == reattach && mode != "via root" {
					h.contains(h.faults(), mayHaveDeletedRows)
				} else {
					h.equal(h.faults(), "")
				}
			}
		})
	}
}

func TestReplacedTableWithoutATruncateEventIsALoss(t *testing.T) {
	h := started(t, threeItems, "skipped.operations=t")
	h.sql("DROP TABLE items;" + createItems + "INSERT INTO items VALUES (1, 'a')")
	h.expect("items c {id:1,v:a}")
	h.contains(h.log, "data was lost")
}

func TestChangesUnderATemporaryNameAreRepaired(t *testing.T) {
	h := started(t, createItems, "table.include.list=public.items")
	h.sql("ALTER TABLE items RENAME TO x; INSERT INTO x VALUES (1, 'a');" +
		"ALTER TABLE x RENAME TO items")
	h.expectNext(threeReads[0])
}

func TestNewlyIncludedTablesFollowTheSnapshotMode(t *testing.T) {
	for mode, want := range map[string][]string{"initial": threeReads, "no_data": nil} {
		h := started(t, threeItems+createParts, "table.include.list=public.parts", "snapshot.mode="+mode)
		h.open("table.include.list=public.*")
		h.expectQuiet(want...)
		h.sql("CREATE TABLE outbox (id serial PRIMARY KEY); INSERT INTO outbox DEFAULT VALUES")
		h.survey()
		h.expectQuiet("outbox c {id:1}")
	}
}

func TestNewTableWithoutAKeyRepeatsNoRow(t *testing.T) {
	h := started(t, createItems)
	h.sql("CREATE TABLE t AS SELECT 1 n; ALTER TABLE t REPLICA IDENTITY FULL")
	h.survey()
	h.sql("INSERT INTO t VALUES (2)")
	h.expect("t r {n:1}", "t r {n:2}")
	h.sql("INSERT INTO t VALUES (3)")
	h.expect("t c {n:3}")
}

func TestEntriesThatMatchNothingAreNamed(t *testing.T) {
	h := started(t, createItems+"CREATE UNLOGGED TABLE carts ()",
		"table.include.list=public.items,public.item,public.carts")
	h.contains(h.log, `entry=public.item cause="no table`)
	h.contains(h.log, `entry=public.carts cause="the table is unlogged`)
	h.equal(strings.Count(h.log.String(), "entry="), 2)
}

func TestKeyIsThatOfTheChange(t *testing.T) {
	h := started(t, threeItems+
		"INSERT INTO items VALUES (4, 'a'); ALTER TABLE items REPLICA IDENTITY FULL")
	h.sql("DELETE FROM items WHERE id = 2")
	h.sql(`DELETE FROM items WHERE id = 4;
		ALTER TABLE items DROP CONSTRAINT items_pkey, ADD PRIMARY KEY (v)`)
	h.sql("DELETE FROM items WHERE id = 3")
	h.expect("items d {id:2}", "items d {id:4}", "items d {v:c}", threeReads[0])
	h.sql("DELETE FROM items; DROP TABLE items")
	h.open()
	h.expect("items d {v:a}")
}

func TestDeferrableKeysConverge(t *testing.T) {
	h := newHarness(t, `CREATE TABLE t (id int PRIMARY KEY INITIALLY DEFERRED, v text);
		ALTER TABLE t REPLICA IDENTITY FULL; INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c')`)
	h.open("max.batch.size=1")
	replica := replica{}
	h.drain(replica.apply)
	for _, sql := range []string{
		"UPDATE t SET id = id + 1",
		"UPDATE t SET id = 6 - id",
		"UPDATE t SET id = 3 WHERE v = 'a'; UPDATE t SET id = 9 WHERE v = 'a'",
		"INSERT INTO t VALUES (9, 'x'); UPDATE t SET v = 'y' WHERE v = 'a'; DELETE FROM t WHERE v = 'y'",
	} {
		h.sql(sql)
		replica.applyNext(h)
		h.open() // within the transaction
		h.drain(replica.apply)
		replica.check(h, "SELECT id, id || ' ' || v FROM t")
	}
}

// suspendNext acts like a worker that rejects the next record.
func (h *harness) suspendNext() {
	for h.suspended == nil {
		if batch := h.poll(); len(batch.Records) > 0 {
			h.suspended = []string{batch.Part(0)}
		}
	}
	h.open()
}

func TestSuspendedTableCatchesUpExactlyOnce(t *testing.T) {
	h := started(t, createItems+"CREATE TABLE t (id int PRIMARY KEY)", "max.batch.size=1")
	h.sql("INSERT INTO t VALUES (1), (2); INSERT INTO items VALUES (1); INSERT INTO t VALUES (3)")
	h.sql("INSERT INTO items VALUES (2); INSERT INTO t VALUES (4)")
	h.expectNext("t c {id:1}")
	h.suspendNext()
	h.expect("items c {id:1,v:null}", "items c {id:2,v:null}")
	h.suspended = nil
	h.open()
	h.expectNext("t c {id:2}")
	h.open()
	h.expect("t c {id:3}", "t c {id:4}")
	h.expectQuiet()
	h.awaitSlot("confirmed_flush_lsn = '" + h.source.position.lsn.String() + "'")
}

func TestSnapshotRequestSkipsOnlyTheUndecodableChanges(t *testing.T) {
	h := started(t, createItems+createSignals+"CREATE TABLE t (id int PRIMARY KEY, a json[])",
		signalSettings...)
	h.sql(`INSERT INTO t VALUES (1, NULL), (2, '{{1}}'); DELETE FROM t WHERE id = 1;
		UPDATE t SET a = NULL; INSERT INTO items VALUES (1)`)
	h.expect("t c {id:1,a:null}", "items c {id:1,v:null}")
	h.contains(h.faults(), "`odradek connect snapshot test public.t`")
	h.signal("execute", `{"data-collections": ["public.t"]}`)
	h.expect("t d {id:1}", "t u {id:2,a:null}", "t r {id:2,a:null}")
	h.equal(h.faults(), "")
}

func TestSuspendedMessagesCatchUpExactlyOnce(t *testing.T) {
	for _, transactional := range []string{"true", "false"} {
		h := started(t, createItems, "max.batch.size=1")
		for _, prefix := range []string{"a", "b", "c"} {
			h.sql("SELECT pg_logical_emit_message(" + transactional + ", '" + prefix + "', '')")
		}
		h.sql("INSERT INTO items VALUES (1)")
		h.expectNext("db.message m {prefix:a}")
		h.suspendNext()
		h.expectNext("items c {id:1,v:null}")
		h.contains(h.log, "message.prefix.exclude.list")
		h.suspended = nil
		h.open()
		h.expectNext("db.message m {prefix:b}")
		h.open()
		h.expect("db.message m {prefix:c}")
		h.expect()
		h.equal(len(h.offsets), 2) // of the server and the table
	}
}

func TestMigrationsRepeatNoOutboxMessage(t *testing.T) {
	h := started(t, threeItems+createParts)
	h.set("name=test", "connector.class=postgres-source", "transforms=r,o", "predicates=p",
		"transforms.r.type=RegexRouter", "transforms.r.regex=.*items", "transforms.r.replacement=out",
		"transforms.o.type=EventRouter", "transforms.o.predicate=p",
		"predicates.p.type=TopicNameMatches", "predicates.p.pattern=out")
	spec, err := pipeline.Parse(Plugin(), h.settings, nil)
	suite.NoError(h, err)
	h.source.task.IsOutbox = spec.IsOutbox
	h.sql("ALTER TABLE items ADD n serial; ALTER TABLE parts ADD n serial")
	h.survey()
	h.expectQuiet("one r {id:1,n:1}")
	h.sql(dropKey + "INSERT INTO items VALUES (4);" + addKey)
	h.survey()
	h.expect()
	h.contains(h.log, "outbox messages may be missing")
}
