package engine_test

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/manifest"
	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/internal/engine"
)

func TestTimeOrder(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"exactly once":   func(f *fixture) { joinBacklog(f, streams.Config{Threads: 2}) },
		"at least once":  func(f *fixture) { joinBacklog(f, streams.Config{AtLeastOnce: true}) },
		"stuck writer":   stuckWriter,
		"arrival order":  arrivalOrder,
		"skewed clocks":  skewedClocks,
		"uneven writers": unevenWriters,
		"equal times":    equalTimes,
		"step opts out":  stepInArrivalOrder,
		"new loop":       newLoop,
		"adopted loop":   adoptedLoop,
		"skipped record": skippedRecord,
	})
}

// movedTableJoin joins "lines" with a table that passes through load and a repartition topic.
func movedTableJoin(f *fixture, load func(string) (string, error)) *streams.Topology {
	f.succeed(f.admin.CreateTopic(f.Context(), 3, 1, nil, "rows"))
	t := streams.NewTopology("app")
	lines := from(t, "lines")
	rows := streams.TryMapValues(from(t, "rows"), load).WithCodecs(streams.String, streams.String).
		Repartition("moved", 0).ToTable("rows")
	joinLines(lines, rows)
	return t
}

func joinLines(lines *streams.Stream[string, string], rows *streams.Table[string, string]) {
	streams.LeftJoinTable(lines, rows, "join", func(line string, row *string) string {
		return fmt.Sprint(row != nil && *row == line)
	}).To("out", streams.String, streams.String)
	rows.ToStream().To("updates", streams.String, streams.String)
}

func joinBacklog(f *fixture, config streams.Config) {
	joinRows(f, movedTableJoin(f, func(row string) (string, error) { return row, nil }), config, nil)
}

// A row precedes a line of the same time even without a repartition topic.
func equalTimes(f *fixture) {
	f.succeed(f.admin.CreateTopic(f.Context(), 2, 1, nil, "rows"))
	t := streams.NewTopology("app")
	lines := from(t, "lines")
	joinLines(lines, from(t, "rows").ToTable("rows"))
	joinRows(f, t, streams.Config{}, nil)
}

// The time of a record that fails must not delay the rows after it.
func skippedRecord(f *fixture) {
	topology := movedTableJoin(f, func(row string) (string, error) {
		_, err := strconv.Atoi(row)
		return row, err
	})
	bad := &kgo.Record{Topic: "rows", Key: []byte("0"), Value: []byte("bad"), Timestamp: time.Now()}
	joinRows(f, topology, streams.Config{OnError: streams.ErrorPolicy{Skip: true}}, []*kgo.Record{bad})
}

// joinRows appends a backlog to some records. Each line has the same timestamp as the version of
// the row that it must find.
func joinRows(
	f *fixture, topology *streams.Topology, config streams.Config, records []*kgo.Record,
) {
	start := time.Now().Add(-time.Hour)
	for i := range 200 {
		for _, topic := range []string{"rows", "lines"} {
			records = append(records, &kgo.Record{Topic: topic, Key: fmt.Append(nil, i%20),
				Value: fmt.Append(nil, i), Timestamp: start.Add(time.Duration(i) * time.Second)})
		}
	}
	suite.NoError(f, f.client.ProduceSync(f.Context(), records...).FirstErr())
	f.start(topology, config)
	for _, r := range f.read("out", 200) {
		if string(r.Value) != "true" {
			f.Fatalf("the line of %v has missed its row", r.Timestamp)
		}
	}
	if headers := f.read("updates", 1)[0].Headers; len(headers) > 0 {
		f.Errorf("the output has the headers %v", headers)
	}
}

func stuckWriter(f *fixture) {
	outage := errors.New("unavailable")
	var s steppedEngine
	s.start(f, movedTableJoin(f, func(row string) (string, error) {
		return row, streams.Transient(outage)
	}))
	f.produce("rows", "key", "1")
	f.produce("lines", "key", "1")
	s.until("the wait", func(v *engine.View) bool {
		return v.Retries > 2 && slices.ContainsFunc(v.Tasks, func(t engine.TaskStatus) bool {
			return strings.Contains(t.WaitingFor, "which writes topic app-moved-repartition")
		})
	})
	outage = nil
	s.process(3)
	if string(f.read("out", 1)[0].Value) != "true" {
		f.Error("the line has missed its row")
	}
	var commits, quietSteps int64
	s.until("the commits to end", func(v *engine.View) bool {
		quietSteps++
		if v.Commits != commits {
			commits = v.Commits
			quietSteps = 0
		}
		return quietSteps == 5
	})
}

func arrivalOrder(f *fixture) {
	topology := movedTableJoin(f, func(string) (string, error) {
		return "", streams.Transient(errors.New("unavailable"))
	})
	f.produce("rows", "key", "1")
	f.produce("lines", "key", "1")
	f.start(topology, streams.Config{ArrivalOrder: true})
	if string(f.read("out", 1)[0].Value) != "false" {
		f.Error("the line has found a row that was never loaded")
	}
}

