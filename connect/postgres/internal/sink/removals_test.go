package sink

import (
	"fmt"
	"testing"

	"odradek/dev/testkit/suite"
)

var truncateEvent = message{value: event("t", 0, "null").value}

func row1(op string) message { return event(op, 1, `{"id":1,"v":"a"}`) }

func TestRemovalsByMode(t *testing.T) {
	const byValue = "insert.mode=upsert pk.mode=record_value pk.fields="
	const applied, skipped = "[0]", "[1]"
	for _, c := range []struct{ settings, deletes, truncates string }{
		{replicate, applied, applied},
		{replicate + "delete.enabled=false", skipped, skipped},
		{replicate + "truncate.enabled=false", applied, skipped},
		{byValue + "id", applied, applied},
		{byValue + "id,v", "lacks the fields", "has another key"},
		{byValue + "id,v delete.enabled=false truncate.enabled=true", skipped, applied},
		{"insert.mode=upsert pk.mode=kafka", skipped, skipped},
		{"pk.mode=kafka", skipped, skipped},
		{"insert.mode=insert", skipped, skipped},
		{"insert.mode=insert pk.mode=record_key", skipped, skipped},
		{"insert.mode=update pk.mode=record_key", "set delete.enabled=true", "set delete.enabled=true"},
		{"pk.mode=record_key", "insert.mode is not set", "insert.mode is not set"},
		{"", "insert.mode is not set", "insert.mode is not set"},
	} {
		t.Run(c.settings, func(t *testing.T) {
			d := newDatabase(t, "")
			if c.settings == "" {
				d.rows("CREATE TABLE t0 (id int, v text); CREATE TABLE t1 (LIKE t0)")
			}
			for i, removal := range []message{event("d", 1, "null"), truncateEvent} {
				name := fmt.Sprint("t", i)
				s := d.open(c.settings + " errors.tolerance=all auto.create=true name=" + name)
				s.write(on(name, row1("c")))
				err := s.try(on(name, removal))
				if want := []string{c.deletes, c.truncates}[i]; want == applied || want == skipped {
					suite.NoError(t, err)
					d.expect("SELECT count(*) FROM "+name, want)
				} else {
					s.expectStop(err, false, want)
				}
			}
		})
	}
}

func TestDeleteFromATableWithoutAKey(t *testing.T) {
	d := newDatabase(t, simpleTable)
	s := d.open("insert.mode=upsert pk.mode=record_value pk.fields=id")
	s.write(message{value: row1("c").value},
		message{value: `{"op":"d","before":{"id":1,"v":"a"},"source":{}}`}, message{})
	d.expect("TABLE t", "")
}

const copySettings = "insert.mode=upsert primary.key.mode=record_key schema.evolution=basic"

func TestSinkWithoutAModeCreatesNoTableWithoutAKey(t *testing.T) {
	for _, settings := range []string{"", "schema.evolution=basic", "pk.mode=record_key"} {
		for remedy, want := range map[string]string{
			copySettings: "[1 b]",
			"insert.mode=insert schema.evolution=basic pk.mode=none": "[1 a] [1 b]",
		} {
			s := newDatabase(t, "").open(settings)
			s.expectStop(s.try(row1("r")), false, copySettings)
			s.settings += " " + remedy
			s = suite.Must(s.restart())
			s.write(row1("r"), event("u", 1, `{"id":1,"v":"b"}`))
			s.expect("TABLE t", want)
		}
	}
}

func TestSinkWithoutAModeStopsAtAnUpdate(t *testing.T) {
	d := newDatabase(t, "CREATE TABLE t (id int, v text)")
	s := d.open("")
	s.write(row1("c"), flat(9, "")) // a plain tombstone is no change event
	update := event("u", 1, `{"id":1,"v":"b"}`)
	s.expectStop(s.try(update), false, copySettings)
	d.rows("ALTER TABLE t ADD PRIMARY KEY (id)")
	d.open(copySettings).write(update)
	d.expect("TABLE t", "[1 b]")
}

func TestSinkWithoutAModeStopsAtAnUnwrappedUpdate(t *testing.T) {
	row := flat(1, `{"payload":{"id":1},"schema":{"type":"struct","name":"t.Value",
		"fields":[{"field":"id","type":"int32"}]}}`)
	for columns, want := range map[string]string{
		"id int PRIMARY KEY":           "[1]",
		"id int":                       "",
		"id int, n serial PRIMARY KEY": "",
	} {
		s := newDatabase(t, "CREATE TABLE t ("+columns+")").open("value.converter.schemas.enable=true")
		s.expectStop(s.try(row, row), false, copySettings)
		s.expect("SELECT id FROM t", want)
	}
}

func TestSinkWithoutAModeInsertsOutboxMessages(t *testing.T) {
	row := flat(1, `{"id":1}`)
	row.header, row.headerValue = "__debezium.context.connectorName", "postgresql"
	s := newDatabase(t, "").open("schema.evolution=basic")
	s.write(row, row)
	s.expect("TABLE t", "[1] [1]")
}

func TestTruncateSparesTheRowsOfOtherSources(t *testing.T) {
	from := func(source, op string, id int) message {
		return flat(id, fmt.Sprintf(`{"op":%q,"after":{},"source":{"name":%q}}`, op, source))
	}
	d := newDatabase(t, simpleTable)
	s := d.open(replicate + "table.merging.enabled=true")
	s.write(from("east", "c", 1), from("west", "c", 2), from("east", "c", 3))
	s.expectStop(s.try(from("east", "t", 0)), false, "another source database")

	d = newDatabase(t, simpleTable)
	d.open(replicate + "name=predecessor").write(row1("c"))
	s = d.open(replicate)
	s.write(row1("c"), truncateEvent)
	d.openAt(replicate+"name=west", 2, 0).write(row1("c"))
	s.expectStop(s.try(truncateEvent), false, "from the connector west")
	d.open(replicate + "truncate.enabled=true table.merging.enabled=true").write(truncateEvent)
	d.expect("TABLE t", "")
}

func TestRemovalsWithFewPrivileges(t *testing.T) {
	for _, removal := range []message{event("d", 1, "null"), truncateEvent} {
		d := newDatabase(t, simpleTable)
		d.rows(fmt.Sprintf(`CREATE USER %[1]s PASSWORD 'p'; GRANT ALL ON SCHEMA public TO %[1]s;
			GRANT SELECT, INSERT, UPDATE ON t TO %[1]s`, d.name))
		s := d.open(replicate +
			fmt.Sprintf("connection.url=postgres://%[1]s:p@127.0.0.1:%d/%[1]s", d.name, server.Port))
		s.write(row1("c"))
		d.followAdvice(s.try(removal))
		s.write(removal)
		d.expect("TABLE t", "")
	}
}

func TestCopyOfAKeylessTableNamesTheRemedy(t *testing.T) {
	keyless := event("c", 1, `{"v":"a"}`)
	keyless.key = ""
	s := newDatabase(t, simpleTable).open(replicate)
	expectError(t, s.try(keyless), "add a primary key to the source table")
}
