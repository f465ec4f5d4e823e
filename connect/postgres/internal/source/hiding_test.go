package source

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/internal/pipeline"
	"odradek/dev/testkit/suite"
)

const (
	createUsers = `CREATE SCHEMA s; CREATE TABLE s.users (id int PRIMARY KEY, note text, card text);
		ALTER TABLE s.users REPLICA IDENTITY FULL; INSERT INTO s.users VALUES (1, 'n', 'SECRET');`
	createCards = `CREATE TABLE cards (id int PRIMARY KEY, card text) PARTITION BY LIST (id);
		CREATE TABLE mid PARTITION OF cards FOR VALUES IN (1, 2) PARTITION BY LIST (id);
		CREATE TABLE leaf PARTITION OF mid FOR VALUES IN (1); INSERT INTO cards VALUES (1, 'SECRET');`
	touchUsers = "UPDATE s.users SET id = id;"
	maskCard   = "column.mask.with.1.chars=s.users.card"
)

// drainHidden returns the summaries of the remaining records, and checks that SECRET is nowhere.
func (h *harness) drainHidden() string {
	h.Helper()
	converter := h.jsonConverter("true")
	var summaries []string
	var output []byte
	h.drain(func(r connect.Record) {
		summaries = append(summaries, strings.TrimPrefix(h.summary(r), "db.s."))
		value, err := converter.Append([]byte{}, r.Value)
		suite.NoError(h, err)
		output = fmt.Appendf(output, "%s %s %s %v", h.text(r.Key), value, r.Headers, h.offsets)
	})
	if strings.Contains(string(output)+h.log.String()+h.faults(), "SECRET") {
		h.Fatalf("a hidden value was revealed: %v", summaries)
	}
	return strings.Join(summaries, ";")
}

func (h *harness) snapshotAll() {
	h.survey()
	for _, t := range h.source.sortedTables() {
		if t.current != nil {
			h.source.enqueue(t, snapshotJob{Requested: true})
		}
	}
}

func TestEntryThatHidesNothingHaltsTheTask(t *testing.T) {
	h := newHarness(t, createUsers+"CREATE VIEW v AS TABLE s.users; CREATE SCHEMA empty")
	for _, c := range [][3]string{
		{"column.exclude.list", "users.card", "users.card"},
		{"column.blacklist", "s.users.note,s.users.crad", "s.users.crad"},
		{"column.mask.with.1.chars", "s.users.(note|crad)", "s.users.(crad)"},
		{"column.mask.hash.MD5.with.salt.SECRET", "public.v.card", "public.v.card"},
		{"column.truncate.to.1.chars", "s.users.note|s.user.card", "s.user.card"},
		{"table.exclude.list", "users", "users"},
		{"schema.exclude.list", "z", "z"},
	} {
		err := h.tryOpen(c[0] + "=" + c[1])
		_, halted := errors.AsType[*connect.HaltError](err)
		h.equal(halted, true)
		h.contains(err, ": "+c[2]+" matches no schema")
		h.equal(strings.Contains(err.Error(), "SECRET"), false)
		delete(h.settings, c[0])
	}
	h.equal(h.slotHas("true"), false)
	h.equal(h.sql("SELECT count(*) FROM pg_publication"), "0")
	h.open("column.exclude.list=S.Users.CARD,s.users.pin", "hiding.optional.entries=s.users.pin",
		"table.exclude.list=public.v", "schema.exclude.list=empty,pg_catalog")
	h.equal(h.drainHidden(), "users r {id:1,note:n}")
	h.sql("ALTER TABLE s.users ADD pin text DEFAULT 'SECRET';" + touchUsers +
		"ALTER TABLE s.users RENAME pin TO code;" + touchUsers)
	h.equal(h.drainHidden(), "users u {id:1,note:n};users u {id:1,note:n};users r {id:1,note:n}")
}

