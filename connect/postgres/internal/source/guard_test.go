package source

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

const (
	dropKey = "ALTER TABLE items DROP CONSTRAINT items_pkey;"
	addKey  = "ALTER TABLE items ADD PRIMARY KEY (id);"
)

func TestGuardKeepsTablesWritableWithoutTheConnector(t *testing.T) {
	h := started(t, `CREATE ROLE @_app; GRANT ALL ON SCHEMA public TO @_app; SET ROLE @_app;`+
		threeItems+createParts+`CREATE DOMAIN code AS int; CREATE TABLE "a'b" (id code PRIMARY KEY);
		CREATE TABLE child (PRIMARY KEY (v)) INHERITS (items);
		CREATE TABLE t (id int NOT NULL); CREATE UNIQUE INDEX i ON t (id);
		ALTER TABLE t REPLICA IDENTITY USING INDEX i`)
	const full = "ALTER TABLE items REPLICA IDENTITY FULL, ADD g int GENERATED ALWAYS AS (id) "
	migrations := []string{
		dropKey,
		dropKey + "ALTER TABLE items ADD PRIMARY KEY (id) DEFERRABLE",
		dropKey + full + "STORED",
		full + "STORED",
		"ALTER TABLE items DROP v",
		"ALTER TABLE one REPLICA IDENTITY NOTHING",
		"DROP INDEX i",
		"DROP DOMAIN code CASCADE",
		`ALTER TABLE one REPLICA IDENTITY FULL; ALTER TABLE parts DROP CONSTRAINT parts_pkey;
			CREATE TABLE two PARTITION OF parts DEFAULT`,
		`CREATE TABLE two (id int NOT NULL); ALTER TABLE two REPLICA IDENTITY NOTHING;
			ALTER TABLE parts ATTACH PARTITION two DEFAULT`,
		"RESET ROLE; SET session_replication_role = replica;" + dropKey,
		"RESET ROLE;" + dropKey + "ALTER PUBLICATION dbz_publication ADD TABLE ONLY items",
	}
	if h.source.latest.ServerVersion >= 18_00_00 {
		migrations = append(migrations, full+"VIRTUAL")
	}
	h.close()
	for _, migration := range migrations {
		t.Log(migration)
		h.sql("BEGIN;" + migration +
			`; DELETE FROM items; DELETE FROM parts; DELETE FROM t; DELETE FROM "a'b"; ROLLBACK`)
	}
	h.sql("DROP INDEX CONCURRENTLY i")
	h.sql("DELETE FROM t")
}

func TestGuardCausesASnapshotOnlyIfChangesMayBeMissing(t *testing.T) {
	h := started(t, threeItems+createParts)
	h.sql(dropKey + addKey + `DELETE FROM items WHERE id = 3;
		CREATE TABLE two PARTITION OF parts DEFAULT; ALTER TABLE two REPLICA IDENTITY NOTHING`)
	h.sql("DELETE FROM parts; DROP TABLE two")
	h.open()
	h.expectQuiet("items d {id:3}", "one d {id:1}")
	for _, transactions := range [][]string{
		{dropKey + "DELETE FROM items WHERE id = 2;" + addKey}, {dropKey, addKey},
	} {
		h.close()
		h.log.Reset()
		for _, sql := range transactions {
			h.sql(sql)
		}
		h.sql("INSERT INTO items VALUES (4); DELETE FROM items WHERE id = 4")
		h.open()
		h.expect("items c {id:4,v:null}", "items d {id:4}", threeReads[0])
		h.contains(h.faults(), mayHaveDeletedRows)
	}
}

func TestGuardNeverFailsAMigration(t *testing.T) {
	h := started(t, createItems+createParts+"CREATE PUBLICATION other FOR TABLE items")
	concurrent := h.session()
	suite.NoError(h, concurrent.Exec(h.ctx, "BEGIN;"+dropKey).Close())
	h.sql("ALTER TABLE one REPLICA IDENTITY NOTHING") // while the publication is locked
	suite.NoError(h, concurrent.Exec(h.ctx, "COMMIT").Close())
	h.equal(h.sql("SELECT pubname FROM pg_publication_tables WHERE tablename = 'items'"), "other")
	h.survey()
	h.sql("DELETE FROM one; DROP FUNCTION odradek_guard.repair;" + addKey)
	h.sql("DROP SCHEMA odradek_guard CASCADE")
	h.open("publication.guard=false")
	h.equal(h.sql("SELECT count(*) FROM pg_event_trigger"), "0")
}

