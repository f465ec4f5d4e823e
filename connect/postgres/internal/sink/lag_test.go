package sink

import (
	"fmt"
	"testing"
	"time"

	"odradek/connect/internal/exact"
)

const unwrapping = replicate + "schema.evolution=basic value.converter.schemas.enable=true"

// sourceRow is an unwrapped event whose fields all have the value id. The field "added" has the
// initial value 50.
func sourceRow(id int, fields ...string) message {
	var schemas []any
	payload := map[string]int{}
	for _, name := range fields {
		schema := map[string]any{"field": name, "type": "int32"}
		if name == "added" {
			schema["parameters"] = map[string]string{exact.Initial: "50"}
		}
		schemas, payload[name] = append(schemas, schema), id
	}
	return flat(id, fmt.Sprintf(
		`{"schema":{"type":"struct","name":"db.t.Value","fields":%s},"payload":%s}`,
		toJSON(schemas), toJSON(payload)))
}

func TestLateRowsGetTheValueOfAnAddedColumn(t *testing.T) {
	d := newDatabase(t, `CREATE TABLE p (id int PRIMARY KEY);
		INSERT INTO p SELECT generate_series(2, 9);
		CREATE TABLE t (id int PRIMARY KEY REFERENCES p, a int)`)
	ahead := d.open(unwrapping)
	behind, idle := ahead.sibling(1), ahead.sibling(2)
	behind.write(sourceRow(1, "a"), sourceRow(2, "a")) // the first one waits
	ahead.write(sourceRow(3, "a", "added"))
	behind.write(sourceRow(4, "a"), sourceRow(5, "a", "added"))
	// The source drops the column again.
	idle.now = idle.now.Add(time.Second)
	idle.write(sourceRow(6, "a"))
	behind.write(sourceRow(7, "a"))
	d.rows("INSERT INTO p VALUES (1)")
	ahead.settle()
	d.expect("SELECT added FROM t ORDER BY id", "[50] [50] [3] [50] [5] [NULL] [NULL]")
}

func TestLateRowsFollowARenamedColumn(t *testing.T) {
	d := newDatabase(t, "")
	ahead := d.open(unwrapping)
	ahead.write(sourceRow(1, "a"))
	d.followAdvice(ahead.try(sourceRow(2, "b")))
	ahead.sibling(1).write(sourceRow(3, "a"), sourceRow(4, "b"))
	ahead.write(sourceRow(2, "b"))
	ahead.sibling(2).write(sourceRow(5, "a"), sourceRow(6, "b"))
	ahead.write(sourceRow(7, "b", "a")) // a new column with the old name
	d.expect("SELECT sum(b), sum(a) FROM t", "[28 7]")
}

func TestRenumberedColumnIsNotARenamedOne(t *testing.T) {
	d := newDatabase(t, "CREATE TABLE t (id int PRIMARY KEY, a int, own int)")
	s := d.open(unwrapping)
	s.write(sourceRow(1, "a"))
	d.rows("ALTER TABLE t DROP a")
	d.backUp()()
	s.expectStop(s.expectRestartAt(1).try(sourceRow(2, "a")), false, "no longer has a column")
}
