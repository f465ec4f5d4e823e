package sink

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"odradek/dev/testkit/suite"
)

func on(table string, m message) message {
	m.topic = table
	return m
}

func (r *runningSink) settle() {
	r.Helper()
	for range 3 {
		suite.NoError(r, r.checkpoint())
	}
	r.expect("SELECT target, change, cause FROM "+waitingTable, "")
}

// randomHistory runs valid changes on p and c, and returns their events in four partitions.
func randomHistory(d database, seed int) [][]message {
	d.rows(fmt.Sprintf(`CREATE TABLE log (n serial, name text, op text, id int, after json);
		CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			INSERT INTO log VALUES (DEFAULT, TG_TABLE_NAME, translate(left(TG_OP, 1), 'IUD', 'cud'),
				coalesce(NEW.id, OLD.id), coalesce(to_json(NEW), 'null'));
			RETURN coalesce(NEW, OLD); END $$;
		CREATE TRIGGER log BEFORE INSERT OR UPDATE OR DELETE ON p FOR EACH ROW EXECUTE FUNCTION log();
		CREATE TRIGGER log BEFORE INSERT OR UPDATE OR DELETE ON c FOR EACH ROW EXECUTE FUNCTION log();
		CREATE FUNCTION pick(n int) RETURNS int LANGUAGE sql AS 'SELECT floor(random() * n)';
		SELECT setseed(%d / 1000.0); SET CONSTRAINTS ALL IMMEDIATE;
		DO $$ BEGIN FOR i IN 1..300 LOOP BEGIN
			EXECUTE format((ARRAY['INSERT INTO %%s VALUES (%%s, %%s, %%L)', 'DELETE FROM %%s WHERE id = %%s',
				'UPDATE %%s SET u = %%3$s, r = %%L WHERE id = %%2$s'])[1 + pick(5) * 2 %% 3],
				(ARRAY['p', 'c'])[1 + pick(2)], pick(4), pick(6), nullif(pick(5), 4));
		EXCEPTION WHEN integrity_constraint_violation THEN END; END LOOP; END $$`, seed))
	partitions := make([][]message, 4)
	for _, r := range d.rows("SELECT name, op, id, after FROM log ORDER BY n") {
		id, _ := strconv.Atoi(r[2])
		i := id%2 + 2*slices.Index([]string{"p", "c"}, r[0])
		partitions[i] = append(partitions[i], on(r[0], event(r[1], id, r[3])))
	}
	return partitions
}

func TestConstraintsConvergeInAnyOrder(t *testing.T) {
	variants := [][]any{
		{"UNIQUE", "", "c"}, {"UNIQUE INITIALLY DEFERRED", "INITIALLY DEFERRED", "p"},
		{"UNIQUE DEFERRABLE", "ON DELETE CASCADE", "c"}, {"", "ON DELETE SET NULL", "p"},
		{"UNIQUE DEFERRABLE", "ON DELETE RESTRICT", "p"},
		{"UNIQUE", "(u) ON UPDATE CASCADE", "c"}, {"UNIQUE", "(u) ON UPDATE SET NULL", "p"},
	}
	for seed := range suite.Size(1, 2) * len(variants) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			tables := fmt.Sprintf(`CREATE TABLE p (id int PRIMARY KEY, u int %s, r int);
				CREATE TABLE c (id int PRIMARY KEY, u int %[1]s, r int REFERENCES p %s);
				ALTER TABLE p ADD FOREIGN KEY (r) REFERENCES %s %[2]s`, variants[seed%len(variants)]...)
			source, s := newDatabase(t, tables), newDatabase(t, tables).open(replicate)
			partitions, random := randomHistory(source, seed), rand.New(rand.NewPCG(uint64(seed), 0))
			for slices.Concat(partitions...) != nil {
				p := &partitions[random.IntN(len(partitions))]
				n := min(len(*p), random.IntN(15))
				s.write((*p)[:n]...)
				if *p = (*p)[n:]; random.IntN(6) == 0 {
					s = s.expectRestartAt(s.next)
				}
			}
			s.settle()
			const all = "SELECT ARRAY(SELECT p FROM p ORDER BY id), ARRAY(SELECT c FROM c ORDER BY id)"
			s.expect(all, fmt.Sprint(source.rows(all)[0]))
		})
	}
}

func TestSwappedUniqueValues(t *testing.T) {
	d := newDatabase(t, `CREATE TABLE t (id int PRIMARY KEY, v text UNIQUE, own text);
		INSERT INTO t VALUES (1, 'a', 'x'), (2, 'b', 'y')`)
	s := d.open(replicate)
	s.write(event("u", 1, `{"v":"b"}`), event("u", 2, `{"v":"a"}`))
	s.settle()
	d.expect("TABLE t ORDER BY id", "[1 b x] [2 a y]")
	if err := s.try(flat(3, `{"v":"a"}`)); len(s.rejected) != 1 {
		t.Errorf("a duplicate that no order explains: %v", err)
	}
}

const family = `CREATE TABLE p (id int PRIMARY KEY);
	CREATE TABLE t (id int PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE, v text);`

