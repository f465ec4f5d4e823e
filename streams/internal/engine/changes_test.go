package engine_test

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/manifest"
	"odradek/dev/testkit/suite"
	"odradek/streams"
)

func TestChanges(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"renamed store":          renamedStore,
		"renamed repartition":    renamedRepartition,
		"window size":            windowSize,
		"rolling new store":      rollingNewStore,
		"rolling removed store":  rollingRemovedStore,
		"recreated input":        recreatedInput,
		"lost offsets":           lostOffsets,
		"added partitions":       addedPartitions,
		"unrelated input grows":  unrelatedInputGrows,
		"patterns":               patterns,
		"start positions":        startPositions,
		"simultaneous instances": simultaneousInstances,
		"deleted manifest":       deletedManifest,
		"new table":              newTable,
		"lost first offsets":     lostFirstOffsets,
		"abandoned changelog":    abandonedChangelog,
		"edited pattern":         editedPattern,
		"input named like state": inputNamedLikeState,
		"needless discard":       needlessDiscard,
	})
}

// counting counts the records of "lines" by key into each store, and writes the counts to the topic
// "<store>-out".
func counting(stores ...string) *streams.Topology {
	t := streams.NewTopology("app")
	lines := from(t, "lines")
	for _, store := range stores {
		lines.GroupByKey().Count(store).ToStream().To(store+"-out", streams.String, streams.Decimal)
	}
	return t
}

// expectValues checks the first committed values of a topic, in any order.
func (f *fixture) expectValues(topic string, want ...string) {
	f.Helper()
	var got []string
	for _, r := range f.read(topic, len(want)) {
		got = append(got, string(r.Value))
	}
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		f.Fatalf("%s has %q, want %q", topic, got, want)
	}
}

// runUntil runs a topology until a topic has the values.
func (f *fixture) runUntil(t *streams.Topology, topic string, want ...string) {
	f.Helper()
	in := f.start(t, streams.Config{})
	f.expectValues(topic, want...)
	in.stop()
}

func (in *instance) expectIncompatible(texts ...string) {
	in.f.Helper()
	for _, text := range texts {
		in.expectError(text)
	}
	if !errors.Is(in.err, streams.ErrIncompatible) {
		in.f.Fatalf("%v is not ErrIncompatible", in.err)
	}
}

func (f *fixture) recreate(topic string, partitions int32) {
	f.succeed(f.admin.DeleteTopic(f.Context(), topic))
	f.cluster.CreateTopic(topic, partitions)
	f.client.PurgeTopicsFromClient(topic)
}

func (f *fixture) produceTo(topic string, partition int32, value string) {
	client := f.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	r := &kgo.Record{Topic: topic, Partition: partition, Key: []byte("k"), Value: []byte(value)}
	suite.NoError(f, client.ProduceSync(f.Context(), r).FirstErr())
}

func (f *fixture) awaitDeleted(topic string) {
	f.await("the deletion of "+topic, func() bool {
		topics, err := f.admin.ListTopics(f.Context())
		return err == nil && !topics.Has(topic)
	})
}

func renamedStore(f *fixture) {
	f.produce("lines", "k", "")
	f.runUntil(counting("a"), "a-out", "1")
	f.produce("lines", "k", "")
	f.start(counting("b"), streams.Config{}).
		expectIncompatible(`RenameStore("a", "b")`, `DiscardStore("a", `, "streams reset app")

	t := counting("b")
	t.RenameStore("a", "b")
	f.runUntil(t, "b-out", "2")
	f.start(counting("b"), streams.Config{}).expectIncompatible(`RenameStore("a", "b")`)
}

func renamedRepartition(f *fixture) {
	through := func(name string, fail bool) *streams.Topology {
		t := streams.NewTopology("app")
		check := func(v string) (string, error) {
			if fail {
				return "", errors.New("stuck")
			}
			return v, nil
		}
		streams.TryMapValues(from(t, "lines").Repartition(name, 0), check).
			To("out", streams.String, streams.String)
		return t
	}
	f.produce("lines", "k", "pending")
	f.start(through("a", true), streams.Config{}).expectError("stuck")
	f.start(through("b", false), streams.Config{}).expectIncompatible(`RenameRepartition("a", "b")`)

	f.runUntil(through("a", false), "out", "pending")
	f.produce("lines", "k", "next")
	f.start(through("b", false), streams.Config{})
	f.expectValues("out", "pending", "next")
	f.awaitDeleted("app-a-repartition")
}

