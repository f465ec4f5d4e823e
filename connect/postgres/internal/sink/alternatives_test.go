package sink

import (
	"fmt"
	"testing"

	"odradek/connect/internal/convert"
)

// Odradek 0.4 read alternatives of strings as JSON text, and created its columns accordingly.
func TestAlternativesKeepTheirJSONColumns(t *testing.T) {
	const (
		document = `"type":"string","name":"io.debezium.data.Json"`
		plain    = `"type":"string","parameters":{"` + convert.AlternativesParameter + `":"true"}`
	)
	for _, name := range []string{"Order", "db.t.Value"} { // the latter has a history
		row := func(schema, key, value string) message {
			return message{value: fmt.Sprintf(`{"schema":{"type":"struct","name":%q,"fields":[
				{"field":"k",%[2]s},{"field":"v",%[2]s},{"field":"a","type":"array","items":{%[2]s}}]},
				"payload":{"k":%[3]q,"v":%[4]q,"a":[%[4]q]}}`, name, schema, key, value)}
		}
		d := newDatabase(t, "")
		s := d.open(withSchemas +
			"schema.evolution=basic insert.mode=upsert primary.key.mode=record_value pk.fields=k")
		s.write(row(document, `"0"`, `"kept"`), row(document, `"1"`, `"replaced"`))
		s.expectRestartAt(2).write(row(plain, "1", "1"), row(plain, "2", "null"), row(plain, "3", `a"`))
		d.expect("SELECT k, v, a[1] FROM t ORDER BY k",
			`["0" "kept" "kept"] ["1" "1" "1"] ["2" "null" "null"] ["3" "a\"" "a\""]`)
	}
}
