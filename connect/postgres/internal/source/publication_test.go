package source

import "testing"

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
		for _, mode := range []string{"all_tables", "filtered"} {
			h.contains(h.tryOpen("publication.autocreate.mode="+mode), "no replica identity in public.t")
		}
		h.sql("INSERT INTO t VALUES (1); DELETE FROM t; DROP TABLE t")
	}
	h.equal(h.slotHas("true"), false)
}

func TestNewTablesArePublishedAtRestartIfSafe(t *testing.T) {
	h := newHarness(t, createItems)
	h.open()
	h.expect()
	h.sql("CREATE TABLE keyless (id int); CREATE TABLE keyed (id int PRIMARY KEY)")
	h.open()
	h.sql("INSERT INTO keyless VALUES (1); DELETE FROM keyless; INSERT INTO keyed VALUES (1)")
	h.expect("keyed c {id:1}")
	h.contains(&h.log, "no replica identity in public.keyless")
	h.contains(&h.log, "snapshot.mode=always")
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
	h.expect("later c {id:1}")
}

func TestSnapshotFollowsTheAdministratorsPublication(t *testing.T) {
	h := newHarness(t, threeItems+createParts+
		"CREATE PUBLICATION dbz_publication FOR TABLE items (id) WHERE (id > 2)")
	h.open()
	h.sql("INSERT INTO items VALUES (0, 'x'), (4, 'x'); DELETE FROM parts")
	h.expect("items r {id:3}", "items c {id:4}")
	h.contains(&h.log, "tables=public.parts")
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
		CREATE TABLE one PARTITION OF parts FOR VALUES IN (1); ALTER TABLE one REPLICA IDENTITY FULL`,
		"table.exclude.list=public.child")
	h.contains(h.tryOpen("publish.via.partition.root=true"), "no replica identity in public.parts")
	h.open("publish.via.partition.root=false")
	h.expect()
	h.sql(`CREATE TABLE two PARTITION OF parts FOR VALUES IN (2); INSERT INTO parts VALUES (1), (2);
		DELETE FROM two; DELETE FROM child`)
	h.expect("one c {id:1}")
}