func TestMaskFollowsItsColumn(t *testing.T) {
	const alter = "ALTER TABLE s.users "
	rename := func(from, to string) string { return alter + "RENAME " + from + " TO " + to + ";" }
	steps := [][2]string{
		{rename("card", "a") + touchUsers + rename("a", "b"), "users u {id:1,note:n,a:*}"},
		{rename("b", "x") + rename("note", "b") + rename("x", "note") + touchUsers,
			"users u {id:1,b:n,note:*}"},
		{touchUsers + alter + "DROP b, ALTER note SET DEFAULT 'SECRET', ALTER note SET NOT NULL;" +
			rename("note", "b") + touchUsers, "users u {id:1,b:n,note:*};users u {id:1,b:*}"},
		{alter + "ALTER b TYPE varchar(9), ADD card text;" + touchUsers, "users u {id:1,b:*,card:*}"},
		{alter + "RENAME TO people; UPDATE s.people SET id = 1", "people u {id:1,b:*,card:*}"},
		{"ALTER SCHEMA s RENAME TO z; UPDATE z.people SET id = 1", "z.people u {id:1,b:*,card:*}"},
		{"UPDATE z.people SET id = 1; ALTER TABLE z.people DROP card", "u {id:1,b:*,card:*}"},
		{`CREATE TABLE z.copy (LIKE z.people INCLUDING ALL); INSERT INTO z.copy VALUES (2, '');
			DROP TABLE z.people; ALTER TABLE z.copy RENAME TO people`, "people r {id:2,b:*}"},
		{"UPDATE z.people SET b = 'SECRET'; DROP TABLE z.people", "u {id:2,b:*}"},
	}
	for _, down := range []bool{false, true} {
		h := started(t, createUsers, maskCard)
		for _, step := range steps {
			t.Log(step[0])
			h.sql(step[0])
			if down {
				h.open()
			}
			got := h.drainHidden()
			h.snapshotAll()
			h.contains(got+h.drainHidden(), step[1])
			h.equal(h.faults(), "")
		}
		h.open() // the entry is no typo, although its table is gone
		suite.NoError(h, checkOffsets(h.source.task.Config, h.offsets))
	}
}

func TestRenamedColumnStaysHiddenInANewSnapshot(t *testing.T) {
	h := started(t, createUsers, "column.exclude.list=s.users.card")
	h.sql("ALTER TABLE s.users RENAME card TO pan")
	h.open("snapshot.mode=always")
	h.equal(h.drainHidden(), "users r {id:1,note:n}")
	h.open("hiding.by.name.list=s.users.pan")
	h.expect("db.s.users r {id:1,note:n,pan:SECRET}")
	h.offsets = slices.DeleteFunc(h.offsets, isHidingOffset) // as stored by release 0.4
	h.contains(h.tryOpen(), "s.users.card matches no")
}

func TestColumnInDoubtStopsOnlyItsTable(t *testing.T) {
	for _, migration := range []string{
		"ALTER TABLE s.users ADD pan text; UPDATE s.users SET pan = card; ALTER TABLE s.users DROP card",
		"ALTER TABLE s.users RENAME card TO pan;" + touchUsers + "DROP TABLE s.users",
		`DROP TABLE s.users; CREATE TABLE s.users (id int PRIMARY KEY, pan text);
			INSERT INTO s.users VALUES (1, 'SECRET')`,
	} {
		h := started(t, createUsers+createItems, maskCard)
		h.sql(migration + "; INSERT INTO items VALUES (1)")
		for _, want := range []string{"items c {id:1,v:null}", ""} {
			h.open()
			h.equal(h.drainHidden(), want)
			h.contains(h.faults(), "s.users.pan may have the values of the hidden column s.users.card")
		}
		h.open(maskCard+",s.users.pan", "hiding.optional.entries=s.users.pan")
		h.contains(h.drainHidden(), "pan:*")
	}
}

func TestExclusionFollowsItsTable(t *testing.T) {
	for _, c := range [][3]string{
		{"table.exclude.list=s.users", "ALTER TABLE s.users RENAME TO people", "s.people"},
		{"schema.exclude.list=s", "ALTER TABLE s.users SET SCHEMA public", "public.users"},
		{"schema.exclude.list=s",
			"ALTER SCHEMA s RENAME TO z; CREATE TABLE z.t (LIKE z.users INCLUDING ALL)", "z.t"},
	} {
		h := started(t, createUsers+createItems+"CREATE PUBLICATION dbz_publication FOR ALL TABLES", c[0])
		h.sql(c[1] + "; INSERT INTO " + c[2] + " VALUES (2, 'SECRET'); INSERT INTO items VALUES (1)")
		h.equal(h.drainHidden(), "items c {id:1,v:null}")
		h.open()
		h.equal(h.drainHidden(), "")
		h.contains(h.faults(), "excludes "+c[2])
		h.sql("UPDATE " + c[2] + " SET note = 'n', card = 'c'")
		h.expect()
		h.open("hiding.by.name.list=" + c[2])
		h.contains(h.drainHidden(), "{id:2,note:n,card:c}")
	}
}