func TestOrphansWaitAndAreReported(t *testing.T) {
	d := newDatabase(t, family)
	s := d.open(replicate + "errors.tolerance=all")
	var failure error
	s.sink.task.OnPart = func(_ string, cause error) { failure = cause }
	deletion, creation := event("d", 1, "null"), event("c", 2, `{"p":1}`)
	deletion.header, deletion.headerValue = newKeyHeader, creation.key
	creation.header, creation.headerValue = oldKeyHeader, deletion.key
	s.write(event("c", 1, `{"p":1,"v":"big"}`), event("u", 1, `{"p":1}`), deletion, creation)
	d.rows("UPDATE " + waitingTable + " SET since = since - interval '1 hour'")
	suite.NoError(d, s.checkpoint())
	expectError(t, failure, "t-0 offset 3 is waiting")
	s.write(on("p", flat(1, "{}")))
	s.settle()
	suite.NoError(d, failure)
	d.expect("TABLE t", "[2 1 big]")

	d.rows(fmt.Sprintf(`INSERT INTO %s SELECT 'test', '"public"."t"', generate_series(1, %d)`,
		waitingTable, waitingRowsMax))
	s.expectStop(s.try(event("c", 3, `{"p":9}`)), false, "no more rows can wait")
	strict := d.open(replicate + "name=strict constraint.waiting.enabled=false errors.tolerance=all")
	if strict.write(event("c", 3, `{"p":9}`)); len(strict.rejected) != 1 || s.rejected != nil {
		t.Error(strict.rejected, s.rejected)
	}
	d.open(replicate + "name=unchecked connection.url=" + server.URL(d.name) +
		"&options=-c%20session_replication_role=replica").write(flat(3, `{"p":9}`))
	d.expect("SELECT p FROM t WHERE id = 3", "[9]")
}

func TestToleratedOrphansAreBadRecords(t *testing.T) {
	d := newDatabase(t, family+"INSERT INTO p VALUES (1)")
	s := d.open(replicate + "errors.tolerance=all")
	s.write(flat(1, `{"p":1}`), flat(2, `{"p":9}`),
		on("p", event("d", 1, "null")), on("p", flat(1, "")))
	if len(s.rejected) != 1 {
		t.Error(s.rejected)
	}
	s.write(flat(1, ""))
	s.settle()
	d.expect("TABLE p", "")
}

func TestInsertsWithOneKeyWaitSeparately(t *testing.T) {
	d := newDatabase(t, family+"ALTER TABLE t DROP CONSTRAINT t_pkey")
	s := d.open("pk.mode=record_key errors.tolerance=all constraint.waiting.enabled=true")
	s.write(flat(1, `{"p":1,"v":"a"}`), flat(1, `{"p":1,"v":"b"}`), on("p", flat(1, "{}")))
	s.settle()
	d.expect("SELECT v FROM t ORDER BY v", "[a] [b]")
}

func TestOneRetryResolvesAChainOfTables(t *testing.T) {
	d := newDatabase(t, family+`CREATE TABLE b (id int PRIMARY KEY REFERENCES t);
		CREATE TABLE a (id int PRIMARY KEY REFERENCES b)`)
	s := d.open(replicate)
	orphan := on("a", flat(9, "{}")) // which keeps the rows from being applied in one statement
	s.write(orphan, on("a", flat(1, "{}")), on("b", flat(1, "{}")), flat(1, `{"p":1}`),
		on("p", flat(1, "{}")))
	suite.NoError(d, s.checkpoint())
	d.expect("TABLE a", "[1]")
}

func TestCascadesAndTruncates(t *testing.T) {
	d := newDatabase(t, family+"INSERT INTO p VALUES (1), (2); INSERT INTO t VALUES (1, 1)")
	s := d.open(replicate + "truncate.enabled=true")
	s.write(on("p", event("d", 1, "null")))
	d.expect("TABLE t", "") // no sink writes t yet, so the cascade is the target's own rule
	s.write(event("c", 2, `{"p":2}`),
		on("p", event("d", 2, "null")), on("p", flat(2, "")), on("p", event("c", 2, "{}")))
	d.expect("TABLE t", "[2 2 NULL]")
	truncate := event("t", 0, "null")
	s.expectStop(s.try(on("p", truncate)), false, "until the referring rows are gone")
	s.write(event("c", 3, `{"p":9}`), truncate, on("p", truncate))
	s.settle()
	d.expect("TABLE p", "")
}

func TestUpdateDoesNotCascadeToAChildThatIsAhead(t *testing.T) {
	d := newDatabase(t, `CREATE TABLE p (id int PRIMARY KEY, code text UNIQUE);
		CREATE TABLE t (id int PRIMARY KEY, code text REFERENCES p (code) ON UPDATE CASCADE);
		INSERT INTO p VALUES (1, 'a'); INSERT INTO t VALUES (1, 'a')`)
	s := d.open(replicate)
	renamed, reused := event("u", 1, `{"code":"b"}`), event("c", 2, `{"code":"a"}`)
	s.write(renamed, reused)
	s.write(on("p", renamed), on("p", reused))
	s.settle()
	d.expect("TABLE t ORDER BY id", "[1 b] [2 a]")
}