func TestRowFilterSurvivesANewKey(t *testing.T) {
	h := started(t, createItems)
	if h.source.latest.ServerVersion < 15_00_00 {
		t.Skip("row filters need PostgreSQL 15")
	}
	h.sql("ALTER PUBLICATION dbz_publication SET TABLE items WHERE (id > 2);" + dropKey)
	h.survey()
	h.sql(addKey)
	h.equal(h.sql("SELECT rowfilter FROM pg_publication_tables"), "(id > 2)")
}

func TestGuardUsesOnlyItsOwnObjects(t *testing.T) {
	const published = "SELECT count(*) FROM pg_publication_rel"
	h := started(t, createItems+"CREATE SCHEMA odradek_guard; CREATE ROLE @_app")
	h.contains(h.log, "exists without an enabled event trigger")
	h.sql("DROP SCHEMA odradek_guard")
	h.open()
	h.sql("CREATE FUNCTION odradek_guard.repair(oid, oid) RETURNS int RETURN 0")
	h.equal(h.sql(dropKey+published), "0")
	h.equal(h.sql("ALTER SCHEMA odradek_guard OWNER TO @_app;"+addKey+published), "0")
}

func TestGuardSurvivesADump(t *testing.T) {
	h := started(t, createItems)
	h.close()
	dump, err := h.server.Tool("pg_dump", "--format=custom", h.server.URL(h.name)).Output()
	suite.NoError(h, err)
	restore := h.server.Tool("pg_restore", "--clean", "--if-exists", "--dbname", h.server.URL(h.name))
	restore.Stdin = bytes.NewReader(dump)
	output, err := restore.CombinedOutput()
	h.equal(string(output), "")
	suite.NoError(h, err)
	h.equal(h.sql("SELECT count(*) FROM pg_publication_rel"), "1")
	h.sql(dropKey + "DELETE FROM items")
}

func TestGuardPublishesANewTableBeforeItsFirstRow(t *testing.T) {
	h := started(t, createItems, `table.include.list=public\.(items|T\d)`)
	for i, definition := range []string{
		"(id int PRIMARY KEY)",
		"(id int); ALTER TABLE # ADD PRIMARY KEY (id)",
		"(id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE t3 PARTITION OF # DEFAULT",
	} {
		h.close()
		h.sql(strings.ReplaceAll("CREATE TABLE # "+definition+
			"; INSERT INTO # VALUES (1), (2); DELETE FROM # WHERE id = 1", "#", fmt.Sprint("t", i)))
		h.open()
		name := []string{"t0", "t1", "t3"}[i]
		h.expectQuiet(name+" c {id:1}", name+" c {id:2}", name+" d {id:1}")
	}
	h.sql("CREATE TABLE t4 (id int PRIMARY KEY); INSERT INTO t4 VALUES (1); DROP TABLE t4")
	h.expectNext("t4 c {id:1}")
	h.sql("CREATE TABLE t5 (id int); DELETE FROM t5; CREATE TABLE other (id int PRIMARY KEY)")
	h.dropSlot()
	h.sql("CREATE TABLE t6 (id int PRIMARY KEY)")
	h.equal(h.sql("SELECT count(*) FROM pg_publication_rel"), "4")
}

func TestGuardOfTheReleasedVersionIsCompleted(t *testing.T) {
	h := started(t, createItems)
	h.sql(`SET LOCAL search_path = odradek_guard;
		DROP FUNCTION around_ddl, publish_new, written, words, withdraw, reinstate CASCADE`)
	h.open()
	h.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1); DELETE FROM t")
	h.expectQuiet("t c {id:1}", "t d {id:1}")
}