// Under steady input, some row is always waiting for a watermark. Records with later times, in
// another input or another lane, must not wait until the rows' clock has reached them.
func skewedClocks(f *fixture) {
	f.succeed(f.admin.CreateTopic(f.Context(), 3, 1, nil, "rows"))
	seen := map[string]int{}
	note := func(_, value string) { seen[value]++ }
	t := streams.NewTopology("app")
	rows := from(t, "rows").Repartition("moved", 0).Peek(note).ToTable("rows")
	streams.LeftJoinTable(from(t, "lines").Peek(note), rows, "join",
		func(line string, _ *string) string { return line })
	var s steppedEngine
	s.start(f, t)
	client := f.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))
	put := func(partition int32, value string, at time.Time) {
		suite.NoError(f, client.ProduceSync(f.Context(), &kgo.Record{Topic: "rows", Key: []byte("key"),
			Partition: partition, Value: []byte(value), Timestamp: at}).FirstErr())
	}
	feedUntil := func(value string, count int) {
		s.until(value, func(*engine.View) bool {
			put(0, "old rows", time.Now().Add(-time.Hour))
			put(1, "old rows", time.Now().Add(-time.Hour))
			return seen[value] >= count
		})
	}
	feedUntil("old rows", 20)
	f.produce("lines", "key", "the line")
	feedUntil("the line", 1)
	put(2, "the new row", time.Now())
	feedUntil("the new row", 1)
}

// crossedJoins has two subtopologies, each of which waits for the output of the other.
func crossedJoins() *streams.Topology {
	t := streams.NewTopology("app")
	lines, rows := from(t, "lines"), from(t, "rows")
	first := func(value string, _ *string) string { return value }
	streams.LeftJoinTable(lines, rows.Repartition("rows", 0).ToTable("rows"), "a", first)
	streams.LeftJoinTable(rows, lines.Repartition("lines", 0).ToTable("lines"), "b", first)
	return t
}

// An application that is adopted with its state, as from a release, keeps time order too.
func adoptedLoop(f *fixture) {
	f.succeed(f.admin.CreateTopic(f.Context(), 2, 1, nil, "rows"))
	const warning = "tasks wait for their own output"
	accepted := crossedJoins()
	accepted.PreferOrder()
	f.produce("rows", "key", "1")
	in := f.start(accepted, streams.Config{})
	in.awaitLog(warning)
	f.read("app-rows-changelog", 1)
	in.stop()
	f.succeed(f.admin.DeleteTopic(f.Context(), manifest.LogTopic("app")))
	f.start(crossedJoins(), streams.Config{}).awaitLog(warning)
}

// A writer whose records are cheap must not run ahead, or its readers overflow.
func unevenWriters(f *fixture) {
	var s steppedEngine
	costs := []time.Duration{time.Millisecond, 100 * time.Microsecond}
	var processed [2]int
	var cheapProgress int // during 200 expensive records
	t := streams.NewTopology("app")
	from(t, "lines").Peek(func(_, value string) {
		partition := len(value)
		s.skew += costs[partition]
		processed[partition]++
		if partition == 1 && processed[0] > 50 && processed[0] <= 250 {
			cheapProgress++
		}
	}).Repartition("moved", 1).GroupByKey().Reduce("last", func(_, v string) string { return v })
	var records []*kgo.Record
	for i := range int64(4000) {
		for partition, value := range []string{"", "1"} {
			records = append(records, &kgo.Record{Topic: "lines", Partition: int32(partition),
				Key: []byte("key"), Value: []byte(value), Timestamp: time.UnixMilli(1 + i)})
		}
	}
	client := f.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	suite.NoError(f, client.ProduceSync(f.Context(), records...).FirstErr())
	s.start(f, t)
	s.until("the expensive records", func(*engine.View) bool { return processed[0] > 250 })
	if cheapProgress > 800 {
		f.Errorf("one writer has processed %d records while the other processed 200", cheapProgress)
	}
}

// A step that has opted out takes the records of one partition while another is stuck.
func stepInArrivalOrder(f *fixture) {
	t := streams.NewTopology("app")
	loaded := streams.TryMapValues(from(t, "lines"), func(line string) (string, error) {
		if line == "stuck" {
			return "", streams.Transient(errors.New("unavailable"))
		}
		return line, nil
	})
	loaded.ArrivalOrder().Repartition("moved", 0).GroupByKey().
		Reduce("last", func(_, v string) string { return v }).
		ToStream().To("out", streams.String, streams.String)
	client := f.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for partition, line := range []string{"stuck", "free"} {
		r := &kgo.Record{Topic: "lines", Partition: int32(partition), Key: []byte("key"),
			Value: []byte(line), Timestamp: time.UnixMilli(int64(1 + partition))}
		suite.NoError(f, client.ProduceSync(f.Context(), r).FirstErr())
	}
	f.start(t, streams.Config{})
	if got := string(f.read("out", 1)[0].Value); got != "free" {
		f.Errorf("the first result is %q", got)
	}
}

func newLoop(f *fixture) {
	f.succeed(f.admin.CreateTopic(f.Context(), 2, 1, nil, "rows"))
	f.start(crossedJoins(), streams.Config{}).expectError("call Topology.PreferOrder")
}
