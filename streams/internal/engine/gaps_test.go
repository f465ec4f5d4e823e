package engine_test

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/manifest"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
	"odradek/streams"
	"odradek/streams/internal/engine"
)

// The tests of cmd/odradek run the remedies.
func TestDeletedInput(t *testing.T) {
	scenarios(t, map[string]func(*fixture){
		"while down":       deletedWhileDown,
		"while lagging":    deletedWhileLagging,
		"only markers":     deletedMarkers,
		"start of a table": deletedStartOfTable,
	})
}

func TestDeletedInputOfOtherReaders(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"before the first commit": deletedBeforeFirstCommit,
		"new partition":           deletedInNewPartition,
		"global table":            deletedInGlobalTable,
		"repartition topic":       deletedInRepartitionTopic,
	})
}

// purge deletes all records of a topic.
func (f *fixture) purge(topic string) {
	f.Helper()
	ends, err := f.admin.ListEndOffsets(f.Context(), topic)
	suite.NoError(f, err)
	deleted, err := f.admin.DeleteRecords(f.Context(), ends.Offsets())
	suite.NoError(f, errors.Join(err, deleted.Error()))
}

func (f *fixture) compact(topic string) {
	f.Helper()
	policy := []kadm.AlterConfig{{Name: "cleanup.policy", Value: new("compact")}}
	f.succeed(f.admin.AlterTopicConfigs(f.Context(), policy, topic))
}

// What was deleted before the first deployment is no loss to a stream.
func deletedWhileDown(f *fixture) {
	f.cluster.CreateTopic("in", 1)
	f.produce("in", "k", "old")
	f.purge("in")
	f.produce("in", "k", "first")
	f.runUntil(copyTopic("in"), "out", "first")
	f.produce("in", "k", "lost")
	f.purge("in")
	for range 2 {
		f.start(copyTopic("in"), streams.Config{}).expectError("the offsets 2 to 2 of in-0")
	}
}

// stepUntilStopped steps an engine until it fails, and expects an incompatible change.
func (s *steppedEngine) stepUntilStopped() {
	s.f.Helper()
	var err error
	s.f.await("the engine to stop", func() bool {
		err = s.engine.Step()
		return err != nil
	})
	if !errors.Is(err, streams.ErrIncompatible) {
		s.f.Fatalf("the engine stopped with %v", err)
	}
}

func deletedWhileLagging(f *fixture) {
	f.cluster.CreateTopic("in", 1)
	f.produce("in", "k", "first")
	var s steppedEngine
	s.start(f, copyTopic("in"))
	s.process(1)
	for range 20 { // more than the reader fetches ahead
		f.produce("in", "k", "lost")
	}
	f.purge("in")
	s.stepUntilStopped()
}

func deletedMarkers(f *fixture) {
	f.cluster.CreateTopic("in", 1)
	producer := f.newClient(kgo.TransactionalID("producer"))
	commit := func(value string) {
		suite.NoError(f, producer.BeginTransaction())
		r := &kgo.Record{Topic: "in", Value: []byte(value)}
		suite.NoError(f, producer.ProduceSync(f.Context(), r).FirstErr())
		suite.NoError(f, producer.EndTransaction(f.Context(), kgo.TryCommit))
	}
	commit("first")
	f.runUntil(copyTopic("in"), "out", "first")
	f.purge("in")
	commit("second")
	f.runUntil(copyTopic("in"), "out", "first", "second")
}

func deletedStartOfTable(f *fixture) {
	f.cluster.CreateTopic("in", 1)
	f.produce("in", "k", "lost")
	f.purge("in")
	t := streams.NewTopology("app")
	from(t, "in").Repartition("moved", 0).ToTable("rows").
		ToStream().To("out", streams.String, streams.String)
	for range 2 {
		f.start(t, streams.Config{}).expectError(`a table must be built from topic "in"`)
	}
	f.produce("in", "k", "again")
	f.compact("in")
	f.runUntil(t, "out", "again")
}

func deletedBeforeFirstCommit(f *fixture) {
	f.cluster.CreateTopic("in", 1)
	f.produce("in", "k", "lost")
	var s steppedEngine
	s.start(f, copyTopic("in"))
	s.until("the manifest", func(*engine.View) bool {
		ends, err := f.admin.ListEndOffsets(f.Context(), "app-streams-manifest")
		return err == nil && ends["app-streams-manifest"][0].Offset > 0
	})
	f.purge("in")
	s.stepUntilStopped()
}

func deletedInNewPartition(f *fixture) {
	f.cluster.CreateTopic("in", 1)
	f.produce("in", "k", "first")
	f.runUntil(copyTopic("in"), "out", "first")
	f.succeed(f.admin.UpdatePartitions(f.Context(), 2, "in"))
	f.produceTo("in", 1, "lost")
	f.purge("in")
	f.start(copyTopic("in"), streams.Config{}).expectError("the offsets 0 to 0 of in-1")
}