func TestRoleWithoutTheGuard(t *testing.T) {
	h := newHarness(t, `CREATE ROLE @ LOGIN REPLICATION PASSWORD 'secret';
		ALTER DATABASE @ OWNER TO @; SET ROLE @;`+createItems)
	h.open("database.user="+h.name, "database.password=secret")
	h.expect()
	h.contains(h.log, `level=WARN msg="the guard is not installed`)
	h.source.task.IsOutbox = func(string) bool { return true }
	h.sql(`CREATE TABLE idle (id int PRIMARY KEY); CREATE TABLE outbox (id int PRIMARY KEY);
		INSERT INTO outbox VALUES (1); DELETE FROM outbox`)
	h.survey()
	h.expect()
	h.contains(h.log, `msg="data was lost" part="table public.outbox"`)
	h.equal(strings.Count(h.log.String(), "data was lost"), 1)

	h.log.Reset()
	h.open("replica.identity.autoset.values=.*:FULL") // the warning's remedy
	h.expectQuiet()
	h.close()
	h.sql(dropKey + "INSERT INTO items VALUES (1); UPDATE items SET v = 'a'")
	h.open()
	h.expect("items c {id:1,v:null}", "items u {id:1,v:a}")
}

func TestMigrationMayPublishItsOwnTable(t *testing.T) {
	const add = "ALTER PUBLICATION dbz_publication ADD TABLE "
	h := started(t, createItems+"CREATE SCHEMA s")
	for i, migration := range []string{
		add + "#",
		`DO $$ BEGIN EXECUTE '` + add + `' || (SELECT max(oid)::regclass FROM pg_class
			WHERE relkind = 'r'); END $$`,
		"ALTER TABLE # DROP CONSTRAINT #_pkey; ALTER TABLE # ADD PRIMARY KEY (id);" + add + "#",
		"CREATE TABLE s.# (id int PRIMARY KEY);" + add + "s.#", // another table with the name
	} {
		for _, surveyed := range []bool{false, true} {
			name := fmt.Sprint("t", i, "_", surveyed)
			h.sql("CREATE TABLE " + name + " (id int PRIMARY KEY)")
			if surveyed {
				h.survey()
			}
			h.sql(strings.ReplaceAll(migration+"; INSERT INTO # VALUES (1); DELETE FROM #", "#", name))
			h.survey()
			h.expectQuiet(name+" c {id:1}", name+" d {id:1}")
		}
	}
	h.sql(`CREATE TABLE "A b" (id int PRIMARY KEY); ALTER TABLE "A b" SET UNLOGGED`)
}

func TestGuardPublishesNoTemporaryCopyOfHiddenData(t *testing.T) {
	const fill = "CREATE TABLE s.copy (LIKE s.users INCLUDING ALL); INSERT INTO s.copy TABLE s.users;"
	for _, setting := range []string{"table.exclude.list=s.users", maskCard} {
		h := started(t, createUsers+createItems, setting)
		h.sql(fill + "DROP TABLE s.copy")
		h.sql(fill + "DROP TABLE s.users; ALTER TABLE s.copy RENAME TO users")
		h.drainHidden()
	}
	h := started(t, createUsers, maskCard, `table.include.list=s\..*,public\.outbox`)
	h.sql(fill + `DROP TABLE s.copy; CREATE TABLE outbox (id int PRIMARY KEY);
		INSERT INTO outbox VALUES (1); DELETE FROM outbox`)
	h.expect("outbox c {id:1}", "outbox d {id:1}")
}

func TestTableThatItsMigrationPublishesIsNotLate(t *testing.T) {
	h := started(t, createItems+"CREATE PUBLICATION dbz_publication FOR TABLE items")
	h.sql("CREATE TABLE t (id int PRIMARY KEY); ALTER PUBLICATION dbz_publication ADD TABLE t")
	h.sql("INSERT INTO t VALUES (1); DELETE FROM t")
	h.expect("t c {id:1}", "t d {id:1}")
	h.equal(strings.Contains(h.log.String(), "before it was published"), false)
}
