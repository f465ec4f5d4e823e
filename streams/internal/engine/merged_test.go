package engine_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/dev/testkit/suite"
	"odradek/streams"
)

func TestMergedInputsThroughAMergeTopic(t *testing.T) {
	suite.LongOnly(t)
	merger(countingMerged).test(t)
}

func TestMergedInputsThroughRelays(t *testing.T) {
	suite.LongOnly(t)
	merger(summingMerged).test(t)
}

func (merging merger) test(t *testing.T) {
	scenarios(t, map[string]func(*fixture){
		"new store":              func(f *fixture) { merging.newStore(f, false) },
		"new store, no manifest": func(f *fixture) { merging.newStore(f, true) },
		"old store":              func(f *fixture) { merging.oldStore(f, false) },
		"old store, no manifest": func(f *fixture) { merging.oldStore(f, true) },
		"old store, other keys":  merging.misplacedStore,
	})
}

func TestMergedKeyInTwoTasks(t *testing.T) {
	suite.LongOnly(t)
	all := map[string]func(*fixture){}
	all["old store, one key"] = func(f *fixture) { storedKey(f, countAll) }
	all["old windows, one key"] = func(f *fixture) { storedKey(f, countWindows) }
	all["old store, many keys"] = idleStore
	all["processor, one key"] = keyOnTwoInstances
	all["old processor, one key"] = storedKeyOfProcessor
	all["processor, empty key"] = emptyKey
	all["stop before the first commit"] = stopWithNewKeys
	all["processor, one custom partitioner"] = customPartitioner
	all["processor, two custom partitioners"] = lateKeysOfCustomPartitioners
	scenarios(t, all)
}

type merger func() *streams.Topology

// summingMerged is countingMerged with values that have no codec.
func summingMerged() *streams.Topology {
	type event struct{ weight int64 }
	weigh := func(string) event { return event{1} }
	add := func(_ string, e event, sum int64) int64 { return sum + e.weight }
	t := streams.NewTopology("app")
	events := streams.MapValues(from(t, "lines"), weigh).
		Merge(streams.MapValues(from(t, "more"), weigh))
	streams.Aggregate(events.GroupByKey(), "counts", nil, add, streams.Int64).
		ToStream().To("counts-out", streams.String, streams.Decimal)
	return t
}

// countingMerged is counting("counts") with the second input "more".
func countingMerged() *streams.Topology {
	t := streams.NewTopology("app")
	from(t, "lines").Merge(from(t, "more")).GroupByKey().Count("counts").
		ToStream().To("counts-out", streams.String, streams.Decimal)
	return t
}

// ofEachKey repeats values for the keys of produceKeys.
func ofEachKey(values ...string) []string { return slices.Repeat(values, 200) }

func (merging merger) newStore(f *fixture, losesManifest bool) {
	f.cluster.CreateTopic("more", 3)
	f.produceKeys("lines", gateway.Partition)
	f.runUntil(merging(), "counts-out", ofEachKey("1")...)
	if losesManifest {
		f.succeed(f.admin.DeleteTopic(f.Context(), manifest.LogTopic("app")))
	}
	f.produceKeys("more", byCRC)
	f.runUntil(merging(), "counts-out", ofEachKey("1", "2")...)
}

// The stored rows are where CRC-32 has put them, so a merge topic would miss half of them.
func (merging merger) oldStore(f *fixture, losesManifest bool) {
	f.cluster.CreateTopic("more", 2)
	f.produceKeys("lines", byCRC)
	f.runUntil(counting("counts"), "counts-out", ofEachKey("1")...)
	if losesManifest {
		f.succeed(f.admin.DeleteTopic(f.Context(), manifest.LogTopic("app")))
	}
	keys := f.produceKeys("more", byCRC)
	in := f.start(merging(), streams.Config{})
	f.expectValues("counts-out", ofEachKey("1", "2")...)
	f.await("the query", func() bool {
		rows := 0
		err := in.counts().All(func(string, int64) bool {
			rows++
			return true
		})
		return err == nil && rows == len(keys)
	})
}

func (merging merger) misplacedStore(f *fixture) {
	f.cluster.CreateTopic("more", 2)
	f.produceKeys("lines", gateway.Partition)
	f.runUntil(counting("counts"), "counts-out", ofEachKey("1")...)
	f.produceKeys("more", byCRC)
	f.produceKeys("lines", gateway.Partition)
	for range 2 {
		f.start(merging(), streams.Config{}).expectError("Repartition after the Merge")
	}
}

func (f *fixture) placeKeys(topic string, partition int32, keys ...string) {
	client := f.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for _, key := range keys {
		r := &kgo.Record{Topic: topic, Partition: partition, Key: []byte(key), Value: []byte(topic)}
		suite.NoError(f, client.ProduceSync(f.Context(), r).FirstErr())
	}
}

func countAll(g *streams.Grouped[string, string]) { g.Count("counts") }

func countWindows(g *streams.Grouped[string, string]) {
	streams.WindowedBy(g, streams.SlidingWindows(time.Hour).Grace(0)).Count("counts")
}

// The key has a row in one task before the merge exists, and then reaches only the other task.
func storedKey(f *fixture, count func(*streams.Grouped[string, string])) {
	f.cluster.CreateTopic("more", 2)
	f.placeKeys("lines", 0, "k")
	t := streams.NewTopology("app")
	count(from(t, "lines").GroupByKey())
	in := f.start(t, streams.Config{})
	f.await("the row", func() bool { return in.Metrics().Processed == 1 })
	in.stop()

	f.placeKeys("more", 1, "k")
	t = streams.NewTopology("app")
	count(from(t, "lines").Merge(from(t, "more")).GroupByKey())
	for range 2 {
		f.start(t, streams.Config{}).expectError(`the key "k" is in partition`)
	}
}

