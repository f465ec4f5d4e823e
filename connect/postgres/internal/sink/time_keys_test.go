package sink

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
)

const someMillis = 1700000000123

// timeKeyed returns a record that sets v, or with 0 a tombstone. Release 0.4 wrote no type name.
func timeKeyed(typeName string, n int64, v int) message {
	parameters := ""
	if typeName != "" {
		parameters = fmt.Sprintf(`%q:"io.debezium.time.%s"`, exact.TypeName, typeName)
	}
	m := message{key: fmt.Sprintf(`{"payload":{"id":%d},"schema":{"type":"struct",
		"fields":[{"field":"id","type":"int64","parameters":{%s}}]}}`, n, parameters)}
	if v != 0 {
		m.value = fmt.Sprintf(`{"v":%d}`, v)
	}
	return m
}

func timeKeyTable(column string) string {
	return "CREATE TABLE t (id " + column + " PRIMARY KEY, v int)"
}

func TestKeysInTheWrongUnitStopTheTopic(t *testing.T) {
	for _, c := range []struct {
		column, typeName string
		n                int64
		seconds          string
	}{
		{"timestamp", "Timestamp", someMillis, "1700000000.123000"},
		{"timestamptz(3)", "MicroTimestamp", someMillis, "1700000.000123"},
	} {
		d := newDatabase(t, timeKeyTable(c.column))
		s := d.open(jsonKeys)
		s.write(timeKeyed("", c.n, 1))
		err := s.try(timeKeyed(c.typeName, c.n, 2))
		s.expectStop(err, false, "wrong times")
		d.followAdvice(err)
		s.expectRestartAt(1).write(timeKeyed(c.typeName, c.n, 2), timeKeyed("", c.n, 3))
		d.expect("SELECT extract(epoch FROM id), v FROM t", "["+c.seconds+" 3]")
	}
}

func TestKeysInTheWrongUnitWarnASinkThatOnlyInserts(t *testing.T) {
	d := newDatabase(t, timeKeyTable("timestamp"))
	s := d.open(jsonKeys + " insert.mode=insert delete.enabled=false")
	var log strings.Builder
	s.sink.task.Logger = slog.New(slog.NewTextHandler(&log, nil))
	s.write(timeKeyed("", someMillis, 1))
	s.write(timeKeyed("Timestamp", someMillis, 2), timeKeyed("Timestamp", someMillis+1, 3))
	d.expect("SELECT id FROM t WHERE v = 2", "[2023-11-14 22:13:20.123]")
	if n := strings.Count(log.String(), "wrong times"); n != 1 {
		t.Errorf("got %d warnings: %s", n, &log)
	}
}

func TestKeysWithoutAUnitGetThatOfTheirTopic(t *testing.T) {
	d := newDatabase(t, timeKeyTable("time"))
	s := d.open(jsonKeys)
	s.write(timeKeyed("", 1000, 1))
	s.expectStop(s.try(timeKeyed("Time", 1000, 2)), false, "delete the table's rows")
	d.rows("DELETE FROM t")
	s.expectRestartAt(1).write(timeKeyed("Time", 1000, 2), timeKeyed("", 2000, 3))
	s.sibling(1).write(timeKeyed("", 1000, 4), timeKeyed("Time", 2000, 0))
	d.expect("TABLE t", "[00:00:01 4]")
}

func TestKeysInTheRightUnitContinue(t *testing.T) {
	d := newDatabase(t, timeKeyTable("timestamp(3)"))
	s := d.open(jsonKeys)
	s.write(timeKeyed("", someMillis, 1), timeKeyed("Timestamp", someMillis, 2))
	d.rows("ALTER TABLE t ALTER id TYPE timestamp(6)")
	s.sibling(1).write(timeKeyed("Timestamp", someMillis, 3))
	d.expect("TABLE t", "[2023-11-14 22:13:20.123 3]")

	d = newDatabase(t, timeKeyTable("timestamp")+"; INSERT INTO t VALUES ('2023-11-14 22:13:20.123')")
	d.open(jsonKeys).write(timeKeyed("Timestamp", someMillis, 1))
	d.expect("TABLE t", "[2023-11-14 22:13:20.123 1]")
}

func TestHeaderWithUnitsIsNotPartOfAKey(t *testing.T) {
	headers := []connect.Header{{Key: "id", Value: []byte("1")},
		{Key: "__odradek.key.units", Value: []byte("1 .id=io.debezium.time.Timestamp")}}
	if fields := headerFields(headers).Data.(data.Map); len(fields) != 1 {
		t.Errorf("got %v", fields)
	}
}