func TestChangesBeforeAnExcludedNameAreSent(t *testing.T) {
	h := started(t, createItems, "table.exclude.list=.*_old", "hiding.optional.entries=.*_old")
	h.sql("INSERT INTO items VALUES (1); ALTER TABLE items RENAME TO items_old")
	h.open()
	h.expectQuiet("items c {id:1,v:null}")
}

func TestPartitionsAndChildrenInheritMasks(t *testing.T) {
	h := newHarness(t, createCards+createUsers+`
		CREATE TABLE child (PRIMARY KEY (id)) INHERITS (s.users);
		INSERT INTO child TABLE s.users`)
	h.open(maskCard + ",public.mid.card")
	h.contains(h.drainHidden(), "child r {id:1,note:n,card:*};leaf r {id:1,card:*}")
	const addPartition = "PARTITION OF mid DEFAULT; INSERT INTO cards VALUES (2, 'SECRET');"
	h.sql("ALTER TABLE cards RENAME card TO pan; CREATE TABLE two " + addPartition)
	h.contains(h.drainHidden(), "two c {id:2,pan:*}")
	h.sql("ALTER TABLE mid DETACH PARTITION two")
	h.open()
	h.contains(h.drainHidden(), "two r {id:2,pan:*}")
	h.sql("CREATE TABLE brief " + addPartition + "DROP TABLE brief")
	h.equal(h.drainHidden(), "")
	h.contains(h.faults(), "may have been a partition of public.mid")
}

func TestHiddenPartitionIsNotSentAsItsRoot(t *testing.T) {
	for _, setting := range []string{"table.exclude.list=.*leaf", "column.exclude.list=.*leaf.card"} {
		h := newHarness(t, createCards, "publish.via.partition.root=true")
		h.open(setting)
		h.sql("UPDATE cards SET id = 1")
		h.equal(h.drainHidden(), "")
		h.contains(h.faults(), "its rows are published as those of public.cards")
	}
}

func TestHiddenColumnIsNotInKeysOrOffsets(t *testing.T) {
	for _, setting := range []string{"exclude.list", "mask.with.1.chars", "truncate.to.2.chars"} {
		h := newHarness(t, `CREATE TABLE t (card text PRIMARY KEY, n serial);
			ALTER TABLE t REPLICA IDENTITY FULL; INSERT INTO t VALUES ('SECRET1'), ('SECRET2')`)
		h.open("column."+setting+"=public.t.card", "incremental.snapshot.chunk.size=1",
			"snapshot.mode=no_data")
		h.expect()
		h.sql("UPDATE t SET n = n")
		h.equal(h.drainHidden(), "")
		h.contains(h.faults(), "record keys would have the hidden column public.t.card")
		h.open("message.key.columns=public.t:n")
		h.equal(strings.Count(h.drainHidden(), "t u"), 2)
		h.snapshotAll()
		h.equal(strings.Count(h.drainHidden(), "t r"), 2)
		h.open("message.key.columns=", "hiding.clear.keys.list=public.t.card")
		h.sql("DELETE FROM t WHERE n = 1")
		h.expect("t d {card:SECRET1}", "t tombstone {card:SECRET1}")
	}
}

func TestTypeThatCannotBeTruncatedStopsTheTable(t *testing.T) {
	h := started(t, createUsers, "column.truncate.to.2.chars=s.users.card")
	h.sql("ALTER TABLE s.users ALTER card TYPE text[] USING ARRAY[card];" + touchUsers)
	h.equal(h.drainHidden(), "")
	h.contains(h.faults(), "neither text nor bytes")
}

