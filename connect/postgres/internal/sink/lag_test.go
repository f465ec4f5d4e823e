package sink

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"odradek/connect"
	"odradek/connect/internal/exact"
	"odradek/connect/internal/extension"
	"odradek/dev/testkit/suite"
)

const unwrapping = replicate + "schema.evolution=basic value.converter.schemas.enable=true"

// sourceRow is an unwrapped event whose fields all have the value id. The field "added" has the
// initial value 50.
func sourceRow(id int, fields ...string) message {
	schemas := []any{}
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

func TestReplayedRowsGetTheValueOfAnAddedColumn(t *testing.T) {
	for name, rewind := range map[string]func(*runningSink){
		"after a loss": func(s *runningSink) {
			if err := s.checkpoint(); !errors.Is(err, extension.ErrRewound) {
				s.Fatal(err)
			}
		},
		"from an altered offset": func(s *runningSink) {
			s.group.Offset = 0
			suite.NoError(s, alterOffsets(s.Context(), s.sink.task, []connect.SinkOffset{s.group}))
		},
		"after a reset": func(s *runningSink) {
			s.group.Offset = 0
			s.group.Metadata = ""
			suite.NoError(s, alterOffsets(s.Context(), s.sink.task, nil))
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDatabase(t, "")
			s := d.open(unwrapping)
			rows := []message{sourceRow(1, "a"), sourceRow(2, "a", "added")}
			s.write(rows...)
			// The second replay begins before the first has reached the column.
			for _, count := range []int{1, 2} {
				d.rows("TRUNCATE t")
				rewind(s)
				s = s.expectRestartAt(0)
				s.write(rows[:count]...)
			}
			d.expect("SELECT added FROM t ORDER BY id", "[50] [2]")
			s.expectStatus("")
		})
	}
}

func TestReplayedRowsFollowARenamedColumn(t *testing.T) {
	d := newDatabase(t, "")
	s := d.open(unwrapping)
	rows := []message{sourceRow(1, "a"), sourceRow(2, "b")}
	s.write(rows[0])
	d.followAdvice(s.try(rows[1]))
	s = s.expectRestartAt(1)
	s.write(rows[1])
	d.rows("TRUNCATE t")
	if err := s.checkpoint(); !errors.Is(err, extension.ErrRewound) {
		t.Fatal(err)
	}
	s.expectRestartAt(0).write(rows...)
	d.expect("SELECT * FROM t ORDER BY id", "[1 1] [2 2]")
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

func TestLateRowsFollowAKeyThatIsRenamedTwice(t *testing.T) {
	d := newDatabase(t, "")
	row := func(key string, id int) message {
		m := sourceRow(id, key, "a")
		m.key = fmt.Sprintf(`{%q:%d}`, key, id)
		return m
	}
	ahead := d.open(unwrapping)
	behind, last := ahead.sibling(1), ahead.sibling(2)
	behind.at(1).write(row("id", 1))
	last.at(1).write(row("id", 2))
	d.rows("ALTER TABLE t RENAME id TO k")
	behind = behind.expectRestartAt(1)
	behind.at(3).write(row("k", 3))
	d.rows("ALTER TABLE t RENAME k TO k2")
	behind.expectRestartAt(2).at(4).write(row("k", 4))
	last.expectRestartAt(1).at(2).write(row("id", 5))
	d.expect("SELECT sum(k2), sum(a) FROM t", "[15 15]")
}

func TestArchivedColumnKeepsItsValuesWhenItsNameIsReused(t *testing.T) {
	// Each leaves a history that has the column, and never sees it dropped.
	for name, outdate := range map[string]func(database, *runningSink) *runningSink{
		"an idle partition": func(_ database, s *runningSink) *runningSink {
			s.sibling(1).at(1).write(sourceRow(1, "a"))
			return s
		},
		"a replay": func(d database, s *runningSink) *runningSink {
			d.rows("TRUNCATE t")
			if err := s.checkpoint(); !errors.Is(err, extension.ErrRewound) {
				s.Fatal(err)
			}
			s = s.expectRestartAt(0)
			s.at(1).write(sourceRow(1, "a"))
			return s
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDatabase(t, "")
			s := d.open(unwrapping)
			s.at(1).write(sourceRow(1, "a"))
			s = outdate(d, s)
			s.at(2).write(sourceRow(2))
			d.rows("ALTER TABLE t RENAME a TO archived")
			s = s.expectRestartAt(2)
			s.at(3).write(sourceRow(3))
			s.group.Offset = 2
			suite.NoError(s, alterOffsets(s.Context(), s.sink.task, []connect.SinkOffset{s.group}))
			s = s.expectRestartAt(2)
			s.at(3).write(sourceRow(3))
			s.at(4).write(sourceRow(1, "a"), sourceRow(4, "a"))
			d.expect("SELECT * FROM t ORDER BY id", "[1 1 1] [2 NULL NULL] [3 NULL NULL] [4 NULL 4]")
			d.rows("ALTER TABLE t DROP a")
			s = s.expectRestartAt(5)
			s.expectStop(s.at(5).try(sourceRow(5, "a")), false, "no longer has a column")
		})
	}
}

