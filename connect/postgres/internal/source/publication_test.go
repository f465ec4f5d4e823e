package source

import (
	"testing"

	"odradek/dev/testkit/suite"
)

const createParts = `CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY LIST (id);
	CREATE TABLE one PARTITION OF parts FOR VALUES IN (1); INSERT INTO parts VALUES (1);`

func TestTableWithoutReplicaIdentityIsNeverPublished(t *testing.T) {
	h := newHarness(t, createItems)
	for _, definition := range []string{
		"(id int)",
		"(id int PRIMARY KEY DEFERRABLE)",
		"(id int PRIMARY KEY); ALTER TABLE t REPLICA IDENTITY NOTHING",
		`(id int NOT NULL); CREATE UNIQUE INDEX i ON t (id);
			ALTER TABLE t REPLICA IDENTITY USING INDEX i; DROP INDEX i`,
		`(id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE t1 PARTITION OF t DEFAULT;
			ALTER TABLE t1 REPLICA IDENTITY NOTHING`,
	} {
		h.sql("CREATE TABLE t " + definition)
		h.open("publication.autocreate.mode=all_tables")
		h.contains(h.faults(), "no replica identity in public.t")
		h.sql("INSERT INTO t VALUES (1); DELETE FROM t; DROP TABLE t")
	}
	h.sql("INSERT INTO items VALUES (1)")
	h.expect("items c {id:1,v:null}")
}

func TestTableThatLosesItsKeyLeavesThePublicationUntilItHasOne(t *testing.T) {
	h := started(t, threeItems+createParts+"CREATE TABLE two PARTITION OF parts DEFAULT",
		"publication.guard=false")
	h.sql("ALTER TABLE items DROP CONSTRAINT items_pkey; ALTER TABLE two REPLICA IDENTITY NOTHING")
	h.survey()
	h.sql("DELETE FROM items WHERE id > 1; UPDATE parts SET id = id")
	h.expect("one u {id:1}")
	h.contains(h.faults(), "no replica identity in public.two")
	h.sql("ALTER TABLE items ADD PRIMARY KEY (id); DROP TABLE two")
	h.survey()
	h.expect(threeReads[0])
	h.expectStale()
}

func TestStateOfTheReleasedVersionIsAdoptedAndRepaired(t *testing.T) {
	h := newHarness(t, threeItems+`CREATE PUBLICATION dbz_publication FOR ALL TABLES;
		COMMENT ON PUBLICATION dbz_publication IS 'Created by the Odradek PostgreSQL source'`)
	h.alterOffset(h.sql("SELECT lsn - '0/0' FROM pg_create_logical_replication_slot('@', 'pgoutput')"))
	h.sql("INSERT INTO items VALUES (4)")
	open := h.session()
	suite.NoError(h, open.Exec(h.ctx, "BEGIN; INSERT INTO items VALUES (5)").Close())
	h.open("publication.autocreate.mode=all_tables")
	suite.NoError(h, open.Exec(h.ctx, "INSERT INTO items VALUES (6); COMMIT").Close())
	h.expect("items c {id:4,v:null}", "items c {id:5,v:null}", "items c {id:6,v:null}")
	h.equal(h.offsets[0].Offset["system_id"],
		h.sql("SELECT system_identifier FROM pg_control_system()"))
	h.open()
	h.expectQuiet()
	h.sql("CREATE TABLE keyless AS SELECT 1; DELETE FROM keyless")
}

func TestGeneratedColumnsStayUpdatable(t *testing.T) {
	h := started(t, `CREATE TABLE t (id int PRIMARY KEY GENERATED ALWAYS AS IDENTITY,
		g int GENERATED ALWAYS AS (id * 2) STORED); INSERT INTO t DEFAULT VALUES`,
		"publication.guard=false")
	h.sql("ALTER TABLE t REPLICA IDENTITY FULL")
	if h.survey(); h.source.latest.ServerVersion < 18_00_00 {
		h.sql("UPDATE t SET g = DEFAULT")
		h.expect("t u {id:1}")
		return
	}
	h.expect("t r {id:1,g:2}")
	h.sql("UPDATE t SET g = DEFAULT")
	h.expect("t u {id:1,g:2}")
	h.sql("ALTER TABLE t ADD v int GENERATED ALWAYS AS (id) VIRTUAL")
	h.survey()
	h.sql("DELETE FROM t")
	h.contains(h.faults(), "unpublished generated column")
}