func TestCatalogDistinguishesAnotherTableFromATypoOrRename(t *testing.T) {
	h := started(t, createUsers+createItems+createCards)
	neverHad := func(table, field string) bool {
		return pipeline.Catalog(h.source).NeverHad("db."+table, field)
	}
	h.equal(neverHad("public.items", "crad"), false)
	for _, step := range [][2]string{
		{"ALTER TABLE s.users RENAME card TO pan", "s.users"},
		{"DROP TABLE s.users; CREATE TABLE s.users (id int PRIMARY KEY, pan text)", "s.users"},
		{"ALTER TABLE s.users RENAME TO people", "s.people"},
		{"ALTER TABLE cards RENAME card TO pan; CREATE TABLE b PARTITION OF mid DEFAULT", "public.b"},
		{`CREATE TABLE t (card int PRIMARY KEY); INSERT INTO t VALUES (1);
			ALTER TABLE t RENAME card TO pan`, "public.t"},
	} {
		h.sql(step[0])
		h.survey()
		h.drain(func(connect.Record) {})
		h.open()
		h.equal(neverHad(step[1], "card"), false)
		h.equal(neverHad("public.items", "card"), true)
	}
}

func TestColumnGeneratedFromAHiddenOneStopsItsTable(t *testing.T) {
	const doubt = "s.users.copy may have the values of the hidden column s.users.card"
	h := started(t, createUsers+`ALTER TABLE s.users REPLICA IDENTITY DEFAULT,
		ADD copy text GENERATED ALWAYS AS (note || card) STORED,
		ADD loud text GENERATED ALWAYS AS (upper(note)) STORED`, maskCard)
	h.sql(touchUsers) // the publication omits generated columns
	h.equal(h.drainHidden(), "users u {id:1,note:n,card:*}")
	if h.sql("SELECT current_setting('server_version_num')::int >= 180000") == "t" {
		h.sql("ALTER PUBLICATION dbz_publication SET (publish_generated_columns = stored)")
	} else {
		h.sql("ALTER TABLE s.users ALTER copy DROP EXPRESSION, ALTER loud DROP EXPRESSION")
	}
	h.sql(touchUsers)
	h.equal(h.drainHidden(), "")
	h.contains(h.faults(), doubt)
	h.open(maskCard + ",s.users.copy")
	h.contains(h.drainHidden(), "users u {id:1,note:n,card:*,copy:*,loud:N}")
}

func TestTableThatWasAttachedAndDroppedStaysHidden(t *testing.T) {
	const tables = `CREATE TABLE staged (id int PRIMARY KEY, card text);
		CREATE TABLE narrow (card text PRIMARY KEY)`
	h := started(t, createCards+tables, "column.mask.with.1.chars=public.cards.card")
	h.sql(`ALTER TABLE cards ATTACH PARTITION staged FOR VALUES IN (3);
		INSERT INTO cards VALUES (3, 'SECRET'); INSERT INTO narrow VALUES ('a');
		DROP TABLE staged, narrow`)
	h.open()
	h.equal(h.drainHidden(), "narrow c {card:a}")
	h.contains(h.faults(), "public.staged may have been a partition")
}

func TestKeyThatTransformsHideIsNotInTheOffsets(t *testing.T) {
	h := started(t, "CREATE TABLE t (card text PRIMARY KEY, n serial);"+
		"INSERT INTO t VALUES ('SECRET1'), ('SECRET2')", "incremental.snapshot.chunk.size=1")
	values := map[string]string{"name": "test", "connector.class": "postgres-source",
		"transforms": "k,x", "transforms.k.type": "ValueToKey", "transforms.k.fields": "n",
		"transforms.x.type": "ReplaceField$Value", "transforms.x.exclude": "card"}
	maps.Copy(values, h.settings)
	spec, err := pipeline.Parse(Plugin(), values, nil)
	suite.NoError(h, err)
	h.equal(spec.HidesKeyField("n"), false)
	h.source.task.HidesKeyField = spec.HidesKeyField
	h.snapshotAll()
	rows := 0
	h.drain(func(connect.Record) {
		rows++
		h.equal(strings.Contains(fmt.Sprint(h.offsets), "SECRET"), false)
	})
	h.equal(rows, 2)
}
