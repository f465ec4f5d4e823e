package engine_test

import (
	"slices"
	"testing"

	"odradek/internal/client/gateway"
	"odradek/internal/client/manifest"
	"odradek/streams"
)

func TestMergedInputs(t *testing.T) {
	all := map[string]func(*fixture){}
	for name, m := range map[string]merger{"merge topic": countingMerged, "relays": summingMerged} {
		all[name+", new store"] = func(f *fixture) { m.newStore(f, false) }
		all[name+", new store, no manifest"] = func(f *fixture) { m.newStore(f, true) }
		all[name+", old store"] = func(f *fixture) { m.oldStore(f, false) }
		all[name+", old store, no manifest"] = func(f *fixture) { m.oldStore(f, true) }
		all[name+", old store, other keys"] = m.misplacedStore
	}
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
