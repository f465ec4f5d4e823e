package table_test

import (
	"testing"

	"odradek/streams"
	"odradek/streams/streamstest"
)

func TestGlobalTableFindsKeysInAnySpelling(t *testing.T) {
	type id struct{ A, B int }
	topology := streams.NewTopology("app")
	global := streams.FromGlobalTable(topology, "g", "g", streams.JSON[id](), streams.String)
	joined := streams.LeftJoinGlobal(textStream(topology, "in"), global,
		func(_, _ string) id { return id{1, 2} }, leftPair)
	s := start(t, topology, joined, streamstest.DriverConfig{})
	s.pipe("g", "malformed", "X", 1)
	s.pipe("g", `{"B": 2, "A": 1}`, "Y", 1)
	s.pipe("in", "k", "1", 2)
	s.pipe("g", `{"A": 1, "B": 2}`, tombstone, 3)
	s.pipe("in", "k", "2", 4)
	s.expect("k=(1 Y)@2", "k=(2 -)@4")
}
