package source

import (
	"testing"

	"odradek/connect"
	"odradek/dev/testkit/suite"
)

func TestOddIdentifiers(t *testing.T) {
	const table = `"It's.a"."x"";--é\"`
	h := newHarness(t, `CREATE SCHEMA "It's.a"; CREATE TABLE `+table+
		` ("select" int PRIMARY KEY, "A b'$1" int); INSERT INTO `+table+` VALUES (1, 2);
		CREATE TABLE "a b" (id int PRIMARY KEY); CREATE TABLE a_b (id int PRIMARY KEY)`)
	h.open(`publication.name=P', "q\`, "slot.name=1"+h.name)
	h.contains(h.faults(), "would share topic")
	h.open("schema.exclude.list=public")
	h.sql("INSERT INTO " + table + " VALUES (3, 4)")
	h.expect("db.It_s.a.x__--__ r {select:1,A b'$1:2}", "db.It_s.a.x__--__ c {select:3,A b'$1:4}")
}

func TestKeysAreEqualInSnapshotAndStream(t *testing.T) {
	h := newHarness(t, `
		CREATE TABLE covering (a int, b int, c int, PRIMARY KEY (b, a) INCLUDE (c));
		CREATE TABLE custom (a int PRIMARY KEY, b int, c int);
		CREATE TABLE hidden (a int PRIMARY KEY, b int, c int GENERATED ALWAYS AS (b) STORED);
		CREATE TABLE indexed (a int PRIMARY KEY, b int NOT NULL UNIQUE);
		ALTER TABLE indexed REPLICA IDENTITY USING INDEX indexed_b_key;
		INSERT INTO covering VALUES (1, 2, 3); INSERT INTO custom VALUES (1, 2, 3);
		INSERT INTO hidden VALUES (1, 2); INSERT INTO indexed VALUES (1, 2)`,
		"message.key.columns=public.custom:c,b", "column.include.list=.*[bc]")
	h.open()
	for h.faults() == "" {
		h.poll()
	}
	h.contains(h.faults(), `ALTER TABLE "public"."custom" REPLICA IDENTITY FULL`)
	h.sql("ALTER TABLE custom REPLICA IDENTITY FULL")
	h.open("tombstones.on.delete=false")
	var read, deleted []string
	converter := h.jsonConverter("true")
	encodedKey := func(r connect.Record) string {
		key, err := converter.Append([]byte{}, r.Key)
		suite.NoError(h, err)
		return string(key)
	}
	var rows []string
	h.drain(func(r connect.Record) {
		read, rows = append(read, encodedKey(r)), append(rows, h.text(r.Key)+" "+h.summary(r))
	})
	h.equal(rows, []string{"{b:2,a:1} covering r {b:2,c:3}", "{c:3,b:2} custom r {b:2,c:3}",
		"{a:1} hidden r {b:2}", "{b:2} indexed r {b:2}"})
	h.sql("DELETE FROM covering; DELETE FROM custom; DELETE FROM hidden; DELETE FROM indexed")
	h.drain(func(r connect.Record) { deleted = append(deleted, encodedKey(r)) })
	h.equal(deleted, read)
}

func TestGeneratedKeyIsPublishedOrRejected(t *testing.T) {
	h := newHarness(t, "CREATE TABLE t (a int, id int GENERATED ALWAYS AS (a) STORED PRIMARY KEY)")
	if h.open(); h.source.latest.ServerVersion < 18_00_00 {
		h.contains(h.faults(), "a key column of public.t is generated")
		return
	}
	h.sql("INSERT INTO t VALUES (1); DELETE FROM t")
	h.expect("t c {a:1,id:1}", "t d {id:1}", "t tombstone {id:1}")
}

func TestRenamedColumnOfACustomKeyStopsTheTable(t *testing.T) {
	h := started(t, threeItems+"ALTER TABLE items REPLICA IDENTITY FULL",
		"message.key.columns=public.items:id,v")
	h.sql("ALTER TABLE items RENAME v TO w; DELETE FROM items WHERE id = 1")
	h.expect()
	h.contains(h.faults(), "v matches no column of public.items")
	h.open("message.key.columns=public.items:id,v|w")
	h.expect("items d {id:1,w:a}")
}

func TestPartitionThatNoSurveySawIsALoss(t *testing.T) {
	h := started(t, createParts, "table.include.list=public.parts")
	h.sql("CREATE TABLE two PARTITION OF parts DEFAULT; INSERT INTO two VALUES (2); DROP TABLE two")
	h.expect()
	h.contains(h.log, `msg="data was lost" part="table public.two"`)
}