func deletedInGlobalTable(f *fixture) {
	f.cluster.CreateTopic("rows", 1)
	f.produce("rows", "k", "kept")
	t := streams.NewTopology("app")
	rows := streams.FromGlobalTable(t, "rows", "rows", streams.String, streams.String)
	key := func(key, _ string) string { return key }
	row := func(_, row string) string { return row }
	streams.JoinGlobal(from(t, "lines"), rows, key, row).To("out", streams.String, streams.String)
	config := streams.Config{StateDir: f.TempDir()}
	join := func(want ...string) {
		f.produce("lines", "k", "")
		in := f.start(t, config)
		f.expectValues("out", want...)
		in.stop()
	}
	join("kept")
	f.purge("rows")
	join("kept", "kept")

	const stop = `a table must be built from topic "rows"`
	f.start(t, streams.Config{}).expectError(stop)
	f.produce("rows", "other", "lost")
	f.purge("rows")
	f.start(t, config).expectError(stop)
	f.produce("rows", "k", "again")
	f.compact("rows")
	join("kept", "kept", "again")
}

func deletedInRepartitionTopic(f *fixture) {
	f.write(10)
	in := f.start(wordCount(), streams.Config{})
	f.expectCounts()
	in.stop()
	f.purge(repartition)
	f.write(11)
	in = f.start(wordCount(), streams.Config{})
	f.expectCounts()
	in.stop()

	f.produce(repartition, "word", "lost")
	f.purge(repartition)
	f.start(wordCount(), streams.Config{}).expectError("before they were processed")
}

func copyTable(topic string) *streams.Topology {
	t := streams.NewTopology("app")
	from(t, topic).ToTable("rows").ToStream().To("out", streams.String, streams.String)
	return t
}

// With a retention of 0, every downtime and every first load outlasts the retention.
func TestTableMissesTombstone(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	f := newFixture(t, nodetest.Setting("log.cleaner.backoff.ms", "20"))
	f.cluster.CreateTopic("in", 1, "cleanup.policy=compact", "delete.retention.ms=0",
		"segment.ms=1", "min.cleanable.dirty.ratio=0")
	// compact overwrites another row until compaction has removed all current records.
	compact := func() {
		end := f.endOf("in")
		f.await("the compaction", func() bool {
			f.produce("in", "filler", "row")
			return f.read("in", 1)[0].Offset >= end
		})
	}
	remove := func(key string) {
		tombstone := &kgo.Record{Topic: "in", Key: []byte(key)}
		suite.NoError(f, f.client.ProduceSync(f.Context(), tombstone).FirstErr())
		compact()
	}
	catchUp := func() {
		in := f.start(copyTable("in"), streams.Config{})
		f.await("the end of the input", func() bool { return f.positionIn("in").At == f.endOf("in") })
		in.stop()
	}

	// The first load needs no earlier delete.
	f.produce("in", "early", "row")
	remove("early")
	catchUp()

	// Overwritten values are no loss.
	f.produce("in", "filler", "overwritten")
	compact()
	f.produce("in", "late", "row")
	catchUp()

	remove("late")
	for range 2 {
		f.start(copyTable("in"), streams.Config{}).expectError("may have removed deletes")
	}

	// A longer retention does not bring the tombstone back.
	raise := []kadm.AlterConfig{{Name: "delete.retention.ms", Value: new("86400000")}}
	f.succeed(f.admin.AlterTopicConfigs(f.Context(), raise, "in"))
	f.start(copyTable("in"), streams.Config{}).expectError("may have removed deletes")
}

func (f *fixture) endOf(topic string) int64 {
	f.Helper()
	ends, err := f.admin.ListEndOffsets(f.Context(), topic)
	suite.NoError(f, err)
	return ends[topic][0].Offset
}

// positionIn returns the application's committed offset in partition 0, or the zero value.
func (f *fixture) positionIn(topic string) kadm.Offset {
	offsets, _ := f.admin.FetchOffsets(f.Context(), "app")
	return offsets[topic][0].Offset
}

// Otherwise a short downtime after a quiet day would count as a long one.
func TestIdleTableStaysUpToDate(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	f := newFixture(t)
	f.cluster.CreateTopic("in", 1, "cleanup.policy=compact")
	f.produce("in", "k", "row")
	s := steppedEngine{config: engine.Config{MaintenanceInterval: 100 * time.Millisecond}}
	s.start(f, copyTable("in"))
	s.process(1)
	tomorrow := time.Now().Add(24 * time.Hour).UnixMilli()
	s.until("the first commit", func(*engine.View) bool { return f.positionIn("in").At == 1 })
	s.skew += 25 * time.Hour
	s.until("a commit with the new time", func(*engine.View) bool {
		_, stamp := manifest.CutStamp(f.positionIn("in").Metadata)
		return stamp.CaughtUp(1) > tomorrow
	})

	// A longer retention must cover a downtime that follows at once.
	raise := []kadm.AlterConfig{{Name: "delete.retention.ms", Value: new("604800000")}}
	f.succeed(f.admin.AlterTopicConfigs(f.Context(), raise, "in"))
	s.until("a commit with the new retention", func(*engine.View) bool {
		_, stamp := manifest.CutStamp(f.positionIn("in").Metadata)
		return stamp.TombstoneMillis(1) == 604800000
	})
}
