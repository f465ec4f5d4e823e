package engine_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/state"
)

func TestErrors(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"missing broker and topic": waitsForBrokerAndTopic,
		"partition counts":         mismatchedPartitions,
		"another topology":         anotherTopology,
		"bad record":               badRecord,
		"malformed batch":          malformedBatch,
		"future timestamp":         futureTimestamp,
		"deleted changelog":        deletedChangelog,
		"offsets out of range":     offsetsOutOfRange,
		"faulty disk":              faultyDisk,
		"invalid configurations":   invalidConfigurations,
		"slow handler":             slowHandler,
		"maintenance":              maintenance,
		"unknown commit outcome":   unknownOutcome,
	})
}

func copyTopic(source string) *streams.Topology {
	t := streams.NewTopology("app")
	from(t, source).To("out", streams.String, streams.String)
	return t
}

func waitsForBrokerAndTopic(f *fixture) {
	first := f.start(copyTopic("later"), streams.Config{})
	first.awaitLog(`missing source topic \"later\"; create it`)
	first.stop()
	f.cluster.Stop(1)
	f.start(copyTopic("later"), streams.Config{}).awaitLog("check that a broker is running")
	f.cluster.Restart(1)
	f.cluster.CreateTopic("later", 1)
	f.produce("later", "k", "v")
	f.read("out", 1)
}

func mismatchedPartitions(f *fixture) {
	f.cluster.CreateTopic("users", 3)
	t := streams.NewTopology("app")
	users := streams.FromTable(t, "users", "users", streams.String, streams.String)
	streams.JoinTable(from(t, "lines"), users, "join", strings.Trim).
		To("out", streams.String, streams.String)
	f.start(t, streams.Config{}).expectError("must be co-partitioned")

	f.cluster.CreateTopic(changelogTopic, 5)
	f.start(wordCount(), streams.Config{}).expectError("has 5 partitions, but the topology needs 2")
	if topics, err := f.admin.ListTopics(f.Context()); len(topics) != 3 {
		f.Errorf("topics after the failed starts: %v, %v", topics.Names(), err)
	}
}

func anotherTopology(f *fixture) {
	f.start(wordCount(), streams.Config{}).awaitTasks(4, 0)
	f.start(copyTopic("lines"), streams.Config{SessionTimeout: 100 * time.Millisecond}).
		expectError("stop all running instances first")
	f.write(5)
	f.expectCounts()
}

func badRecord(f *fixture) {
	f.cluster.CreateTopic("numbers", 1)
	t := streams.NewTopology("app")
	streams.From(t, "numbers", streams.String, streams.Decimal).
		To("out", streams.String, streams.Decimal)
	for _, value := range []string{"1", "2", "three", "4"} {
		f.produce("numbers", "k", value)
	}
	err := f.start(t, streams.Config{}).wait()
	if r, ok := errors.AsType[*streams.RecordError](err); !ok || r.Offset != 2 {
		f.Fatalf("Run returned %v", err)
	}
	f.read("out", 2)

	in := f.start(t, streams.Config{OnError: streams.ErrorPolicy{DeadLetterTopic: "dead"}})
	in.awaitLog("sent a record to the dead-letter topic")
	next, dead := string(f.read("out", 3)[2].Value), string(f.read("dead", 1)[0].Value)
	if in.stop(); next != "4" || dead != "three" || in.Metrics().DeadLettered != 1 {
		f.Errorf("output %s, dead letter %s, metrics %+v", next, dead, in.Metrics())
	}
}

// brokenGzip is a compressor whose output cannot be decompressed.
type brokenGzip struct{}

func (brokenGzip) Compress(*bytes.Buffer, []byte, ...kgo.CompressFlag) (
	[]byte, kgo.CompressionCodecType,
) {
	return []byte("this text is not gzip"), kgo.CodecGzip
}

func malformedBatch(f *fixture) {
	f.cluster.CreateTopic("in", 1, "compressed.batch.validation=header")
	f.produce("in", "k", "before")
	suite.NoError(f, f.newClient(kgo.WithCompressor(brokenGzip{})).
		ProduceSync(f.Context(), &kgo.Record{Topic: "in", Value: make([]byte, 100)}).FirstErr())
	f.produce("in", "k", "after")
	f.start(copyTopic("in"), streams.Config{}).expectError("move the committed offset to 2")

	var past kadm.Offsets
	past.AddOffset("in", 0, 2, -1)
	suite.NoError(f, f.admin.CommitAllOffsets(f.Context(), "app", past))
	f.start(copyTopic("in"), streams.Config{})
	if got := string(f.read("out", 2)[0].Value); got != "before" {
		f.Errorf("the output starts with %q", got)
	}
}