func windowSize(f *fixture) {
	windows := func(years time.Duration, reason string) *streams.Topology {
		t := streams.NewTopology("app")
		size := streams.TumblingWindows(years * 365 * 24 * time.Hour).Grace(0)
		counts := streams.WindowedBy(from(t, "lines").GroupByKey(), size).Count("w").ToStream()
		key := func(w streams.Windowed[string], _ int64) string { return w.Key }
		streams.SelectKey(counts, key).To("out", streams.String, streams.Decimal)
		if reason != "" {
			t.DiscardStore("w", reason)
		}
		return t
	}
	f.produce("lines", "k", "")
	old := f.start(windows(100, ""), streams.Config{})
	f.expectValues("out", "1")
	f.start(windows(110, ""), streams.Config{}).
		expectIncompatible("window size 876000h0m0s -> 963600h")
	f.start(windows(110, "longer"), streams.Config{SessionTimeout: 100 * time.Millisecond}).
		expectIncompatible("stop all running instances first")

	next := f.start(windows(110, "longer"), streams.Config{})
	next.awaitLog("waiting for the group's members to stop")
	old.stop()
	f.produce("lines", "k", "")
	f.expectValues("out", "1", "1")
	next.stop()

	f.produce("lines", "k", "")
	f.runUntil(windows(110, "longer"), "out", "1", "1", "2")
	f.start(windows(120, "longer"), streams.Config{}).
		expectIncompatible("no earlier deployment has used")
}

func rollingNewStore(f *fixture) {
	oldConfig := streams.Config{StateDir: f.TempDir()}
	f.produce("lines", "k", "")
	old := f.start(counting("a"), oldConfig)
	f.expectValues("a-out", "1")
	next := f.start(counting("a", "b"), streams.Config{})
	next.awaitLog(`store \"b\" is new`)
	next.awaitLog("assigned tasks")

	// An old instance that restarts in the middle joins, and gets no task back.
	old.stop()
	old = f.start(counting("a"), oldConfig)
	old.awaitLog("assigned tasks")
	next.awaitTasks(2, 0)
	f.produce("lines", "k", "")
	f.expectValues("a-out", "1", "2")
	f.expectValues("b-out", "1")

	// Without the new version, it becomes a rollback.
	next.stop()
	old.expectIncompatible(`DiscardStore("b", `)
}

func rollingRemovedStore(f *fixture) {
	f.produce("lines", "k", "")
	old := f.start(counting("a", "b"), streams.Config{})
	f.expectValues("b-out", "1")
	t := counting("a")
	t.DiscardStore("b", "unused")
	next := f.start(t, streams.Config{})
	next.awaitLog("assigned tasks")
	old.stop()
	f.awaitDeleted("app-b-changelog")
	f.produce("lines", "k", "")
	f.expectValues("a-out", "1", "2")
	f.start(counting("a", "b"), streams.Config{}).expectIncompatible("has discarded store")
	next.stop()

	f.produce("lines", "k", "")
	f.runUntil(counting("a", "b"), "b-out", "1", "1")
}

func recreatedInput(f *fixture) {
	f.produce("lines", "k", "")
	in := f.start(counting("a"), streams.Config{})
	f.expectValues("a-out", "1")
	f.recreate("lines", 2)
	f.produce("lines", "k", "")
	f.produce("lines", "k", "")
	in.expectIncompatible("deleted and created again", "--input lines")
	f.start(counting("a"), streams.Config{}).expectIncompatible(`DiscardOffsets("lines", `)

	t := counting("a")
	t.DiscardOffsets("lines", "recreated")
	f.runUntil(t, "a-out", "1", "2", "3")
}

func lostOffsets(f *fixture) {
	f.produce("lines", "k", "v")
	f.runUntil(copyTopic("lines"), "out", "v")
	in := f.start(copyTopic("lines"), streams.Config{})
	for n := 1; ; n++ {
		latest := f.read(manifest.LogTopic("app"), n)
		if !strings.Contains(string(latest[len(latest)-1].Value), "starts") {
			break
		}
	}
	in.stop()
	f.succeed(f.admin.DeleteGroup(f.Context(), "app"))
	f.start(copyTopic("lines"), streams.Config{}).expectIncompatible("has expired or was deleted")
}

