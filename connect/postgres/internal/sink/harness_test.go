package sink

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"
	"time"

	"odradek/connect"
	"odradek/connect/internal/extension"
	"odradek/connect/internal/pipeline"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
)

var (
	server    *testserver.PostgresServer
	databases int
)

func TestMain(m *testing.M) {
	if testserver.Enabled() {
		var err error
		if server, err = testserver.StartPostgres(); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		defer server.Close()
	}
	restoreGrace = 0
	m.Run()
}

// database is a test's own database.
type database struct {
	*testing.T
	name string
	// logStart is the log start offset of every partition.
	logStart *int64
}

type fakeWorker struct {
	extension.WorkerEvidence
	logStart *int64
}

func (fakeWorker) Witness(connect.TopicPartition, int64) string { return "" }

func (w fakeWorker) LogStart(connect.TopicPartition) (int64, error) { return *w.logStart, nil }

func newDatabase(t *testing.T, setup string) database {
	if server == nil {
		t.Skip("needs PostgreSQL; run `make connectors` or set ODRADEK_TEST_SERVERS=1")
	}
	databases++
	d := database{t, fmt.Sprint("test", databases), new(int64)}
	database{T: t, name: "postgres"}.rows("CREATE DATABASE " + d.name)
	d.rows(setup)
	return d
}

func (d database) rows(sql string) [][]string {
	d.Helper()
	rows, err := server.Query(d.Context(), d.name, sql)
	suite.NoError(d, err)
	return rows
}

func (d database) expect(sql, want string) {
	d.Helper()
	if got := fmt.Sprint(d.rows(sql)); got != "["+want+"]" {
		d.Errorf("%s\n got %s\nwant [%s]", sql, got, want)
	}
}

func expectError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Errorf("got the error %v, want one with %q", err, part)
	}
}

// properties parses NAME=VALUE pairs separated by white space.
func properties(text string) map[string]string {
	values := map[string]string{}
	for pair := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(pair, "=")
		values[name] = value
	}
	return values
}

const (
	replicate   = "insert.mode=upsert primary.key.mode=record_key "
	withSchemas = "key.converter.schemas.enable=true value.converter.schemas.enable=true "
)

// runningSink is an open sink that has one partition, by default t-0, and uses JSON converters.
type runningSink struct {
	database
	sink     *sink
	pipeline *pipeline.Pipeline
	next     int64
	now      time.Time // the timestamp of records
	rejected []string
	settings string
	failed   map[string]error   // the parts in the task's status
	group    connect.SinkOffset // the last one committed
}

var partition = connect.TopicPartition{Topic: "t"}

func (d database) open(settings string) *runningSink {
	return d.openAt(settings, 1, connect.NoOffset)
}

func (d database) openAt(settings string, topicID byte, groupOffset int64) *runningSink {
	d.Helper()
	r := d.connect(settings)
	suite.NoError(d, r.resume(
		connect.SinkOffset{TopicPartition: partition, TopicID: [16]byte{topicID}, Offset: groupOffset}))
	return r
}

// sibling opens another task of the connector, for another partition of t.
func (r *runningSink) sibling(partition int32) *runningSink {
	r.Helper()
	other, group := r.connect(r.settings), connect.SinkOffset{TopicID: r.group.TopicID}
	group.Topic, group.Partition = "t", partition
	suite.NoError(r, other.resume(group))
	return other
}

// connect returns a sink that is yet to be resumed.
func (d database) connect(settings string) *runningSink {
	d.Helper()
	values := properties(`name=test connector.class=postgres-sink topics=t
		key.converter=org.apache.kafka.connect.json.JsonConverter key.converter.schemas.enable=false
		value.converter=org.apache.kafka.connect.json.JsonConverter value.converter.schemas.enable=false
		value.converter.replace.null.with.default=false connection.url=` + server.URL(d.name))
	maps.Copy(values, properties(settings))
	spec, err := pipeline.Parse(Plugin(), values, nil)
	suite.NoError(d, err)
	task, err := connect.Plugin{}.NewTask(spec.Name, nil)
	suite.NoError(d, err)
	task.Config, task.Tolerant = spec.Config, spec.Errors.Tolerate
	opened, err := open(d.Context(), task)
	suite.NoError(d, err)
	d.Cleanup(func() { opened.Close() })
	r := &runningSink{database: d, sink: opened.(*sink), pipeline: spec.New(), settings: settings}
	r.sink.UseWorker(fakeWorker{logStart: d.logStart})
	r.failed = map[string]error{}
	task.OnPart = func(part string, cause error) {
		r.failed[part] = cause
		if cause == nil {
			delete(r.failed, part)
		}
	}
	task.Reject = func(record connect.SinkRecord, cause error) error {
		err := fmt.Errorf("%s: %w", record.Origin, cause)
		if r.rejected = append(r.rejected, err.Error()); spec.Errors.Tolerate {
			return nil
		}
		return err
	}
	task.Commit = func(offsets []connect.SinkOffset) error {
		r.group = offsets[0]
		return nil
	}
	return r
}

