package sink

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/connect"
	"odradek/connect/internal/exact"
	"odradek/dev/testkit/suite"
)

const takeSnapshot = "run `odradek connect snapshot db shop.t`"

// timed returns an event of the source "db", whose time and LSN are also its key.
func timed(op string, millis int) message {
	return flat(millis, fmt.Sprintf(`{"op":%q,"after":{},"ts_ms":%d,
		"source":{"name":"db","schema":"shop","table":"t","lsn":%[2]d}}`, op, millis))
}

func firstOfSnapshot(m message) message {
	m.header = exact.Snapshot
	return m
}

// lateSink returns a new sink of a topic whose first records have been deleted.
func lateSink(t *testing.T, settings string) *runningSink {
	d := newDatabase(t, "")
	*d.logStart = 7
	return d.open("auto.create=true " + settings)
}

func TestLateSinkHaltsUntilTheTableIsSentAgain(t *testing.T) {
	for want, repair := range map[string]message{
		"[1] [2]": firstOfSnapshot(timed("r", 2)),
		"":        timed("t", 2),
	} {
		s := lateSink(t, replicate)
		s.write(timed("c", 1))
		s.expectStatus(takeSnapshot)
		s = s.expectRestartAt(8)
		s.expectStatus(takeSnapshot)
		s.write(repair)
		s.expectStatus("")
		s.expectRestartAt(9).expectStatus("")
		s.expect("SELECT id FROM t ORDER BY id", want)
	}
}

func TestLateSinkThatGetsItsModeAfterAStop(t *testing.T) {
	s := lateSink(t, "")
	suite.NoError(t, s.checkpoint())
	s.expectStop(s.try(timed("u", 1)), false, copySettings)
	s.settings = copySettings
	s = s.expectRestartAt(7)
	s.write(timed("u", 1))
	s.expectStatus(takeSnapshot)
}

func TestLateSinkOfAnEmptyTopic(t *testing.T) {
	s := lateSink(t, replicate+"collection.name.format=${source.table}")
	s.expectStatus("odradek connect snapshot")
	s.write(firstOfSnapshot(timed("r", 1)))
	s.expectStatus("")
}

func TestEmptyPartitionIsJudgedByTheOthers(t *testing.T) {
	for want, m := range map[string]message{"connect snapshot": timed("c", 1), "": flat(1, "{}")} {
		s := lateSink(t, replicate)
		other, group := s.connect(s.settings), s.group
		group.Partition = 1
		suite.NoError(t, other.resume(group))
		s.write(m)
		other.expectStatus(want)
	}
}

func TestEmptyTopicIsJudgedByItsName(t *testing.T) {
	for topic, want := range map[string]string{"db.shop.t": takeSnapshot, "clicks": ""} {
		d := newDatabase(t, "")
		*d.logStart = 7
		s := d.connect(replicate + "auto.create=true")
		group := connect.SinkOffset{Offset: connect.NoOffset}
		group.Topic = topic
		suite.NoError(t, s.resume(group))
		s.expectStatus("") // its first record may be on the way
		d.rows("UPDATE " + routesTable + ` SET history = '{"Before":1}' WHERE origin = 'gap'`)
		s.expectStatus(want)
		s.write(flat(1, "{}"))
		s.expectStatus("")
	}
}

func TestGapsOfManyTopics(t *testing.T) {
	s := lateSink(t, replicate)
	s.rows("INSERT INTO " + routesTable + ` (connector, target, topic, partition, origin, history)
		SELECT 'test', '', 'topic' || t, p, origin, '{"Before":1,"Whole":2}'
		FROM generate_series(1, 100) t, generate_series(1, 50) p, unnest('{gap,table}'::text[]) origin`)
	suite.NoError(t, s.sink.writer.exec(t.Context(), "SET statement_timeout = '5s'"))
	s.expectStatus("")
}

func TestSnapshotMustFollowTheGapOfEachPartition(t *testing.T) {
	s := lateSink(t, replicate)
	other, group := s.connect(s.settings), s.group
	group.Partition = 1
	suite.NoError(t, other.resume(group))
	s.write(firstOfSnapshot(timed("r", 1)))
	other.write(timed("r", 2))
	other.expectStatus(takeSnapshot)
	s.write(firstOfSnapshot(timed("r", 3)))
	other.expectStatus("")
}