// The stored rows are the only evidence of the first topic's partitioner.
func idleStore(f *fixture) {
	f.cluster.CreateTopic("more", 2)
	f.produceKeys("lines", gateway.Partition)
	f.runUntil(counting("counts"), "counts-out", ofEachKey("1")...)
	f.placeKeys("more", 1-gateway.Partition([]byte("new"), 2), "new")
	f.start(countingMerged(), streams.Config{}).expectError("Repartition after the Merge")
}

func processingMerged() *streams.Topology {
	type scope = streams.Context[string, string, int64]
	t := streams.NewTopology("app")
	counts := streams.NewStore(t, "counts", streams.String, streams.Int64)
	count := streams.Processor[string, string, string, int64]{
		Stores: []streams.AnyStore{counts},
		OnRecord: func(c *scope, r streams.Record[string, string]) error {
			n, _ := counts.Get(c, r.Key)
			counts.Put(c, r.Key, n+1)
			c.Emit(r.Key, n+1)
			return nil
		},
	}
	streams.Process(from(t, "lines").Merge(from(t, "more")), "count", count).
		To("counts-out", streams.String, streams.Decimal)
	return t
}

func keyOnTwoInstances(f *fixture) {
	f.cluster.CreateTopic("more", 2)
	a := f.start(processingMerged(), streams.Config{})
	b := f.start(processingMerged(), streams.Config{})
	a.awaitTasks(1, 0)
	b.awaitTasks(1, 0)
	f.placeKeys("lines", 0, "k")
	f.expectValues("counts-out", "1")
	f.placeKeys("more", 1, "k")
	a.expectError(`the key "k" is in partition 1 of topic more and in partition 0 of topic lines`)
	b.expectError("Repartition after the Merge")
	if committed := a.Metrics().Processed + b.Metrics().Processed; committed != 1 {
		f.Fatalf("%d records are committed", committed)
	}
}

// As after an upgrade from release 0.4, the manifest's topic lacks the keys of the earlier records.
func storedKeyOfProcessor(f *fixture) {
	f.cluster.CreateTopic("more", 2)
	home := gateway.Partition([]byte("k"), 2)
	f.placeKeys("lines", home, "k")
	f.runUntil(processingMerged(), "counts-out", "1")
	f.succeed(f.admin.DeleteTopic(f.Context(), manifest.LogTopic("app")))
	f.placeKeys("more", 1-home, "k")
	f.start(processingMerged(), streams.Config{}).expectError("of topic app-counts-changelog")
}

// librdkafka places an empty key at random.
func emptyKey(f *fixture) {
	f.cluster.CreateTopic("more", 2)
	f.placeKeys("lines", 0, "")
	f.placeKeys("more", 1, "")
	f.runUntil(processingMerged(), "counts-out", "1", "1")
}

// One topic also sends a key to every partition.
func customPartitioner(f *fixture) {
	f.cluster.CreateTopic("more", 2)
	for _, topic := range []string{"lines", "more"} {
		f.placeKeys(topic, 0, strings.Fields("a b c d")...)
		f.placeKeys(topic, 1, strings.Fields("e f g h")...)
	}
	f.placeKeys("more", 0, "all")
	f.placeKeys("more", 1, "all")
	want := append(slices.Repeat([]string{"1", "2"}, 8), "1", "1")
	f.runUntil(processingMerged(), "counts-out", want...)
	f.placeKeys("more", 0, "all")
	f.placeKeys("more", 1, "all")
	f.runUntil(processingMerged(), "counts-out", append(want, "2", "2")...)
}

// The topics have none of their first keys in common.
func lateKeysOfCustomPartitioners(f *fixture) {
	f.cluster.CreateTopic("more", 2)
	var records []*kgo.Record
	for shift, topic := range []string{"lines", "more"} {
		for i := range 1000 {
			key := fmt.Append(nil, i+500*shift)
			partition := (byLastByte(key, 2) + int32(shift)) % 2
			records = append(records,
				&kgo.Record{Topic: topic, Partition: partition, Key: key, Value: key})
		}
	}
	client := f.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	suite.NoError(f, client.ProduceSync(f.Context(), records...).FirstErr())
	f.start(processingMerged(), streams.Config{}).expectError("each task would have a part")
}

// The last commit must record the keys too, although most requests fail after a stop.
func stopWithNewKeys(f *fixture) {
	ctx, stop := context.WithCancel(f.Context())
	defer stop()
	t := streams.NewTopology("app")
	from(t, "lines").Peek(func(_, _ string) { stop() }).GroupByKey().Count("counts").
		ToStream().To("counts-out", streams.String, streams.Decimal)
	f.placeKeys("lines", 1-murmurPartition("key", 2), "key")
	app, err := streams.NewApp(t, streams.Config{
		Bootstrap: f.cluster.Addrs(), StateDir: f.TempDir(), Logger: slog.New(slog.DiscardHandler)})
	suite.NoError(f, err)
	suite.NoError(f, app.Run(ctx))
	f.read("counts-out", 1)
}

func murmurPartition(key string, partitions int) int32 {
	partitioner := kgo.StickyKeyPartitioner(nil).ForTopic("")
	return int32(partitioner.Partition(&kgo.Record{Key: []byte(key)}, partitions))
}
