package sink

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"odradek/connect"
	"odradek/connect/internal/extension"
	"odradek/dev/testkit/suite"
)

// backUp returns a function that restores the database's present contents.
func (d database) backUp() func() {
	dump, err := server.Tool("pg_dump", "-d", server.URL(d.name)).Output()
	suite.NoError(d, err)
	return func() {
		d.rows("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
		psql := server.Tool("psql", "-v", "ON_ERROR_STOP=1", "-d", server.URL(d.name))
		psql.Stdin = bytes.NewReader(dump)
		suite.NoError(d, psql.Run())
	}
}

func (r *runningSink) expectRestartAt(offset int64) *runningSink {
	r.Helper()
	next, err := r.restart()
	if suite.NoError(r, err); next.next != offset {
		r.Fatalf("resumed at %d, want %d", next.next, offset)
	}
	return next
}

func TestRestores(t *testing.T) {
	d := newDatabase(t, simpleTable)
	beforeOffsetsTable := d.backUp()
	d.open("name=other")
	beforePartition := d.backUp()
	s := d.open("pk.mode=record_key")
	beforeRecords := d.backUp()
	s.next = 5 // the log start offset
	s.write(flat(5, "{}"))
	for i, restore := range []func(){d.backUp(), beforeRecords, beforePartition, beforeOffsetsTable} {
		s.write(flat(6, "{}"), flat(7, "{}"))
		suite.NoError(d, s.checkpoint())
		restore()
		expectError(t, s.checkpoint(), offsetsTable)
		s = s.expectRestartAt(max(6-int64(i), 5))
	}

	d.rows("INSERT INTO t VALUES (5)") // as if the backup had omitted only the sink's tables
	for range 2 {
		suite.NoError(d, s.checkpoint())
		s.expectStop(s.try(flat(5, "{}")), true, "may repeat the rows")
		s = s.expectRestartAt(5)
	}
}

func TestResumeDecisions(t *testing.T) {
	group := func(start ...int64) connect.SinkOffset {
		o := connect.SinkOffset{Offset: 9, Metadata: "of another program"}
		if start != nil {
			o.Metadata = toJSON(mark{&start[0]})
		}
		return o
	}
	latest := connect.SinkOffset{Offset: 9, Initial: true}
	for name, c := range map[string]struct {
		resumption
		want string // for inserts with coordinates as the key, and for upserts
	}{
		"takeover from Java": {resumption{group: group(), offset: noRow}, "[9 9]"},
		"upgrade":            {resumption{group: group(), offset: 7, inherited: true}, "[7 7]"},
		"restore, upgrade":   {resumption{group: group(), offset: noRow, inherited: true}, "[halt 0]"},
		"takeover, restore":  {resumption{group: group(startUnknown), offset: noRow}, "[halt 0]"},
		"deleted offset":     {resumption{group: group(3), offset: noRow, routed: true}, "[halt 3]"},
		"upgrade, latest":    {resumption{group: latest, offset: noRow, inherited: true}, "[9 9]"},
		"idle, latest":       {resumption{group: latest, offset: -1, inherited: true}, "[9 9]"},
		"empty backup":       {resumption{group: group(), offset: -1, inherited: true}, "[-1 -1]"},
		"new topic":          {resumption{offset: 4, recreated: true}, "[halt 0]"},
		"old topic's backup": {resumption{group: group(0), offset: 4, recreated: true}, "[halt halt]"},
		"new topic, restore": {resumption{group: group(startDeleted), offset: noRow}, "[halt halt]"},
	} {
		got := []any{"halt", "halt"}
		for i, o := range []*options{{mode: insertRow, keyMode: "kafka"}, {mode: upsertRow}} {
			if p, err := c.decide(o); err == nil {
				got[i] = p.Offset
			}
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

func TestResumeNamesTheLastRecordUntilOffsetsAreAltered(t *testing.T) {
	d := newDatabase(t, simpleTable)
	s := d.open(replicate)
	s.write(flat(1, "{}"))
	s.now = time.UnixMilli(77)
	s.write(flat(2, "{}"), flat(3, "{}"))
	for _, want := range []connect.SinkOffset{{LastOffset: 2, LastTime: s.now}, {}} {
		got := []connect.SinkOffset{s.group}
		suite.NoError(d, d.connect(replicate).sink.Resume(t.Context(), got))
		if got[0].LastOffset != want.LastOffset || !got[0].LastTime.Equal(want.LastTime) {
			t.Fatalf("got offset %d at %v", got[0].LastOffset, got[0].LastTime)
		}
		suite.NoError(d, alterOffsets(t.Context(), s.sink.task, got))
	}
}

type offsetWitness struct{ extension.WorkerEvidence }

func (offsetWitness) Witness(_ connect.TopicPartition, next int64) string { return toJSON(next) }

func TestWitnessCoversFilteredRecordsUntilOffsetsAreAltered(t *testing.T) {
	s := newDatabase(t, simpleTable).open(replicate)
	s.sink.UseWorker(offsetWitness{})
	s.write(flat(1, "{}"))
	s.next = 5
	suite.NoError(t, s.checkpoint())
	for _, want := range []string{"5", ""} {
		s = suite.Must(s.restart())
		if got := s.sink.StoredWitness(partition); got != want {
			t.Fatalf("got %q, want %q", got, want)
		}
		suite.NoError(t, alterOffsets(t.Context(), s.sink.task, []connect.SinkOffset{s.group}))
	}
}

func TestSecondDeployment(t *testing.T) {
	d := newDatabase(t, simpleTable)
	deploy := func(deployment string, topicID byte) (*runningSink, error) {
		s := d.connect(replicate)
		s.sink.task.Deployment = deployment
		return s, s.resume(connect.SinkOffset{TopicPartition: partition, TopicID: [16]byte{topicID}})
	}
	first, err := deploy("run", 1)
	suite.NoError(d, err)
	first.write(flat(1, "{}"))
	second, err := deploy("elsewhere", 2)
	second.expectStop(err, true, "another Kafka cluster")
	first.write(flat(2, "{}"))
	_, moved := deploy("worker", 1)
	_, recreated := deploy("worker", 3)
	suite.NoError(d, moved, recreated)
	suite.NoError(d, alterOffsets(t.Context(), second.sink.task, []connect.SinkOffset{second.group}))
	_, err = deploy("elsewhere", 2)
	suite.NoError(d, err)
}

const detectAll = "table.loss.detection.enabled=true"

func TestEmptiedTables(t *testing.T) {
	const partitioned = `CREATE TABLE t (id int PRIMARY KEY) PARTITION BY RANGE (id);
		CREATE TABLE rest PARTITION OF t DEFAULT`
	for _, table := range []string{simpleTable, partitioned} {
		d := newDatabase(t, table)
		staging, replica := d.open(replicate+"name=staging"), d.open(replicate)
		replica.write(event("c", 1, "{}"))
		d.rows("VACUUM FULL t")
		suite.NoError(d, replica.checkpoint())
		staging.write(flat(2, "{}"))
		replica.write(event("c", 3, "{}"))
		d.rows("ANALYZE t")
		d.rows("TRUNCATE t")
		staging.write(flat(4, "{}"))
		suite.NoError(d, staging.checkpoint())
		expectError(t, replica.checkpoint(), extension.ErrRewound.Error())
	}
}

func TestWaitingRowDoesNotHideATruncation(t *testing.T) {
	d := newDatabase(t, family)
	s := d.open(replicate)
	s.write(event("c", 1, "{}"), event("c", 2, `{"p":1}`))
	d.rows("TRUNCATE t; INSERT INTO p VALUES (1)")
	s.sink.retrier.next = time.Time{}
	suite.NoError(d, s.sink.retrier.retry(t.Context()))
	expectError(t, s.checkpoint(), extension.ErrRewound.Error())
}

func TestDumpWithoutTheTable(t *testing.T) {
	d := newDatabase(t, "")
	s := d.open(replicate + "auto.create=true")
	s.write(flat(1, "{}"))
	d.rows("DROP TABLE t")
	d.backUp()()
	s.expectRestartAt(0).write(flat(1, "{}"))
}

func TestLostTablesAreReplayed(t *testing.T) {
	d := newDatabase(t, "")
	s := d.open(replicate + "auto.create=true truncate.enabled=true " + detectAll)
	other := s.sibling(1)
	for _, loss := range []string{"DROP TABLE t", "TRUNCATE t", "DROP TABLE t;" + simpleTable,
		"ALTER TABLE t RENAME TO old; CREATE TABLE t (LIKE old INCLUDING ALL)"} {
		s.write(flat(1, "{}"))
		other.write(flat(2, "{}"))
		d.rows("VACUUM FULL")
		suite.NoError(d, s.checkpoint())
		s.write(flat(1, "{}"))
		d.rows(loss)
		expectError(t, s.try(flat(3, "{}")), extension.ErrRewound.Error())
		s = s.expectRestartAt(0)
		s.write(flat(1, "{}"))
		expectError(t, other.checkpoint(), extension.ErrRewound.Error())
		other = other.expectRestartAt(0)
	}
	other.write(event("t", 0, "null"))
	suite.NoError(d, s.checkpoint())
	d.rows("DROP TABLE t")
	s.expectRestartAt(0)
}

func TestLostTableHaltsInserts(t *testing.T) {
	d := newDatabase(t, simpleTable)
	s := d.open("pk.mode=record_key " + detectAll)
	s.write(flat(1, "{}"))
	suite.NoError(d, s.checkpoint())
	d.rows("TRUNCATE t")
	s.expectStop(s.checkpoint(), true, "only upserts are replayed")
	d.rows("INSERT INTO t VALUES (2)")
	s, err := s.restart()
	s.expectStop(err, true, "offsets alter test FILE")
	suite.NoError(d, alterOffsets(t.Context(), s.sink.task, []connect.SinkOffset{s.group}))
	s.expectRestartAt(1).write(flat(3, "{}"))
	d.rows("DROP TABLE t;" + simpleTable)
	d.open("pk.mode=record_key table.loss.detection.enabled=false").write(flat(2, "{}"))
}

func TestRetiredTableIsNotALoss(t *testing.T) {
	d := newDatabase(t, "")
	s := d.open("auto.create=true")
	monday, tuesday := on("monday", flat(1, `{"v":1}`)), on("tuesday", flat(1, `{"v":1}`))
	s.write(monday, tuesday)
	d.rows("DROP TABLE monday")
	suite.NoError(d, s.checkpoint())
	s.write(tuesday)
	s.expectStop(s.try(monday), true, "was dropped")
}

func TestUserWithOnlyTheTablesOfRelease03(t *testing.T) {
	d := newDatabase(t, simpleTable+"CREATE SCHEMA other; CREATE TABLE other.u (id int)")
	for _, own := range ownTables[:2] {
		d.rows("CREATE TABLE " + own.name + " (" + own.columns + ")")
	}
	d.rows(fmt.Sprintf(`CREATE USER %[1]s PASSWORD 'p'; GRANT INSERT ON t, other.u TO %[1]s;
		GRANT ALL ON %s, %s TO %[1]s; GRANT USAGE ON SCHEMA other TO %[1]s;
		INSERT INTO %[2]s VALUES ('test', 't', 0, '', 4)`, d.name, offsetsTable, keyChangesTable))
	s := d.open(fmt.Sprintf("connection.url=postgres://%[1]s:p@127.0.0.1:%d/%[1]s", d.name, server.Port))
	other := message{topic: "other.u", value: `{"id":1}`}
	s.write(flat(1, `{"id":1}`), other)
	d.expect("SELECT next_offset FROM "+offsetsTable, "[6]")
	d.rows("REVOKE USAGE ON SCHEMA other FROM " + d.name)
	suite.NoError(d, s.checkpoint())
	s.expectStop(s.try(other), false, "permission denied")
}