func TestRenumberedColumnIsNotARenamedOne(t *testing.T) {
	d := newDatabase(t, "CREATE TABLE t (id int PRIMARY KEY, a int, own int)")
	s := d.open(unwrapping)
	s.write(sourceRow(1, "a"))
	d.rows("ALTER TABLE t DROP a")
	d.backUp()()
	s.expectStop(s.expectRestartAt(1).try(sourceRow(2, "a")), false, "no longer has a column")
}

// at sets the timestamp of the following records.
func (r *runningSink) at(second int64) *runningSink {
	r.now = time.Unix(second, 0)
	return r
}

func TestLateRowsSkipAColumnThatReusesADroppedName(t *testing.T) {
	d := newDatabase(t, "")
	ahead, losses := d.open(unwrapping), 0
	behind, idle := ahead.sibling(1), ahead.sibling(2)
	idle.sink.task.OnLoss = func(string, error) { losses++ }
	behind.at(1).write(sourceRow(1, "added"))
	ahead.at(2).write(sourceRow(2, "added"))
	ahead.at(5).write(sourceRow(5))
	ahead.expectStop(ahead.at(8).try(sourceRow(8, "added")), false, "added it again")
	d.rows("ALTER TABLE t DROP added")
	behind.at(3).write(sourceRow(3, "added"))
	ahead.write(sourceRow(8, "added"))
	behind.at(4).write(sourceRow(4, "added"))
	behind.at(6).write(sourceRow(6))
	behind.at(7).write(sourceRow(7, "added"))
	if idle.at(5).write(sourceRow(0, "added")); losses != 1 {
		t.Errorf("%d losses for a record of unknown order", losses)
	}
	idle.at(9).write(sourceRow(9, "added"))
	d.expect("SELECT array_agg(added ORDER BY id) FROM t", "[{50,50,50,50,50,50,50,7,8,9}]")
}

func TestLateRowsSkipAColumnThatReusesARenamedName(t *testing.T) {
	d := newDatabase(t, `CREATE TABLE p AS SELECT generate_series(2, 9) id;
		ALTER TABLE p ADD PRIMARY KEY (id); CREATE TABLE t (id int PRIMARY KEY REFERENCES p, a int)`)
	ahead := d.open(unwrapping)
	behind := ahead.sibling(1)
	behind.at(1).write(sourceRow(1, "a")) // which waits
	ahead.at(2).write(sourceRow(2, "a"))
	d.followAdvice(ahead.at(4).try(sourceRow(4, "b")))
	ahead.write(sourceRow(4, "b"))
	ahead.at(6).write(sourceRow(6, "b", "a"))
	behind.at(3).write(sourceRow(3, "a"))
	behind.at(5).write(sourceRow(5, "b"))
	behind.at(7).write(sourceRow(7, "b", "a"))
	d.rows("INSERT INTO p VALUES (1)")
	ahead.settle()
	d.expect("SELECT sum(b), sum(a) FROM t", "[28 13]")
}
