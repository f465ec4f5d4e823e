package engine_test

import (
	"hash/crc32"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/dev/testkit/suite"
	"odradek/streams"
)

// TestAdvice checks that following the manual and the errors gives the right results.
func TestAdvice(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"lost offsets of a later match": lostOffsetsOfMatch,
		"latest in an awaited topic":    latestInAwaitedTopic,
		"rolling edit of a pattern":     rollingEditOfPattern,
		"renamed empty repartition":     renamedEmptyRepartition,
		"moved keys":                    movedKeys,
		"repartitioned table":           repartitionedTable,
	})
}

func copyPattern(pattern string) *streams.Topology {
	t := streams.NewTopology("app")
	streams.FromPattern(t, pattern, streams.String, streams.String).
		To("out", streams.String, streams.String)
	return t
}

// awaitManifest waits for a revision that satisfies done, and is the latest.
func (f *fixture) awaitManifest(done func(revision string) bool) {
	for n := 1; ; n++ {
		if all := f.read(manifest.LogTopic("app"), n); done(string(all[len(all)-1].Value)) {
			return
		}
	}
}

func lostOffsetsOfMatch(f *fixture) {
	f.produce("lines", "k", "1")
	in := f.start(copyPattern("lines|in-.*"), streams.Config{})
	f.expectValues("out", "1")
	for _, topic := range []string{"in-a", "in-b"} {
		f.cluster.CreateTopic(topic, 1)
		f.produce(topic, "k", topic)
	}
	f.expectValues("out", "1", "in-a", "in-b")
	f.succeed(f.admin.DeleteTopic(f.Context(), "in-b"))
	f.awaitManifest(func(m string) bool {
		return strings.Contains(m, "in-a") && !strings.Contains(m, "in-b") &&
			!strings.Contains(m, "starts")
	})
	in.stop()
	f.succeed(f.admin.DeleteOffsets(f.Context(), "app", kadm.TopicsSet{"in-a": {0: {}}}))
	f.start(copyPattern("lines|in-.*"), streams.Config{}).expectIncompatible("offset of in-a-0")
}

func latestInAwaitedTopic(f *fixture) {
	t := copyPattern("in-.*")
	from(t, "lines").Merge(from(t, "awaited")).To("out", streams.String, streams.String)
	t.StartAtLatest()
	f.produce("lines", "k", "old")
	f.start(t, streams.Config{}).awaitLog("missing source topic")
	for _, topic := range []string{"in-a", "awaited"} {
		f.cluster.CreateTopic(topic, 1)
		f.produce(topic, "k", topic)
	}
	f.expectValues("out", "awaited", "in-a")
}

func rollingEditOfPattern(f *fixture) {
	f.cluster.CreateTopic("more", 1)
	f.produce("lines", "k", "1")
	old := f.start(copyPattern("line."), streams.Config{})
	f.expectValues("out", "1")
	f.start(copyPattern("line.|more"), streams.Config{}).awaitLog("assigned tasks")
	old.stop()
	f.produce("more", "k", "2")
	f.expectValues("out", "1", "2")
}

func renamedEmptyRepartition(f *fixture) {
	named := func(name string) *streams.Topology {
		t := streams.NewTopology("app")
		from(t, "lines").Repartition(name, 0).GroupByKey().Count(name).ToStream().
			To("out", streams.String, streams.Decimal)
		return t
	}
	f.produce("lines", "k", "")
	f.runUntil(named("a"), "out", "1")
	f.start(named("b"), streams.Config{}).
		expectIncompatible(`RenameStore("a", "b")`, `RenameRepartition("a", "b")`)

	t := named("b")
	t.RenameStore("a", "b")
	in := f.start(t, streams.Config{})
	f.produce("lines", "k", "")
	f.expectValues("out", "1", "2")
	if in.stop(); strings.Contains(in.log.String(), "offsets were reset") {
		f.Error("the instance recommends a needless reset")
	}
}

func movedKeys(f *fixture) {
	f.produce("lines", "k", "")
	f.runUntil(counting("a"), "a-out", "1")
	f.succeed(f.admin.CreatePartitions(f.Context(), 1, "lines"))
	f.start(counting("a"), streams.Config{}).expectIncompatible("add a Repartition step")
}

func byCRC(key []byte, count int32) int32 { return int32(crc32.ChecksumIEEE(key) % uint32(count)) }

// produceKeys writes enough keys to a topic with two partitions to establish a partitioner. It
// returns them, and each is also its record's value.
func (f *fixture) produceKeys(topic string, partition func([]byte, int32) int32) (keys []string) {
	var records []*kgo.Record
	for i := range 200 {
		keys = append(keys, strconv.Itoa(i))
		key := []byte(keys[i])
		records = append(records,
			&kgo.Record{Topic: topic, Partition: partition(key, 2), Key: key, Value: key})
	}
	client := f.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	suite.NoError(f, client.ProduceSync(f.Context(), records...).FirstErr())
	return keys
}

// lookUp writes the row of a table for each record of a stream to the topic out.
func lookUp(t *streams.Topology, s *streams.Stream[string, string], table, out string) {
	rows := streams.FromTable(t, table, "rows", streams.String, streams.String)
	streams.JoinTable(s, rows, "join", func(_, row string) string { return row }).
		To(out, streams.String, streams.String)
}

func repartitionedTable(f *fixture) {
	f.cluster.CreateTopic("table", 2)
	keys := f.produceKeys("table", byCRC)
	f.produceKeys("lines", gateway.Partition)
	t := streams.NewTopology("app")
	lookUp(t, from(t, "lines"), "table", "partial")
	f.start(t, streams.Config{}).expectError("followed by ToTable for a table")

	t = streams.NewTopology("second")
	lines := from(t, "lines").Repartition("lines", 0)
	rows := from(t, "table").Repartition("table", 0).ToTable("rows")
	streams.JoinTable(lines, rows, "join", func(_, row string) string { return row }).
		To("out", streams.String, streams.String)
	in := f.start(t, streams.Config{})
	f.expectValues("out", keys...)
	if in.stop(); strings.Contains(in.log.String(), "co-partitioned") {
		f.Error("the instance still doubts the inputs")
	}
}
