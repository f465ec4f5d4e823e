package engine_test

import (
	"testing"

	"odradek/internal/client/gateway"
	"odradek/streams"
)

func TestPlacementEvidenceEndsWithItsTopic(t *testing.T) {
	scenarios(t, map[string]func(*fixture){"recreated stream": recreatedStream})
}

// The stream's first producer has another partitioner than the table's, and its second has not.
func recreatedStream(f *fixture) {
	join := func(out string) *streams.Topology {
		t := streams.NewTopology("app")
		lookUp(t, from(t, "lines"), "table", out)
		return t
	}
	f.cluster.CreateTopic("table", 2)
	f.produceKeys("lines", byCRC)
	in := f.start(join("partial"), streams.Config{})
	f.await("the stream", func() bool { return in.Metrics().Processed == 200 })
	in.stop()

	f.recreate("lines", 2)
	keys := f.produceKeys("table", gateway.Partition)
	t := join("out")
	t.DiscardOffsets("lines", "another producer")
	in = f.start(t, streams.Config{})
	f.await("the table", func() bool {
		m := in.Metrics()
		return m.Processed == 200 || m.State == streams.StateStopped
	})
	f.produceKeys("lines", gateway.Partition)
	f.expectValues("out", keys...)
}