func futureTimestamp(f *fixture) {
	f.cluster.CreateTopic("years", 1)
	f.produce("years", "k", "2200")
	f.produce("years", "k", "2020")
	years := func(t *streams.Topology) *streams.Stream[string, int64] {
		return streams.From(t, "years", streams.String, streams.Decimal,
			streams.EventTime(func(_ string, year int64) time.Time {
				return time.Date(int(year), 1, 1, 0, 0, 0, 0, time.UTC)
			}))
	}
	t := streams.NewTopology("app")
	hours := streams.TumblingWindows(time.Hour).Grace(0)
	streams.WindowedBy(years(t).GroupByKey(), hours).Count("hourly")
	in := f.start(t, streams.Config{})
	in.awaitLog("does not advance stream time")
	in.awaitLog("event_time=2200-01-01")

	t = streams.NewTopology("copy")
	years(t).To("out", streams.String, streams.Decimal)
	f.start(t, streams.Config{}).expectError("INVALID_TIMESTAMP")
}

func deletedChangelog(f *fixture) {
	config := streams.Config{StateDir: f.TempDir()}
	f.write(10)
	in := f.start(wordCount(), config)
	f.expectCounts()
	in.stop()
	f.succeed(f.admin.DeleteTopic(f.Context(), changelogTopic))
	f.start(wordCount(), config).expectError("was deleted, so its data is lost")

	f.succeed(f.admin.DeleteGroup(f.Context(), "app"))
	f.succeed(f.admin.DeleteTopics(f.Context(), changelogTopic, repartition, "counts"))
	f.start(wordCount(), config).awaitLog("discarding local state")
	f.expectCounts()
}

func offsetsOutOfRange(f *fixture) {
	at := func(offset int64) (o kadm.Offsets) {
		o.AddOffset("in", 0, offset, -1)
		return o
	}
	f.cluster.CreateTopic("in", 1)
	f.produce("in", "k", "deleted")
	f.produce("in", "k", "kept")
	suite.NoError(f, f.admin.CommitAllOffsets(f.Context(), "app", at(9)))
	f.start(copyTopic("in"), streams.Config{}).expectError("ends at 2, before the committed offset 9")

	suite.NoError(f, f.admin.CommitAllOffsets(f.Context(), "app", at(0)))
	f.succeed(f.admin.DeleteRecords(f.Context(), at(1)))
	f.start(copyTopic("in"), streams.Config{}).expectError("the offsets 0 to 0 of in-0")
}

// faultyBackend fails the next write with the error in fault.
type faultyBackend struct {
	state.Store
	fault *atomic.Pointer[error]
}

func (b faultyBackend) Open(at state.Location) (s state.Store, err error) {
	b.Store, err = state.Memory{}.Open(at)
	return b, err
}

func (b faultyBackend) Apply(changes []state.Change, c state.Checkpoint) error {
	if err := b.fault.Swap(nil); err != nil {
		return *err
	}
	return b.Store.Apply(changes, c)
}

func faultyDisk(f *fixture) {
	var fault atomic.Pointer[error]
	config := streams.Config{Backend: faultyBackend{fault: &fault}, StateDir: f.TempDir()}
	fault.Store(new(error(syscall.ENOSPC)))
	f.write(10)
	f.start(wordCount(), config).expectError("check the free space")

	in := f.start(wordCount(), config)
	in.awaitTasks(4, 0)
	fault.Store(&state.ErrCorrupt)
	f.write(11)
	in.awaitLog("corrupt local state")
	f.write(12)
	f.expectCounts()
}

func invalidConfigurations(f *fixture) {
	expect := func(text string) func(any, error) {
		return func(_ any, err error) {
			if err == nil || !strings.Contains(err.Error(), text) {
				f.Errorf("got %v, want an error with %q", err, text)
			}
		}
	}
	expect("NewTopology")(streams.NewApp(nil, streams.Config{}))
	expect("Config.Threads -1")(streams.NewApp(wordCount(), streams.Config{Threads: -1}))
	expect("100ns; use 1ms")(streams.NewApp(wordCount(), streams.Config{CommitInterval: 100}))

	file := filepath.Join(f.TempDir(), "file")
	suite.NoError(f, os.WriteFile(file, nil, 0o600))
	in := f.start(wordCount(), streams.Config{StateDir: file})
	in.expectError("set Config.StateDir")
	expect("already been run")(nil, in.Run(f.Context()))
	expect(`use one of ["counts"]`)(streams.QueryStore[string, int64](in.App, "count"))
	expect("from string to int;")(streams.QueryStore[string, int](in.App, "counts"))

	f.start(wordCount(), streams.Config{ClientOptions: []kgo.Opt{kgo.TransactionalID("mine")}}).
		expectError("remove kgo.TransactionalID")
	f.cluster.CreateTopic("out", 1, "max.message.bytes=100")
	f.write(100)
	f.start(copyTopic("lines"), streams.Config{}).expectError("max.message.bytes")
}
