package integration

import (
	"encoding/hex"
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"odradek/connect/postgres"
	"odradek/dev/testkit/suite"
)

// The zone in which timestamp columns store instants.
const databaseZone, databaseOffset = "Etc/GMT-9", 9 * time.Hour

// toPostgres writes to a table that may already have some of the columns, which may be too narrow.
func (s *fidelitySite) toPostgres(g *generator, t *topic) *delivery {
	table := s.uniqueName()
	columns := ""
	declare := func(name string, types ...string) {
		if name != "name" { // the sink would also use that column for Name
			columns += fmt.Sprintf(", %s %s", pgx.Identifier{name}.Sanitize(), oneOf(g, types...))
		}
	}
	for _, name := range fieldsOf[string](t) {
		declare(name, "text", "varchar(3)")
	}
	for _, name := range fieldsOf[*big.Rat](t) {
		declare(name, "numeric", "int2", "numeric(10,2)", "float4", "float8")
	}
	for _, name := range fieldsOf[moment](t) {
		if t.meanings[0][name].(moment).kind == "instant" && !t.schemaless {
			declare(name, "timestamptz", "timestamp(0)")
		}
	}
	if g.oneIn(2) {
		suite.Must(s.database.Exec(s.Context(),
			"CREATE TABLE "+table+" (_t text, _p int, _o bigint"+columns+")"))
	}
	d := s.deliver(t, postgres.Sink(), "schema.evolution=basic primary.key.mode=kafka "+
		"primary.key.fields=_t,_p,_o db.timezone="+databaseZone+" table.name.format="+table+
		" connection.url="+s.database.Config().ConnString())
	if len(d.accepted) > 0 {
		d.rows = s.readTable(table)
	}
	return d
}

func (s *fidelitySite) readTable(table string) []any {
	var types map[string]string
	var text string
	suite.MustSucceed(s.database.QueryRow(s.Context(), fmt.Sprintf(`SELECT
		(SELECT json_object_agg(attname, ltrim(typname, '_'))
			FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid WHERE attrelid = '%s'::regclass),
		(SELECT json_agg(%[1]s ORDER BY _o)::text FROM %[1]s)`, table)).Scan(&types, &text))
	rows := parseJSON([]byte(text)).([]any)
	for _, row := range rows {
		columns := row.(object)
		for _, key := range []string{"_t", "_p", "_o"} {
			delete(columns, key)
		}
		for name, v := range columns {
			columns[name] = columnValue(types[name], v)
		}
	}
	return rows
}

func columnValue(columnType string, v any) any {
	if v == nil || strings.HasPrefix(columnType, "json") {
		return v
	}
	if list, ok := v.([]any); ok {
		for i := range list {
			list[i] = columnValue(columnType, list[i])
		}
		return list
	}
	text, _ := v.(string)
	switch {
	case number(v) != nil:
		return number(v)
	case strings.HasSuffix(text, "infinity"):
	case columnType == "bytea":
		return suite.Must(hex.DecodeString(text[len(`\x`):]))
	case columnType == "date":
		return parseTime("date", text)
	case columnType == "time":
		return parseTime("clock", "1970-01-01T"+text)
	case columnType == "timestamp":
		return parseTime("column", text)
	case columnType == "timestamptz":
		return parseTime("instant", strings.Replace(text, "+00:00", "", 1))
	}
	return v
}

// parseTime also reads the years and the hour 24 that time.Parse rejects.
func parseTime(kind, text string) moment {
	text, beforeChrist := strings.CutSuffix(text, " BC")
	text, fraction, _ := strings.Cut(text, ".")
	var n [6]int
	for i, digits := range strings.FieldsFunc(text, func(c rune) bool { return c < '0' || c > '9' }) {
		n[i] = suite.Must(strconv.Atoi(digits))
	}
	if beforeChrist {
		n[0] = 1 - n[0]
	}
	nanos := suite.Must(strconv.Atoi((fraction + "000000000")[:9]))
	return momentAt(kind, time.Date(n[0], time.Month(n[1]), n[2], n[3], n[4], n[5], nanos, time.UTC))
}