func TestHarmlessLateStarts(t *testing.T) {
	for _, c := range []struct {
		settings string
		message
	}{
		{replicate, flat(1, "{}")},
		{"insert.mode=insert pk.mode=kafka", timed("c", 1)},
		{"insert.mode=upsert pk.mode=kafka", timed("c", 1)},
		{replicate, firstOfSnapshot(timed("r", 1))},
		{replicate, flat(1, `{"op":"r","after":{},"ts_ms":1,"source":{"snapshot":"first"}}`)},
	} {
		s := lateSink(t, c.settings)
		s.write(c.message)
		s.expectStatus("")
	}

	compacted := newDatabase(t, simpleTable).open(replicate)
	compacted.next = 7
	compacted.write(timed("u", 1))
	compacted.expectStatus("")

	d := newDatabase(t, simpleTable)
	*d.logStart = 7
	successor := d.openAt(replicate, 1, 9)
	successor.write(timed("u", 1))
	successor.expectStatus("")
}

func TestSettingOffsetsAcceptsALoadedTable(t *testing.T) {
	s := lateSink(t, replicate)
	s.write(timed("c", 1))
	s.expectStatus(takeSnapshot)
	suite.NoError(t, alterOffsets(t.Context(), s.sink.task, []connect.SinkOffset{s.group}))
	s = s.expectRestartAt(8)
	s.write(timed("c", 2))
	s.expectStatus("")
}

func TestTableCreatedAfterATakeoverIsIncomplete(t *testing.T) {
	s := newDatabase(t, "").openAt(replicate+"auto.create=true", 1, 9)
	s.write(timed("c", 1))
	s.expectStatus(takeSnapshot)
}

func TestLostTableIsRebuiltFromTheRemainingRecords(t *testing.T) {
	s := newDatabase(t, simpleTable).open(replicate)
	s.write(firstOfSnapshot(timed("r", 1)), timed("c", 2))
	*s.logStart = 1
	s.rows("TRUNCATE t")
	s = s.expectRestartAt(1)
	s.write(timed("c", 2))
	s.expectStatus(takeSnapshot)
	s.write(firstOfSnapshot(timed("r", 3)))
	s.expectStatus("")
}

func TestOvertakenTruncateAfterRecordsHaveExpired(t *testing.T) {
	for _, c := range []struct {
		name   string
		age    time.Duration
		first  int // the time of the first remaining record, relative to the truncate
		status string
	}{
		{"recent truncate", 0, 1, ""},
		{"old truncate, and an older record remains", 24 * time.Hour, -1, ""},
		{"old truncate", 24 * time.Hour, 1, takeSnapshot},
	} {
		t.Run(c.name, func(t *testing.T) {
			at := int(time.Now().Add(-c.age).UnixMilli())
			s := newDatabase(t, "CREATE TABLE t (id bigint PRIMARY KEY)").open(replicate)
			ahead := s.sibling(1)
			remaining := []message{timed("c", at+c.first), timed("c", at+2)}
			ahead.write(timed("c", at-2), remaining[0], remaining[1])
			ahead.write(flat(1, "")) // the tombstone has a route of its own
			*s.logStart = 1
			s.write(timed("t", at))
			ahead = ahead.expectRestartAt(1)
			ahead.write(remaining...)
			ahead.expectStatus(c.status)
			s.expect("SELECT max(id) FROM t", fmt.Sprint([]int{at + 2}))
			s.write(firstOfSnapshot(timed("r", at+3)))
			ahead.expectStatus("")
		})
	}
}

func TestRecreatedTopicNeedsANewCopy(t *testing.T) {
	d := newDatabase(t, simpleTable)
	d.open(replicate).write(timed("c", 1))
	s := d.openAt(replicate, 2, connect.NoOffset)
	s.write(firstOfSnapshot(timed("r", 2)))
	s.expectStatus("run `TRUNCATE \"public\".\"t\"` and then")
	d.rows("TRUNCATE t")
	s = s.expectRestartAt(0)
	s.write(firstOfSnapshot(timed("r", 2)))
	s.expectStatus("")
	d.expect("SELECT id FROM t", "[2]")
}

func firstOfSlot(m message) message {
	m.header = exact.Snapshot
	m.headerValue = "shop.t"
	return m
}

func TestNewSlotFailsACopyUntilItIsSentAgain(t *testing.T) {
	s := newDatabase(t, "CREATE TABLE t (id bigint PRIMARY KEY)").open(replicate)
	s.write(firstOfSlot(timed("r", 1)), firstOfSlot(timed("r", 2)))
	s = s.expectRestartAt(2)
	s.write(firstOfSnapshot(timed("r", 3)))
	s.expectStatus("`DELETE FROM \"public\".\"t\"` and then `odradek connect snapshot db shop.t`")
	s.rows("DELETE FROM t")
	s.write(firstOfSnapshot(timed("r", int(time.Now().UnixMilli())+1)))
	s.expectStatus("")
}