func TestLockedTableDelaysOnlyItself(t *testing.T) {
	h := started(t, createItems, "publication.guard=false")
	h.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
	migration := h.session()
	suite.NoError(h, migration.Exec(h.ctx, "BEGIN; LOCK t").Close())
	h.survey()
	h.sql("INSERT INTO items VALUES (1)")
	h.expect("items c {id:1,v:null}")
	suite.NoError(h, migration.Exec(h.ctx, "COMMIT").Close())
	h.expectNext("t r {id:1}")
}

func TestReplicaIdentityIsSetUnlessHarmful(t *testing.T) {
	h := started(t, createItems+"CREATE TABLE a (n int); CREATE TABLE b (n int NOT NULL UNIQUE)",
		"replica.identity.autoset.values=public.a:full,public.b:INDEX b_n_key,.*:NOTHING")
	h.equal(h.sql(`SELECT string_agg(relreplident::text, '' ORDER BY relname)
		FROM pg_class JOIN pg_publication_rel ON prrelid = pg_class.oid`), "fid")
	h.contains(h.faults(), "NOTHING would make UPDATE and DELETE of public.items fail")
}

func TestPublicationModes(t *testing.T) {
	h := newHarness(t, threeItems)
	h.contains(h.tryOpen("table.include.list=items"), "no table matches")
	h.contains(h.tryOpen("table.include.list=", "publication.autocreate.mode=disabled"), "create it")
	h.open("publication.autocreate.mode=no_tables")
	h.expect()
	h.contains(h.tryOpen("publication.name=all", "publication.autocreate.mode=all_tables"),
		"must be older than the slot")
	h.dropSlot()
	h.offsets = nil
	h.open()
	h.expect(threeReads...)
	h.sql("CREATE TABLE later (id int PRIMARY KEY); INSERT INTO later VALUES (1)")
	h.expectNext("later c {id:1}")
}

func TestSnapshotFollowsTheAdministratorsPublication(t *testing.T) {
	h := newHarness(t, threeItems+createParts)
	if h.sql("SHOW server_version_num") < "150000" {
		t.Skip("row filters need PostgreSQL 15")
	}
	h.sql("CREATE PUBLICATION dbz_publication FOR TABLE items (id) WHERE (id > 2)")
	h.open()
	h.sql("INSERT INTO items VALUES (0, 'x'), (4, 'x'); DELETE FROM parts")
	h.expect("items r {id:3}", "items c {id:4}")
	h.contains(h.log, "tables=public.one")
}

func TestPartitionedTables(t *testing.T) {
	for viaRoot, want := range map[string][]string{
		"false": {"one r {id:1}", "one d {id:1}", "two c {id:2}"},
		"true":  {"parts r {id:1}", "parts d {id:1}", "parts c {id:2}"},
	} {
		h := newHarness(t, createParts, "table.include.list=public.parts")
		h.open("publish.via.partition.root="+viaRoot, "tombstones.on.delete=false")
		h.expect(want[0])
		h.sql("CREATE TABLE two PARTITION OF parts FOR VALUES IN (2); UPDATE parts SET id = 2")
		h.open()
		h.expect(want[1:]...)
	}
}

func TestFuturePartitionsAndChildrenStayUpdatable(t *testing.T) {
	h := newHarness(t, createItems+`CREATE TABLE child () INHERITS (items);
		INSERT INTO child VALUES (1);
		CREATE TABLE parts (id int) PARTITION BY LIST (id); ALTER TABLE parts REPLICA IDENTITY FULL;
		CREATE TABLE one PARTITION OF parts FOR VALUES IN (1); ALTER TABLE one REPLICA IDENTITY FULL`)
	h.contains(h.tryOpen("publish.via.partition.root=true", "table.exclude.list=.*child,.*items"),
		"no replica identity in public.parts")
	h.open("publish.via.partition.root=false", "table.exclude.list=public.child")
	h.expect()
	h.sql(`CREATE TABLE two PARTITION OF parts FOR VALUES IN (2); INSERT INTO parts VALUES (1), (2);
		DELETE FROM two; DELETE FROM child`)
	h.expect("one c {id:1}")
}
