package engine_test

import (
	"testing"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
	"odradek/streams"
)

func TestPlacementEvidenceEndsWithItsTopic(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){"recreated stream": recreatedStream})
}

func TestJoinOfOneKeyOnTwoInstances(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	f := newFixture(t)
	f.cluster.CreateTopic("table", 2)
	topology := streams.NewTopology("app")
	lookUp(topology, from(topology, "lines"), "table", "out")
	a := f.start(topology, streams.Config{})
	b := f.start(topology, streams.Config{})
	a.awaitTasks(1, 0)
	b.awaitTasks(1, 0)
	f.placeKeys("table", 0, "k")
	f.await("the row", func() bool { return a.Metrics().Processed+b.Metrics().Processed == 1 })
	f.placeKeys("lines", 1, "k")
	for _, in := range []*instance{a, b} {
		in.expectError(`the key "k" is in partition`)
	}
	f.start(topology, streams.Config{}).expectError(`the key "k" is in partition`)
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