func TestNewSlotIsClosedByATruncateButNotByARepeatedSnapshot(t *testing.T) {
	s := newDatabase(t, "CREATE TABLE t (id bigint PRIMARY KEY)").open(replicate)
	s.write(firstOfSlot(timed("r", 1)), firstOfSlot(timed("r", 2)))
	repeated := timed("r", int(time.Now().UnixMilli())+1)
	repeated.value = strings.Replace(repeated.value, `"source":{`, `"source":{"snapshot":"first",`, 1)
	s.write(repeated)
	s.expectStatus("started over")
	s.write(timed("t", 3))
	s.expectStatus("")
}

func TestNewSlotThatAnotherPartitionHasOvertaken(t *testing.T) {
	for between, want := range map[string]string{"DELETE FROM t": "", "SELECT": "started over"} {
		s := newDatabase(t, simpleTable).open(replicate)
		ahead := s.sibling(1)
		ahead.write(timed("r", 2))
		s.write(firstOfSlot(timed("r", 1)))
		s.rows(between)
		ahead.write(timed("r", 4))
		s.write(firstOfSlot(timed("r", 3)))
		s.expectStatus(want)
	}
}

func TestHarmlessNewSlots(t *testing.T) {
	otherSource := firstOfSlot(timed("r", 2))
	otherSource.value = strings.Replace(otherSource.value, `"db"`, `"other"`, 1)
	for _, c := range []struct {
		settings, between string
		first             message
	}{
		{"", "DELETE FROM t", firstOfSlot(timed("r", 2))},
		{"", "SELECT", firstOfSlot(timed("t", 2))},
		{"", "SELECT", otherSource},
		{"delete.enabled=false", "SELECT", firstOfSlot(timed("r", 2))},
	} {
		s := newDatabase(t, simpleTable+"; INSERT INTO t VALUES (9)").open(replicate + c.settings)
		s.write(firstOfSlot(timed("r", 1)))
		s.expectStatus("")
		s.rows(c.between)
		s.write(c.first)
		s.expectStatus("")
	}
}

func TestTruncatedTableWithARowIsReplayed(t *testing.T) {
	const partitioned = `CREATE TABLE t (id int PRIMARY KEY, v text) PARTITION BY RANGE (id);
		CREATE TABLE old PARTITION OF t FOR VALUES FROM (-9) TO (0);
		CREATE TABLE rest PARTITION OF t DEFAULT`
	for _, table := range []string{simpleTable, partitioned} {
		s := newDatabase(t, table).open(replicate)
		s.write(timed("c", 1))
		for _, harmless := range []string{"DROP TABLE IF EXISTS old", "VACUUM FULL t",
			"ALTER TABLE t ALTER v TYPE text USING v || ''", "ALTER TABLE t ADD r float DEFAULT random()"} {
			s.rows(harmless)
			s.expectStatus("")
		}
		for _, after := range []string{"", "ANALYZE t"} {
			s.rows("TRUNCATE t; INSERT INTO t VALUES (2)")
			s.rows(after + "; SELECT")
			s = s.expectRestartAt(0)
			s.write(timed("c", 1))
		}
	}
}

func TestDroppedColumnIsReportedUntilTheCopyDropsIt(t *testing.T) {
	row := func(after string) message {
		return flat(1, `{"op":"c","after":`+after+`,"source":{"connector":"postgresql"}}`)
	}
	s := newDatabase(t, simpleTable).open(replicate)
	s.write(row(`{"v":"a"}`))
	s.expectStatus("")
	s.now = time.UnixMilli(1)
	s.write(row(`{}`))
	s.followAdvice(s.expectStatus("no longer sends"))
	s.expectStatus("")
	s.write(row(`{}`))
	s.expect("TABLE t", "[1]")
}

func TestSnapshotCommand(t *testing.T) {
	for want, got := range map[string]string{
		"a.b public.t":        snapshotCommand("", origin{}, "a.b.public.t"),
		`db 's.it'\''s'`:      snapshotCommand("db", origin{Schema: "s", Table: "it's"}, "t"),
		"SOURCE SCHEMA.TABLE": snapshotCommand("", origin{}, "t"),
	} {
		if got != "`odradek connect snapshot "+want+"`" {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
