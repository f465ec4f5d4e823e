package source

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"odradek/connect"
	"odradek/dev/testkit/suite"
)

const threeItems = createItems + "INSERT INTO items VALUES (1, 'a'), (2, 'b'), (3, 'c');"

var threeReads = []string{"items r {id:1,v:a}", "items r {id:2,v:b}", "items r {id:3,v:c}"}

func TestSnapshotExcludesExactlyWhatIsStreamed(t *testing.T) {
	h := newHarness(t, threeItems+"CREATE TABLE later (id int PRIMARY KEY);"+
		"INSERT INTO later VALUES (1)", "max.batch.size=2")
	h.open()
	h.expectNext(threeReads[:2]...)
	h.sql("UPDATE items SET v = 'new' WHERE id = 3; INSERT INTO later VALUES (2)")
	h.expect(threeReads[2], "later r {id:1}", "items u {id:3,v:new}", "later c {id:2}")
	h.open()
	h.expect()
}

func TestInterruptedSnapshotRemovesRowsOfTheFirstAttempt(t *testing.T) {
	h := newHarness(t, threeItems, "max.batch.size=2")
	h.open()
	h.expectNext(threeReads[:2]...)
	h.close()
	h.sql(`DELETE FROM items WHERE id = 1; UPDATE items SET id = 4 WHERE id = 2;
		UPDATE items SET v = 'new' WHERE id = 3; INSERT INTO items VALUES (5, 'e')`)
	h.open()
	h.expectNext("items d {id:1}", "items tombstone {id:1}")
	h.open() // interrupted again, among the deletes
	h.sql("INSERT INTO items VALUES (6, 'f')")
	h.expect("items d {id:2}", "items tombstone {id:2}",
		"items r {id:4,v:b}", "items r {id:3,v:new}", "items r {id:5,v:e}", "items c {id:6,v:f}")
	h.equal(h.sql("SELECT count(*) FROM pg_replication_slots WHERE database = '@'"), "1")
}

func TestSnapshotModes(t *testing.T) {
	h := newHarness(t, threeItems)
	h.open("snapshot.mode=no_data")
	h.expect()
	h.open("snapshot.mode=initial")
	h.expect()
	h.close()
	h.sql("UPDATE items SET v = v WHERE id = 3")
	h.open("snapshot.mode=always")
	h.expect(append([]string{"items u {id:3,v:c}"}, threeReads...)...)
	h.open("snapshot.mode=when_needed")
	h.expect()
	h.dropSlot()
	h.open()
	h.expect(threeReads...)
}

func TestInitialOnlyLeavesNoSlot(t *testing.T) {
	h := newHarness(t, threeItems, "snapshot.mode=initial_only")
	h.open()
	h.expectNext(threeReads...)
	h.equal(h.sql("SELECT count(*) FROM pg_replication_slots WHERE database = '@'"), "0")
	h.sql("DELETE FROM items")
	h.open()
	h.equal(len(h.next()), 0)
}

// TestReplicaConverges restarts the source at random while another session writes. Each update
// increments n, so a lost, repeated or reordered change is visible at once.
func TestReplicaConverges(t *testing.T) {
	h := newHarness(t, `CREATE TABLE t (id int PRIMARY KEY, n int);
		INSERT INTO t SELECT generate_series(1, 30), 0`, "max.batch.size=8")
	replica := map[int32]int32{}
	apply := func(r connect.Record) {
		id := get(r.Key, "id").Data.(int32)
		n, present := get(r.Value, "after", "n").Data.(int32)
		old, existed := replica[id]
		if op := get(r.Value, "op").Data; op == "c" && existed || op == "u" && (!existed || n != old+1) {
			t.Fatalf("%s follows n=%d (existed: %t)", h.summary(r), old, existed)
		}
		if replica[id] = n; !present {
			delete(replica, id)
		}
	}
	random, writer := rand.New(rand.NewPCG(1, 2)), h.session()
	for round := range 14 {
		var script string
		for range 10 {
			script += fmt.Sprintf(`BEGIN; DELETE FROM t WHERE id = %d; UPDATE t SET n = n + 1
				WHERE id %% 7 = %d; INSERT INTO t VALUES (%d, 0) ON CONFLICT DO NOTHING; COMMIT;
				SELECT pg_sleep(0.004);`, random.IntN(40), random.IntN(7), random.IntN(40))
		}
		writes := writer.Exec(h.ctx, script)
		h.open()
		for range 1 + round/2 + random.IntN(4) {
			for _, r := range h.next() {
				apply(r)
			}
		}
		suite.NoError(h, writes.Close())
	}
	h.drain(apply)
	h.equal(fmt.Sprint(replica),
		h.sql("SELECT 'map[' || string_agg(id || ':' || n, ' ' ORDER BY id) || ']' FROM t"))
}

func TestSnapshotYieldsToAMigration(t *testing.T) {
	h := newHarness(t, threeItems+createParts, "max.batch.size=2")
	h.open()
	h.expectNext(threeReads[:2]...)
	h.sql("ALTER TABLE items ADD n int") // while the source is not being polled
	h.expect(threeReads[2], "one r {id:1}")
}

func TestSnapshotLocksOneTableAndFollowsMigrationsOfTheOthers(t *testing.T) {
	for migration, want := range map[string]string{
		"ALTER TABLE t ADD n serial":  "t r {id:1,v:a,n:1}",
		"VACUUM FULL t":               "t r {id:1,v:a}",
		"ALTER TABLE t DROP v":        "t r {id:1}",
		"ALTER TABLE t RENAME v TO w": "t r {id:1,w:a}",
		"ALTER TABLE t RENAME TO u":   "u r {id:1,v:a}",
	} {
		h := newHarness(t, threeItems+`CREATE TABLE a (id int PRIMARY KEY);
			CREATE TABLE t (LIKE items INCLUDING ALL); INSERT INTO t VALUES (1, 'a')`)
		h.open("max.batch.size=2")
		h.expectNext(threeReads[:2]...)
		h.sql("BEGIN; LOCK a, t NOWAIT; COMMIT")
		h.sql(migration)
		h.expectNext(threeReads[2])
		h.survey()
		h.expectQuiet(want)
	}
}

func TestSnapshotContinuesPastABadTableAndKeepsFinishedOnes(t *testing.T) {
	h := newHarness(t, threeItems+`CREATE TABLE a (id int PRIMARY KEY); INSERT INTO a VALUES (1);
		CREATE TABLE bad (id int PRIMARY KEY, a json[]); INSERT INTO bad VALUES (1, '{{1}}'), (2, NULL)`)
	h.open("max.batch.size=1")
	h.expectNext("a r {id:1}")
	h.open()
	h.expect(threeReads...)
	h.contains(h.faults(), "decode column public.bad.a")
	h.open("column.exclude.list=public.bad.a")
	h.expect("bad r {id:1}", "bad r {id:2}")
}

func TestSnapshotQueryAndList(t *testing.T) {
	h := newHarness(t, threeItems+createParts, "snapshot.include.collection.list=public.items",
		"snapshot.select.statement.overrides=public.items", "max.batch.size=1",
		"snapshot.select.statement.overrides.public.items=SELECT id FROM items WHERE id > 1;")
	h.open()
	h.expectNext("items r {id:2}")
	h.sql("INSERT INTO items VALUES (0); UPDATE parts SET id = id") // which no snapshot will send
	h.open()
	h.expectQuiet("items c {id:0,v:null}", "one u {id:1}", "items r {id:2}", "items r {id:3}")
}
