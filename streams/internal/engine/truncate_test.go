package engine_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/streams"
)

func TestTruncatedInput(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"table":        truncatedTable,
		"global table": truncatedGlobalTable,
	})
}

// truncate writes a truncate event to a compacted topic, and returns the time that follows it.
func (f *fixture) truncate(topic string) time.Time {
	at := time.Now().Add(time.Millisecond)
	r := &kgo.Record{Topic: topic, Key: []byte{}, Value: []byte{}, Timestamp: at,
		Headers: []kgo.RecordHeader{{Key: "__odradek.truncate"}}}
	suite.NoError(f, f.client.ProduceSync(f.Context(), r).FirstErr())
	next := at.Add(time.Millisecond)
	f.await("the next millisecond", func() bool { return time.Now().After(next) })
	return next
}

// produceOldRows fills the partitions of the topic rows.
func (f *fixture) produceOldRows() {
	f.cluster.CreateTopic("rows", 3)
	f.compact("rows")
	for _, key := range []string{"a", "b", "c", "d", "e"} {
		f.produce("rows", key, "old")
	}
}

func truncatedTable(f *fixture) {
	f.produceOldRows()
	start := f.truncate("rows")
	f.produce("rows", "a", "new")
	copyRows := func(id string) *streams.Topology {
		t := streams.NewTopology(id)
		from(t, "rows").ToTable("rows").ToStream().To(id+"-out", streams.String, streams.String)
		return t
	}
	for range 2 {
		f.start(copyRows("app"), streams.Config{}).expectError("StartAtTime")
	}
	t := copyRows("reset")
	t.StartAtTime(start, "rows")
	f.runUntil(t, "reset-out", "new")
}

func truncatedGlobalTable(f *fixture) {
	f.produceOldRows()
	f.cluster.CreateTopic("in", 1)
	t := streams.NewTopology("app")
	rows := streams.FromGlobalTable(t, "rows", "all", streams.String, streams.String)
	key := func(key, _ string) string { return key }
	row := func(_, row string) string { return row }
	streams.JoinGlobal(from(t, "in"), rows, key, row).To("out", streams.String, streams.String)
	config := streams.Config{StateDir: f.TempDir()}
	join := func(config streams.Config, want ...string) {
		for _, key := range []string{"b", "a"} {
			f.produce("in", key, "")
		}
		in := f.start(t, config)
		f.expectValues("out", want...)
		in.stop()
	}
	join(config, "old", "old")
	start := f.truncate("rows")
	f.produce("rows", "a", "new")
	for range 2 {
		f.start(t, config).expectError("StartAtTime")
	}
	t.StartAtTime(start, "all")
	join(config, "old", "old", "new")
	join(config, "old", "old", "new", "new")
	join(streams.Config{}, "old", "old", "new", "new", "new")
}