func (r *runningSink) resume(group connect.SinkOffset) error {
	at := []connect.SinkOffset{group}
	err := r.sink.Resume(r.Context(), at)
	r.group, r.next = group, max(at[0].Offset, 0)
	if at[0].Offset < 0 {
		r.next = *r.logStart
	}
	return err
}

// restart replaces the sink with one that resumes from the group's offset.
func (r *runningSink) restart() (*runningSink, error) {
	r.sink.Close()
	next := r.connect(r.settings)
	return next, next.resume(r.group)
}

// checkpoint does the sink's periodic work at once, and commits its offset.
func (r *runningSink) checkpoint() error {
	r.sink.audited, r.sink.retrier.next = time.Time{}, time.Time{}
	consumed := r.group
	consumed.Offset = r.next
	offsets, err := r.sink.Checkpoint(r.Context(), []connect.SinkOffset{consumed}, false)
	if len(offsets) > 0 {
		r.group = offsets[0]
	}
	return err
}

// expectStatus checks that the status has one failure that contains a text, or none for "".
func (r *runningSink) expectStatus(part string) (cause error) {
	r.Helper()
	r.rows("UPDATE " + waitingTable + " SET since = since - interval '1 minute'")
	suite.NoError(r, r.checkpoint())
	for _, cause = range r.failed {
		expectError(r.T, cause, part)
	}
	if len(r.failed) != min(len(part), 1) {
		r.Errorf("got the failures %v, want %q", r.failed, part)
	}
	return cause
}

// expectStop checks that err stops one topic, and whether it needs an operator.
func (r *runningSink) expectStop(err error, halts bool, part string) {
	r.Helper()
	expectError(r.T, err, part)
	if _, halted := errors.AsType[*connect.HaltError](err); !causedByTopic(err) || halted != halts {
		r.Errorf("wrong kind of error: %#v", err)
	}
}

// followAdvice runs the statement in an error message.
func (d database) followAdvice(err error) {
	d.Helper()
	parts := strings.Split(fmt.Sprint(err), "`")
	if len(parts) != 3 {
		d.Fatalf("no statement in %v", err)
	}
	d.rows(parts[1])
}

// message is a record in JSON. An empty key or value stands for null. The topic defaults to "t".
type message struct{ topic, key, value, header, headerValue string }

func (r *runningSink) try(messages ...message) error {
	r.Helper()
	records := make([]connect.SinkRecord, len(messages))
	for i, m := range messages {
		records[i].Origin = connect.Origin{TopicPartition: r.group.TopicPartition, Offset: r.next,
			Key: append([]byte(nil), m.key...), Value: append([]byte(nil), m.value...),
			Time: r.now, Headers: []connect.Header{{Key: m.header, Value: []byte(m.headerValue)}}}
		r.next++
		_, err := r.pipeline.Decode(r.Context(), &records[i])
		suite.NoError(r, err)
		if m.topic != "" {
			records[i].Topic = m.topic
		}
	}
	return r.sink.Write(r.Context(), records)
}

func (r *runningSink) write(messages ...message) {
	r.Helper()
	suite.NoError(r, r.try(messages...))
}

func flat(id int, value string) message {
	return message{key: fmt.Sprintf(`{"id":%d}`, id), value: value}
}

func event(op string, id int, after string) message {
	return flat(id, fmt.Sprintf(
		`{"op":%q,"after":%s,"source":{"schema":"shop","table":"t","lsn":1}}`, op, after))
}
