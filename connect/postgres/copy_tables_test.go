package postgres_test

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/google/go-cmp/cmp"

	"odradek/dev/testkit/suite"
)

// userTypes exist in both databases, so that the comparison can cast to them.
const userTypes = `CREATE TYPE mood AS ENUM ('calm', 'very glad');
	CREATE TYPE address AS (street text, number int);
	CREATE DOMAIN positive AS int CHECK (VALUE > 0);
	CREATE DOMAIN home AS address`

// unusualTypes has the format of types.txt: a type and its values on each line.
const unusualTypes = `mood|calm|very glad
mood[]|{calm,NULL}|{}
address|("Golden Lane",22)|(,)
address[]|{"(Ring,1)",NULL}
positive|7
home|(Ring,1)
int[]|{1,NULL,3}|{}
text[]|{"a,b","NULL",NULL}
box|(1,1),(0,0)
pg_lsn|1/A
tsquery|a & b`

// dataType is a type with some of its values.
type dataType struct {
	name   string
	values []string
}

func parseTypes(text string) (types []dataType) {
	for line := range strings.Lines(text) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), "|")
		// The copy of bit(1) is a boolean, whose text cannot be cast back.
		if fields[0] != "bit(1)" {
			types = append(types, dataType{name: fields[0], values: fields[1:]})
		}
	}
	return types
}

type column struct {
	name string
	dataType
}

// table has the columns id, which is the key, and body, which gets large values, besides its
// random ones.
type table struct {
	name    string
	columns []column
	lastID  int
}

func pick[T any](r *run, choices ...T) T { return choices[r.random.IntN(len(choices))] }

func (r *run) newColumn(t *table) column {
	builtIn := string(suite.Must(os.ReadFile("testdata/types.txt")))
	c := column{name: fmt.Sprint("c", len(t.columns))}
	c.dataType = pick(r, parseTypes(pick(r, builtIn, unusualTypes))...)
	t.columns = append(t.columns, c)
	return c
}

func (r *run) value(c column) string {
	if r.random.IntN(5) == 0 {
		return "NULL"
	}
	return fmt.Sprintf("'%s'", pick(r, c.values...))
}

// someRows returns a condition that selects all rows, or a share of them.
func (r *run) someRows() string {
	divisor := pick(r, 1, 2, 3, 7)
	return fmt.Sprintf("id::int %% %d = %d", divisor, r.random.IntN(divisor))
}

func (r *run) addTable() string {
	t := &table{name: fmt.Sprint("t", len(r.tables))}
	r.tables = append(r.tables, t)
	definitions := fmt.Sprintf("id %s PRIMARY KEY, body text", pick(r, "int", "bigint", "text"))
	for range 1 + r.random.IntN(3) {
		c := r.newColumn(t)
		definitions += fmt.Sprintf(", %s %s", c.name, c.dataType.name)
	}
	return fmt.Sprintf("CREATE TABLE %s (%s); %s", t.name, definitions, r.insert(t))
}

func (r *run) addColumn(t *table) string {
	c := r.newColumn(t)
	return fmt.Sprintf("ALTER TABLE %s ADD %s %s DEFAULT %s",
		t.name, c.name, c.dataType.name, pick(r, "NULL", r.value(c)))
}

func (r *run) insert(t *table) string {
	first := t.lastID + 1
	t.lastID += pick(r, 1, 5, 40)
	values := "n, 'small'"
	for _, c := range t.columns {
		values += ", " + r.value(c)
	}
	return fmt.Sprintf("INSERT INTO %s SELECT %s FROM generate_series(%d, %d) n",
		t.name, values, first, t.lastID)
}

// update leaves body unchanged, so PostgreSQL omits a large one from the change.
func (r *run) update(t *table) string {
	c := pick(r, t.columns...)
	return fmt.Sprintf("UPDATE %s SET %s = %s WHERE %s", t.name, c.name, r.value(c), r.someRows())
}

// enlarge writes values that compress so badly that they are stored outside their rows.
func (r *run) enlarge(t *table) string {
	return fmt.Sprintf(`UPDATE %s SET body = (SELECT string_agg(md5(id || '%d' || n), '') `+
		`FROM generate_series(1, %d) n) WHERE id IN (SELECT id FROM %[1]s ORDER BY id LIMIT 3)`,
		t.name, r.random.Uint32(), pick(r, 300, 300, 3000, 10_000))
}

func (r *run) changeKey(t *table) string {
	t.lastID++
	return fmt.Sprintf("UPDATE %s SET id = %d WHERE id = (SELECT min(id) FROM %[1]s)",
		t.name, t.lastID)
}

func (r *run) delete(t *table) string {
	return fmt.Sprintf("DELETE FROM %s WHERE %s", t.name, r.someRows())
}

func (r *run) truncate(t *table) string { return "TRUNCATE " + t.name }

// compare returns the first difference between the databases.
func (r *run) compare() error {
	for _, t := range r.tables {
		want := r.rows(r.source, t.name, t)
		got := r.rows(r.copy, "shop_public_"+t.name, t)
		if diff := cmp.Diff(want, got); diff != "" {
			return fmt.Errorf("table %s differs (-source +copy):\n%s", t.name, diff)
		}
	}
	return nil
}

// rows returns the rows of a table, in the source's types. The sink creates tables and columns when
// it needs them, so a missing table counts as empty, and a missing column as NULL.
func (r *run) rows(db *database, name string, t *table) []string {
	existing := db.query(fmt.Sprintf(
		"SELECT attname::text FROM pg_attribute WHERE attrelid = to_regclass('%s')", name))
	if len(existing) == 0 {
		return nil
	}
	fields := []string{"id::text", "length(body)", "left(md5(body), 8)"}
	for _, c := range t.columns {
		field := "NULL"
		if slices.Contains(existing, c.name) {
			field = fmt.Sprintf("%s::text::%s::text", c.name, c.dataType.name)
		}
		fields = append(fields, field)
	}
	return db.query(fmt.Sprintf("SELECT ROW(%s)::text FROM %s ORDER BY id::int",
		strings.Join(fields, ", "), name))
}
