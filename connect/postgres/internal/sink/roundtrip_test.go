package sink

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// recorded reads a file of the Debezium recording in the source's testdata.
func recorded(t *testing.T, name string) string {
	content, err := os.ReadFile("../source/testdata/debezium/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// recordedEvents returns a recording's events by table. The recording omits a schema that equals
// the table's previous one, so recordedEvents fills it in.
func recordedEvents(t *testing.T, name string, schemas bool) map[string][]message {
	events, last := map[string][]message{}, map[string]json.RawMessage{}
	for line := range strings.Lines(recorded(t, name+".jsonl")) {
		var e map[string]json.RawMessage
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			t.Fatal(err)
		}
		table := strings.TrimPrefix(strings.Trim(string(e["topic"]), `"`), "db.public.")
		part := func(name string) string {
			if schema := e[name+" schema"]; schema != nil {
				last[table+name] = schema
			}
			if e[name] == nil || !schemas {
				return string(e[name])
			}
			return fmt.Sprintf(`{"schema":%s,"payload":%s}`, last[table+name], e[name])
		}
		m := message{topic: table, key: part("key"), value: part("value")}
		for _, header := range []string{oldKeyHeader, newKeyHeader} {
			if e[header] != nil {
				m.header, m.headerValue = header, part(header)
			}
		}
		events[table] = append(events[table], m)
	}
	return events
}

// cells returns the values of a table by "TABLE.COLUMN ID".
func (d database) cells(table string) map[string]string {
	cells := map[string]string{}
	for _, row := range d.rows("SELECT key, id, value FROM " + table +
		" AS whole, jsonb_each_text(to_jsonb(whole.*))") {
		cells[table+"."+row[0]+" "+row[1]] = row[2]
	}
	return cells
}

// asEmitted changes the source tables to drop the details that Debezium's format cannot represent.
const asEmitted = `
	UPDATE numbers SET n = nullif(n, 'NaN'),
		nv = CASE WHEN abs(nv) < 'Infinity' THEN trim_scale(nv) END;
	UPDATE arrays SET nv = '{1.5}' WHERE nv = '{1.50}';
	UPDATE times SET tz = tz AT TIME ZONE 'UTC';
	UPDATE texts SET composite = NULL, vb = ltrim(vb::text, '0')::varbit;`

// asMicroseconds converts intervals as interval.handling.mode=numeric does.
const asMicroseconds = `
	UPDATE times SET i = make_interval(secs => extract(epoch FROM i) + 37800 * extract(month FROM i));
	UPDATE required SET iv = '24 hours';`

func TestRecordedEventsReproduceTheSourceTables(t *testing.T) {
	const all = "numbers times texts arrays defaults required toasted"
	for _, c := range []struct{ name, recording, tables, settings, adjust string }{
		{"schemas", "default", all, withSchemas, asMicroseconds},
		{"schemaless", "default", all, "schemaless.decimal.format=base64", asMicroseconds},
		{"created tables", "default", all, withSchemas + "auto.create=true", asMicroseconds +
			`ALTER TABLE numbers ALTER m TYPE numeric;
			ALTER TABLE texts ALTER b1 TYPE bool USING b1 = '1';
			UPDATE texts SET vb = lpad(vb::text, 20, '0')::varbit`},
		{"ISO strings", "strings", "times", withSchemas, "UPDATE times SET t = '0:0' WHERE t = '24:0'"},
	} {
		t.Run(c.name, func(t *testing.T) {
			source, target := newDatabase(t, recorded(t, "setup.sql")), newDatabase(t, "")
			source.rows(recorded(t, "changes.sql") + asEmitted + c.adjust)
			if !strings.Contains(c.settings, "auto.create") {
				target.rows(recorded(t, "setup.sql") + "TRUNCATE " + strings.ReplaceAll(all, " ", ","))
			}
			s := target.open(replicate + c.settings)
			events := recordedEvents(t, c.recording, strings.Contains(c.settings, withSchemas))
			var differences []string
			for table := range strings.FieldsSeq(c.tables) {
				s.write(events[table]...)
				count := "SELECT count(*) FROM " + table
				target.expect(count, fmt.Sprint(source.rows(count)[0]))
				got := target.cells(table)
				for name, want := range source.cells(table) {
					if value, ok := got[name]; value != want && (ok || want != "NULL") {
						differences = append(differences, fmt.Sprintf("%s: %.80q, want %.80q\n", name, value, want))
					}
				}
			}
			if slices.Sort(differences); differences != nil {
				t.Error(differences)
			}
		})
	}
}
