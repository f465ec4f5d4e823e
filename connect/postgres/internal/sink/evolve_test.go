package sink

import (
	"fmt"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

func TestValuesAreNeverNarrowed(t *testing.T) {
	d := newDatabase(t, "CREATE DOMAIN cents AS numeric(5,2)")
	fixed, evolving := d.open(""), d.open("name=evolving auto.evolve=true errors.tolerance=all")
	for i, c := range []struct{ column, fits, misfit, widened string }{
		{"date", `"2026-03-01T00:00Z"`, `"2026-03-01 17:30"`, "2026-03-01 17:30:00"},
		{"timestamp(0)", `"2026-03-01 1:00:00.0"`, `"2026-03-01 1:00:00.5"`, "2026-03-01 01:00:00.5"},
		{"timestamp(3)", "1772323200000", "1772323200000000", ""},
		{"timestamp", `"2026-03-01T01:00+00:00"`, `"2026-03-01T01:00+02:00"`, ""},
		{"timestamptz", `"2026-03-01T01:00+02"`, `"2026-03-01T01:00:00.1234567Z"`, ""},
		{"time", `"01:00Z"`, `"2026-03-01 01:00"`, ""},
		{"timetz(1)", `"01:00:00.1-03"`, `"01:00:00.12-03"`, "01:00:00.12-03"},
		{"interval(1)", `"PT1.5S"`, `"PT1.55S"`, "00:00:01.55"},
		{"interval day", `"P1D"`, `"P1DT1H"`, "1 day 01:00:00"},
		{"numeric(5,2)", `"999.990"`, `"1e-3"`, "0.001"},
		{"numeric(5,2)", "0", "1000", "1000"},
		{"numeric(20,2)", "0.30000000000000004", "1234567890123.125", "1234567890123.125"},
		{"numeric(5,-1)", "10", "11", "11"},
		{"numeric(5,2)[]", "[1.5,null]", "[null,1.555]", "{NULL,1.555}"},
		{"numeric", `"7"`, `"007"`, ""},
		{"cents", "1.25", "1.255", ""},
		{"cents[]", `"{1.25}"`, `"{{1},{1.255}}"`, ""},
		{"money", "1.25", "1.255", "1.255"},
		{"int2", "32767", "32768", "32768"},
		{"int8", "1", "1.5", "1.5"},
		{"float4", "0.1", "0.123456789", "0.123456789"},
		{"float8", "0.10000000000000001", "9007199254740993", "9007199254740993"},
		{`varchar(2) COLLATE "C"`, `"éé"`, `"ab "`, "ab "},
		{"char(2)[]", `["\"\\"]`, `["a,c"]`, `{"a,c"}`},
		{`"char"`, `"a"`, `"ab"`, "ab"},
		{"name", `"a"`, `"` + strings.Repeat("a", 64) + `"`, strings.Repeat("a", 64)},
		{"varbit(2)", `"01"`, `"011"`, "011"},
	} {
		table := fmt.Sprint("t", i)
		d.rows("CREATE TABLE " + table + " (id serial, v " + c.column + ")")
		fits := message{topic: table, value: `{"v":` + c.fits + "}"}
		misfit := message{topic: table, value: `{"v":` + c.misfit + "}"}
		if fixed.write(fits); fixed.try(misfit) == nil {
			t.Errorf("%s accepted %s", c.column, c.misfit)
		}
		if err := evolving.try(fits, misfit); c.widened == "" {
			evolving.expectStop(err, false, "would lose")
			d.expect("SELECT count(*) FROM "+table, "[2]")
		} else {
			suite.NoError(d, err)
			d.expect("SELECT v FROM "+table+" ORDER BY id DESC LIMIT 1", "["+c.widened+"]")
		}
	}
	d.rows("CREATE TABLE t (v float4)")
	precise := message{value: `{"v":0.100000001}`}
	d.open("name=rounding rounding.enabled=true").write(precise)
	d.followAdvice(fixed.try(precise))
	fixed.write(precise)
	d.expect("TABLE t ORDER BY v", "[0.1] [0.100000001]")
}

func TestSourceDefaultsFillNothing(t *testing.T) {
	d := newDatabase(t, "CREATE TABLE t (); INSERT INTO t DEFAULT VALUES")
	d.open(withSchemas + "auto.evolve=true insert.mode=insert").write(message{value: `{"schema":{
		"type":"struct","name":"db.t.Value","fields":[{"field":"a","type":"int32","default":0},
		{"field":"b","type":"string","default":"1970-01-01T00:00:00.000000Z"},
		{"field":"c","type":"string","default":"00000000-0000-0000-0000-000000000000"},
		{"field":"d","type":"int32","default":5,"optional":true},
		{"field":"e","type":"string","default":"M"}]},"payload":{"a":1,"b":"","c":"","d":1,"e":""}}`})
	d.rows("INSERT INTO t DEFAULT VALUES")
	d.expect("SELECT num_nulls(a, b, c, d), e FROM t WHERE a IS NULL ORDER BY e", "[4 NULL] [4 NULL]")
}

func TestCollidingNames(t *testing.T) {
	from := func(topic string) message {
		parts := strings.Split(topic, ".")
		return message{topic: topic, value: fmt.Sprintf(
			`{"op":"c","after":{"v":1},"source":{"schema":%q,"table":%q}}`, parts[1], parts[2])}
	}
	const byTable, merged = "table.name.format=${source.table} ", "would be merged"
	for _, c := range []struct{ settings, first, second, tables, stop string }{
		{byTable, "a.s.t", "a.s.T", "[2]", ""},
		{byTable, "a.s.T", "a.s.t", "[2]", ""},
		{byTable + "quote.identifiers=false", "a.s.t", "a.s.T", "[1]", merged},
		{byTable, "a.s.t", "a.r.t", "[1]", merged},
		{"", "a.s_x.t", "a.s.x_t", "[1]", merged},
		{"errors.tolerance=all", "a.s.t", "a.s." + strings.Repeat("t", 60), "[1]", "63 bytes"},
		{byTable + "topics.to.tables.mapping=a.r.t:u", "a.s.t", "a.r.t", "[2]", ""},
		{byTable + "table.merging.enabled=true", "a.s.t", "a.r.t", "[1]", ""},
		{byTable, "shard1.s.t", "shard2.s.t", "[1]", ""},
		{"table.name.format=all", "a.s.t", "a.r.u", "[1]", ""},
	} {
		d := newDatabase(t, "")
		s := d.open("auto.create=true " + c.settings)
		s.write(from(c.first))
		if err := s.expectRestartAt(1).try(from(c.second)); c.stop == "" {
			suite.NoError(d, err)
		} else {
			s.expectStop(err, false, c.stop)
		}
		d.expect("SELECT count(*) FROM pg_stat_user_tables WHERE relname !~ '^odradek'", c.tables)
	}
}

func TestMismatchedKeysChangeNoRow(t *testing.T) {
	d := newDatabase(t, `CREATE TABLE t (id int PRIMARY KEY, v text,
		n int GENERATED ALWAYS AS IDENTITY);
		INSERT INTO t VALUES (1, 'a'), (2, 'a')`)
	for mode, want := range map[string]string{
		"upsert": "need a primary key", "update": "several rows"} {
		s := d.open(replicate + "errors.tolerance=all delete.enabled=true insert.mode=" + mode)
		s.expectStop(s.try(message{key: `{"v":"a"}`, value: event("d", 0, "null").value}), false, want)
		s.expectStop(s.try(flat(1, `{"n":7}`)), false, "AS IDENTITY")
	}
	s := d.open(replicate + "pk.fields=id")
	update := event("u", 1, `{"v":"a","n":1}`)
	s.write(update)
	update.key = `{"id":1,"v":"b"}`
	s.expectStop(s.try(update), false, "the record key changed")
	d.expect("TABLE t ORDER BY id", "[1 a 1] [2 a 2]")
}

func TestLockedTableStopsItsTopic(t *testing.T) {
	d := newDatabase(t, simpleTable)
	s, holder := d.open(replicate), d.connect("")
	s.write(flat(1, "{}"))
	suite.NoError(d, s.sink.writer.exec(t.Context(), "SET lock_timeout = 10"))
	suite.NoError(d, holder.sink.writer.exec(t.Context(), "BEGIN; LOCK t"))
	suite.NoError(d, s.checkpoint())
	s.expectStop(s.try(flat(1, "{}")), false, "lock timeout")
}

func TestJSONKeys(t *testing.T) {
	r := newReplica(t, `CREATE EXTENSION hstore;
		CREATE TABLE t (j jsonb, h hstore, a jsonb[] DEFAULT '{1}', PRIMARY KEY (j, h, a));
		INSERT INTO t VALUES ('{"a":1}', 'k=>v'), ('2', ''), ('3', '')`, "", "")
	suite.NoError(r, r.change("DELETE FROM t WHERE j = '2'; UPDATE t SET h = 'x=>y' WHERE j = '3'"))
	r.expectSame("SELECT j, h::jsonb, a FROM t ORDER BY j")
}

func TestZeroDefaultOfARequiredFieldFillsNothing(t *testing.T) {
	d := newDatabase(t, "CREATE TABLE t (); INSERT INTO t DEFAULT VALUES")
	d.open(withSchemas + "auto.evolve=true").write(message{value: `{"payload":{"a":2,"b":2},
		"schema":{"type":"struct","fields":[{"field":"a","type":"int32","default":0},
		{"field":"b","type":"int32","default":0,"optional":true}]}}`})
	d.expect("TABLE t ORDER BY b", "[NULL 0] [2 2]")
}
