package source

import (
	"fmt"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/dev/testkit/suite"
)

func TestResumesAfterEveryChangeDespiteUnorderedAndEqualRowLSNs(t *testing.T) {
	h := newHarness(t, createItems, "max.batch.size=1")
	h.open()
	h.expect()
	early := h.session()
	suite.NoError(h, early.Exec(h.ctx, "BEGIN").Close())
	_, err := early.CopyFrom(h.ctx, strings.NewReader("2\n3\n4\n"), "COPY items (id) FROM STDIN")
	suite.NoError(h, err) // COPY writes the three rows in one WAL record, so they share an LSN
	h.sql("INSERT INTO items VALUES (1)")
	suite.NoError(h, early.Exec(h.ctx, "COMMIT").Close())
	h.sql("SELECT pg_logical_emit_message(false, 'alone', ''); UPDATE items SET id = 5 WHERE id = 1")
	for _, batch := range [][]string{
		{"items c {id:1,v:null}"}, {"items c {id:2,v:null}"}, {"items c {id:3,v:null}"},
		{"items c {id:4,v:null}"}, {"db.message m {prefix:alone}"},
		{"items d {id:1}", "items tombstone {id:1}", "items c {id:5,v:null}"},
	} {
		h.expectNext(batch...)
		h.awaitSlot(fmt.Sprintf("confirmed_flush_lsn = '%s'", h.source.position.lsn))
		h.poll() // not committed, as if the commit had failed
		h.open()
	}
	h.expect()
}

func TestOffsetInsideTransactionSurvivesChangedSettings(t *testing.T) {
	h := newHarness(t, createItems+"CREATE TABLE other (id int PRIMARY KEY)", "max.batch.size=1")
	h.open()
	h.expect()
	h.sql("INSERT INTO other VALUES (1), (2); INSERT INTO items VALUES (3)")
	h.expectNext("other c {id:1}")
	h.open("table.exclude.list=public.other")
	h.expect("items c {id:3,v:null}")
}

func TestSchemaChangesApplyFromTheirPlaceInTheLog(t *testing.T) {
	h := newHarness(t, createItems+"CREATE TYPE mood AS ENUM ('ok');"+
		"CREATE TABLE dropped (id int PRIMARY KEY, m mood[])")
	h.open()
	h.expect()
	h.close() // the catalog will be newer than all changes
	h.sql(`INSERT INTO items VALUES (1, NULL); UPDATE items SET v = '7';
		ALTER TABLE items ALTER v SET NOT NULL, ALTER v SET DEFAULT 'x', ADD n int DEFAULT 5;
		INSERT INTO items VALUES (2, '8', NULL);
		ALTER TABLE items RENAME id TO key; ALTER TABLE items ALTER n TYPE numeric(3,1);
		UPDATE items SET v = '9' WHERE key = 1;
		INSERT INTO dropped VALUES (1, '{ok}'); DELETE FROM dropped;
		DROP TABLE dropped; DROP TYPE mood`)
	h.open("tombstones.on.delete=false", "incremental.snapshot.automatic=false")
	h.expect("items c {id:1,v:null}", "items u {id:1,v:7}", "items c {id:2,v:8,n:null}",
		"items u {key:1,v:9,n:5.0}", "dropped c {id:1,m:{ok}}", "dropped d {id:1}")
}

func TestUnchangedTOASTIsNeverNull(t *testing.T) {
	h := newHarness(t, `CREATE TABLE t (id text PRIMARY KEY, n int, s text, f float8[]);
		ALTER TABLE t ALTER id SET STORAGE EXTERNAL, ALTER s SET STORAGE EXTERNAL,
			ALTER f SET STORAGE EXTERNAL;
		INSERT INTO t VALUES (repeat('k', 2200), 0, repeat('s', 2200), array_fill(1, '{300}'))`)
	h.open("snapshot.mode=no_data", "unavailable.value.placeholder=same")
	h.sql("UPDATE t SET n = 1")
	h.expect("t u {id:" + strings.Repeat("k", 2200) + ",n:1,s:same}")
}

func TestValuesOutsideTheirSchema(t *testing.T) {
	h := newHarness(t, `CREATE TYPE mood AS ENUM ('ok');
		CREATE TABLE t (id int PRIMARY KEY, n numeric(3,1) NOT NULL DEFAULT 1, m mood[], j json[])`)
	h.open()
	h.sql("INSERT INTO t VALUES (1, 'NaN', '{ok,NULL}')")
	h.expect("t c {id:1,n:null,m:[ok,null],j:null}")
	h.contains(h.log, "set decimal.handling.mode=string")
	h.sql("INSERT INTO t VALUES (2, 2, '{{ok},{ok}}', '{{1}}')")
	h.expect()
	h.contains(h.faults(), "decode column public.t.j at LSN")
	h.open("column.exclude.list=public.t.j")
	h.expect("t c {id:2,n:2.0,m:[ok,ok]}")
}

func TestSkippedOperationsAndMessagePrefixes(t *testing.T) {
	h := newHarness(t, createItems+"CREATE TABLE other (id int PRIMARY KEY)")
	h.open("skipped.operations=c", "message.prefix.exclude.list=private.*")
	h.expect()
	h.sql(`INSERT INTO items VALUES (1); UPDATE items SET v = 'a'; TRUNCATE items, other;
		SELECT pg_logical_emit_message(true, 'private note', '')`)
	h.expect("items u {id:1,v:a}", "items t null", "other t null")
}

func TestTruncateIsSentByDefaultWithATimestampOfItsOwn(t *testing.T) {
	h := started(t, createItems)
	h.sql("INSERT INTO items VALUES (1); TRUNCATE items; INSERT INTO items VALUES (2)")
	var got []string
	var previous int64
	h.drain(func(r connect.Record) {
		got = append(got, h.summary(r))
		h.equal(r.Time.UnixMilli() > previous, true)
		previous = r.Time.UnixMilli()
	})
	h.equal(got, []string{"items c {id:1,v:null}", "items t null", "items c {id:2,v:null}"})

	h.open("truncate.handling.mode=skip")
	h.sql("TRUNCATE items")
	h.expect()
}

func TestSourceBlockDescribesTheTransaction(t *testing.T) {
	h := newHarness(t, createItems+
		"INSERT INTO items VALUES (0); SELECT pg_replication_origin_create('@')")
	h.open("extended.headers.enabled=false")
	h.expect("items r {id:0,v:null}")
	h.sql("SELECT pg_replication_origin_session_setup('@')")
	xid := h.sql(`SELECT pg_replication_origin_xact_setup('0/10', '2024-01-01Z');
		INSERT INTO items VALUES (1) RETURNING xmin`)
	var got []string
	h.drain(func(r connect.Record) {
		h.equal(len(r.Headers), 0)
		for _, name := range []string{"db", "txId", "ts_ms", "origin", "origin_lsn"} {
			got = append(got, h.text(get(r.Value, "source", name)))
		}
	})
	h.equal(got, []string{h.name, xid, "1704067200000", h.name, "16"})
}
