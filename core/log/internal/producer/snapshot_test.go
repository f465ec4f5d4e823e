package producer

import (
	"testing"

	"odradek/core/batch"
	"odradek/core/kafka"
	_ "odradek/internal/base/suite/fixedseed"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

func TestSnapshotRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var table Table
		for range rapid.IntRange(0, 20).Draw(t, "batches") {
			id := rapid.IntRange(1, 3).Draw(t, "producer")
			b := batch.NewBuilder().Producer(kafka.ProducerID(id), 0, 0)
			b.Append(3, nil, nil)
			table.Apply(b.Build())
		}
		encoded := table.EncodeSnapshot()
		var decoded Table
		if err := decoded.DecodeSnapshot(encoded); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(table.Summaries(), decoded.Summaries()); diff != "" {
			t.Fatal(diff)
		}
		at := rapid.IntRange(0, len(encoded)-1).Draw(t, "at")
		encoded[at] ^= 1
		if err := new(Table).DecodeSnapshot(encoded); err == nil {
			t.Fatal("a corrupt snapshot was accepted")
		}
	})
}
