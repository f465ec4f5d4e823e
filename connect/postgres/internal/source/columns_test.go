package source

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/internal/exact"
	"odradek/dev/testkit/suite"
)

// expectNotes checks the operation and the notes of all remaining records.
func (h *harness) expectNotes(want ...string) {
	h.Helper()
	var got []string
	h.drain(func(r connect.Record) {
		notes, err := exact.Read(r.Headers)
		suite.NoError(h, err)
		summary := fmt.Sprint(get(r.Value, "op").Data)
		for _, n := range notes {
			root := r.Value
			if n.Path[0] == exact.Key {
				root = r.Key
			}
			found, _ := notes.Find(get(root, n.Path[1:]...), n.Path...)
			summary += " " + strings.Join(n.Path, ".") + "=" + found.Text
		}
		got = append(got, summary)
	})
	h.equal(got, want)
}

func TestNotesHaveWhatTheFormatLoses(t *testing.T) {
	h := newHarness(t, `CREATE TABLE t (k varbit PRIMARY KEY, i interval, hidden interval, f float8[]);
		INSERT INTO t SELECT '01', '1 month', '1 day', array_agg(random()) FROM generate_series(1, 999)`)
	h.open("column.exclude.list=public.t.hidden")
	h.expectNotes("r value.after.k=01 key.k=01 value.after.i=P1M")
	h.contains(h.log, "different rows can get the same record key")
	h.sql(`UPDATE t SET k = '001', i = '1 hour'; INSERT INTO t VALUES ('1')`)
	h.expectNotes("d __debezium.newkey.k=001 value.before.k=01 key.k=01",
		"<nil> __debezium.newkey.k=001 key.k=01",
		"c value.after.k=001 key.k=001 value.after.f= __debezium.oldkey.k=01", "c")
}

func TestSchemaHasInitialValuesAndDebeziumsDefaults(t *testing.T) {
	h := newHarness(t, `CREATE TABLE t (n serial, at date NOT NULL DEFAULT now());
		INSERT INTO t VALUES (1);
		ALTER TABLE t ADD id int PRIMARY KEY DEFAULT 1, ADD a text[] DEFAULT '{"a b",c}',
			ADD m money DEFAULT 1000, ADD secret text NOT NULL DEFAULT 'x';
		ALTER TABLE t ALTER id SET DEFAULT 2`)
	h.open("column.mask.with.1.chars=.*secret")
	var got []string
	h.drain(func(r connect.Record) {
		for _, f := range slices.Concat(r.Key.Schema.Fields, get(r.Value, "after").Schema.Fields) {
			got = append(got,
				fmt.Sprint(f.Name, "|", f.Schema.Default, "|", f.Schema.Parameter(exact.Initial)))
		}
	})
	h.equal(got, []string{"id|2|", "n|0|", "at|0|", "id|2|1", `a|<nil>|{"a b",c}`,
		"m|<nil>|1000.00", "secret|<nil>|*"})
}

func TestMasksKeepPlaceholders(t *testing.T) {
	h := newHarness(t, `CREATE TABLE t (id int PRIMARY KEY, a text, b text);
		ALTER TABLE t ALTER a SET STORAGE EXTERNAL, ALTER b SET STORAGE EXTERNAL;
		INSERT INTO t VALUES (1, repeat('😀', 999), repeat('x', 3000))`)
	h.open("column.truncate.to.3.chars=public.t.[ab]", "column.mask.with.1.chars=public.t.b",
		"column.truncate.to.10.chars=.*", "unavailable.value.placeholder=unchanged")
	h.expect(`t r {id:1,a:\uD83D\uDE00,b:*}`)
	h.sql("UPDATE t SET id = 1")
	h.expect("t u {id:1,a:unchanged,b:unchanged}")
}

func TestColumnsAreNeitherOmittedNorLeftUnmaskedSilently(t *testing.T) {
	h := newHarness(t,
		"CREATE TABLE t (id int PRIMARY KEY, b box, pin int); INSERT INTO t VALUES (1)")
	h.open()
	h.expect("t r {id:1,b:null,pin:null}")
	h.open("column.mask.with.4.chars=public.t.pin")
	h.sql("UPDATE t SET pin = 1234")
	h.expect()
	h.contains(h.faults(), "column.exclude.list")
	h.open("column.exclude.list=public.t.pin")
	h.expect("t u {id:1,b:null}")
}

func TestUnknownTypesAreTextAndReachExistingRows(t *testing.T) {
	h := started(t, threeItems+`CREATE TYPE pair AS (a int, b int); CREATE DOMAIN couple AS pair;
		CREATE TABLE t (id int PRIMARY KEY, c couple NOT NULL, l pg_lsn[]);
		INSERT INTO t VALUES (1, '(1,2)', '{1/A}')`, "include.unknown.datatypes=false")
	delete(h.settings, "include.unknown.datatypes") // the stored state is like that of release 0.6
	h.open()
	h.expectQuiet("t r {id:1,c:(1,2),l:{1/A}}")
	h.open()
	h.sql("UPDATE t SET l = NULL")
	var optional []bool
	h.drain(func(r connect.Record) {
		optional = append(optional, get(r.Value, "after", "c").Schema.Optional)
	})
	h.equal(optional, []bool{true}) // or a registry would reject the new schema
}

func TestColumnWithADefaultIsAnnouncedByOneRow(t *testing.T) {
	h := started(t, threeItems+createParts, "publish.via.partition.root=true")
	h.sql("ALTER TABLE items ADD n int DEFAULT 5; ALTER TABLE parts ADD n int DEFAULT 6")
	h.survey()
	h.expectQuiet("items r {id:1,v:a,n:5}", "parts r {id:1,n:6}")
	h.sql("ALTER TABLE items ADD m int")
	h.open()
	h.expectQuiet()
}
