package engine_test

import (
	"slices"
	"testing"

	"odradek/internal/client/gateway"
	"odradek/internal/client/manifest"
	"odradek/streams"
)

func TestMergedInputs(t *testing.T) {
	scenarios(t, map[string]func(*fixture){
		"new store":              func(f *fixture) { newMergedStore(f, false) },
		"new store, no manifest": func(f *fixture) { newMergedStore(f, true) },
		"old store":              func(f *fixture) { oldMergedStore(f, false) },
		"old store, no manifest": func(f *fixture) { oldMergedStore(f, true) },
		"old store, other keys":  misplacedMergedStore,
	})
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

func newMergedStore(f *fixture, losesManifest bool) {
	f.cluster.CreateTopic("more", 3)
	f.produceKeys("lines", gateway.Partition)
	f.runUntil(countingMerged(), "counts-out", ofEachKey("1")...)
	if losesManifest {
		f.succeed(f.admin.DeleteTopic(f.Context(), manifest.LogTopic("app")))
	}
	f.produceKeys("more", byCRC)
	f.runUntil(countingMerged(), "counts-out", ofEachKey("1", "2")...)
}

// The stored rows are where CRC-32 has put them, so a merge topic would miss half of them.
func oldMergedStore(f *fixture, losesManifest bool) {
	f.cluster.CreateTopic("more", 2)
	f.produceKeys("lines", byCRC)
	f.runUntil(counting("counts"), "counts-out", ofEachKey("1")...)
	if losesManifest {
		f.succeed(f.admin.DeleteTopic(f.Context(), manifest.LogTopic("app")))
	}
	keys := f.produceKeys("more", byCRC)
	in := f.start(countingMerged(), streams.Config{})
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

func misplacedMergedStore(f *fixture) {
	f.cluster.CreateTopic("more", 2)
	f.produceKeys("lines", gateway.Partition)
	f.runUntil(counting("counts"), "counts-out", ofEachKey("1")...)
	f.produceKeys("more", byCRC)
	f.produceKeys("lines", gateway.Partition)
	for range 2 {
		f.start(countingMerged(), streams.Config{}).expectError("Repartition after the Merge")
	}
}