func addedPartitions(f *fixture) {
	f.write(3)
	in := f.start(wordCount(), streams.Config{})
	f.expectCounts()
	keyed := streams.NewTopology("keyed")
	from(keyed, "lines").GroupByKey().Count("n").ToStream().To("n", streams.String, streams.Decimal)
	stateful := f.start(keyed, streams.Config{})
	f.read("n", 1)

	f.succeed(f.admin.CreatePartitions(f.Context(), 1, "lines"))
	f.produceTo("lines", 2, "0")
	f.produceTo("lines", 0, "")
	f.counts["0"]++
	f.expectCounts()
	in.awaitTasks(5, 0)
	stateful.expectIncompatible("spread over 2 partitions, but would now be spread over 3")
	if m := stateful.Metrics(); m.Processed != 1 {
		f.Errorf("%d records were committed, but only one preceded the new partition", m.Processed)
	}
}

func unrelatedInputGrows(f *fixture) {
	f.cluster.CreateTopic("extra", 1)
	topology := func() *streams.Topology {
		t := streams.NewTopology("app")
		counts := from(t, "lines").GroupByKey().Count("a").ToStream()
		counts.Merge(streams.From(t, "extra", streams.String, streams.Decimal)).
			To("out", streams.String, streams.Decimal)
		return t
	}
	f.produce("lines", "k", "")
	f.runUntil(topology(), "out", "1")
	f.succeed(f.admin.CreatePartitions(f.Context(), 3, "extra"))
	f.produceTo("extra", 3, "7")
	f.produce("lines", "k", "")
	f.runUntil(topology(), "out", "1", "2", "7")
}

func patterns(f *fixture) {
	t := streams.NewTopology("app")
	streams.FromPattern(t, "in-.*|app-.*", streams.String, streams.String).GroupByKey().Count("n").
		ToStream().To("out", streams.String, streams.Decimal)
	in := f.start(t, streams.Config{})
	in.awaitLog("no topic matches")
	f.cluster.CreateTopic("in-a", 1)
	f.cluster.CreateTopic("plugin-a", 1)
	f.produce("plugin-a", "k", "")
	f.produce("in-a", "k", "")
	f.expectValues("out", "1")

	f.cluster.CreateTopic("in-b", 3)
	f.produceTo("in-b", 2, "")
	f.expectValues("out", "1", "2")
	f.recreate("in-a", 1)
	f.produce("in-a", "k", "")
	f.expectValues("out", "1", "2", "3")
}

func startPositions(f *fixture) {
	noon := time.Now().Add(-time.Hour)
	send := func(topic, value string, at time.Time) {
		r := &kgo.Record{Topic: topic, Key: []byte("k"), Value: []byte(value), Timestamp: at}
		suite.NoError(f, f.client.ProduceSync(f.Context(), r).FirstErr())
	}
	for _, topic := range []string{"latest", "timed", "table"} {
		f.cluster.CreateTopic(topic, 1)
		send(topic, topic+" before", noon.Add(-time.Minute))
		send(topic, topic+" after", noon)
	}
	t := streams.NewTopology("app")
	streams.FromTable(t, "table", "table", streams.String, streams.String).ToStream().
		Merge(from(t, "latest")).Merge(from(t, "timed")).To("out", streams.String, streams.String)
	t.StartAtLatest()
	t.StartAtTime(noon, "timed")
	f.runUntil(t, "out", "table before", "table after", "timed after")
	send("latest", "while down", noon)
	f.runUntil(t, "out", "table before", "table after", "timed after", "while down")
}

func simultaneousInstances(f *fixture) {
	f.write(5)
	var all []*instance
	for range 3 {
		all = append(all, f.start(wordCount(), streams.Config{Threads: 2}))
	}
	f.expectCounts()
	recorded := 0
	for _, in := range all {
		in.stop()
		recorded += strings.Count(in.log.String(), "recorded the topology")
	}
	if recorded != 1 {
		f.Errorf("the topology was recorded %d times", recorded)
	}
}

// Without a manifest, the stamps of the offsets still name the stores.
func deletedManifest(f *fixture) {
	f.produce("lines", "k", "")
	f.runUntil(counting("a"), "a-out", "1")
	f.succeed(f.admin.DeleteTopic(f.Context(), manifest.LogTopic("app")))
	f.start(counting("b"), streams.Config{}).expectIncompatible(`RenameStore("a", "b")`)
	f.produce("lines", "k", "")
	f.runUntil(counting("a"), "a-out", "1", "2")
}

func newTable(f *fixture) {
	table := func() *streams.Topology {
		t := streams.NewTopology("app")
		streams.FromTable(t, "lines", "rows", streams.String, streams.String).ToStream().
			To("out", streams.String, streams.String)
		return t
	}
	f.produce("lines", "k", "1")
	f.runUntil(copyTopic("lines"), "out", "1")
	f.start(table(), streams.Config{}).expectIncompatible("would lack the rows", `Keep("rows", `)
	assumed := streams.NewTopology("app")
	from(assumed, "lines").AssumeCopartitioned().ToTable("rows")
	f.start(assumed, streams.Config{}).expectIncompatible("would lack the rows")
	kept := table()
	kept.Keep("rows", "only new rows matter")
	f.produce("lines", "k", "2")
	f.runUntil(kept, "out", "1", "2")
}

// The first run stops before it has recorded that its partitions have offsets.
func lostFirstOffsets(f *fixture) {
	f.produce("lines", "k", "")
	f.runUntil(counting("a"), "a-out", "1")
	log := manifest.LogTopic("app")
	var first manifest.Manifest
	suite.NoError(f, json.Unmarshal(f.read(log, 1)[0].Value, &first))
	ends, err := f.admin.ListEndOffsets(f.Context(), log)
	suite.NoError(f, err)
	first.Revision = ends[log][0].Offset
	data, err := json.Marshal(first)
	suite.NoError(f, err)
	f.produce(log, "again", string(data))
	f.succeed(f.admin.DeleteGroup(f.Context(), "app"))
	f.start(counting("a"), streams.Config{}).expectIncompatible("has expired or was deleted")

	t := counting("a")
	t.DiscardOffsets("lines", "count twice")
	f.runUntil(t, "a-out", "1", "2")
}

// A version without a manifest has dropped store "b", whose changelog therefore lacks input.
func abandonedChangelog(f *fixture) {
	f.produce("lines", "k", "")
	f.runUntil(counting("a"), "a-out", "1")
	f.succeed(f.admin.DeleteTopic(f.Context(), manifest.LogTopic("app")))
	f.cluster.CreateTopic("app-b-changelog", 2)
	f.produce("app-b-changelog", "k", "stale")
	f.start(counting("a", "b"), streams.Config{}).expectIncompatible("already has data")
}

func editedPattern(f *fixture) {
	latest := func(pattern string) *streams.Topology {
		t := streams.NewTopology("app")
		streams.FromPattern(t, pattern, streams.String, streams.String).
			To("out", streams.String, streams.String)
		t.StartAtLatest()
		return t
	}
	in := f.start(latest("lines|in-.*"), streams.Config{})
	in.awaitTasks(2, 0)
	in.stop()
	for _, topic := range []string{"more", "in-a"} {
		f.cluster.CreateTopic(topic, 1)
		f.produce(topic, "k", topic)
	}
	f.runUntil(latest("lines|in-.*|more"), "out", "in-a")
}

func inputNamedLikeState(f *fixture) {
	const topic = "app-mine-repartition"
	f.cluster.CreateTopic(topic, 1)
	f.produce(topic, "k", "1")
	f.runUntil(copyTopic(topic), "out", "1")
	f.succeed(f.admin.DeleteTopic(f.Context(), manifest.LogTopic("app")))
	f.produce(topic, "k", "2")
	f.runUntil(copyTopic(topic), "out", "1", "2")
}

func needlessDiscard(f *fixture) {
	f.produce("lines", "k", "")
	f.runUntil(counting("a"), "a-out", "1")
	t := counting("a")
	t.DiscardStore("a", "no conflict")
	f.start(t, streams.Config{}).awaitLog("has no effect")
}
