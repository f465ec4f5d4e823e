package table_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

func filtered(in query) query {
	return query{in.table.Filter(keep), func(key string) *string {
		v := in.value(key)
		return when(v != nil && keep(key, *v), show(v))
	}}
}

func TestJoinOfATableWithItselfEqualsItsModel(t *testing.T) {
	suite.QuickChecks(t, 30)
	rapid.Check(t, func(t *rapid.T) {
		g := &generator{t, streams.NewTopology("app"), map[string]rows{}, map[string]int32{}, 0}
		in := g.query(0, 1)
		views := rapid.SampledFrom([]query{in, filtered(in)})
		q := g.join(views.Draw(t, "left"), views.Draw(t, "right"))
		switch rapid.SampledFrom([]string{"nothing", "filter", "regroup"}).Draw(t, "then") {
		case "filter":
			q = filtered(q)
		case "regroup":
			q = g.regroup(query{q.table.WithCodec(streams.String).Materialize("joined"), q.value})
		}
		g.expectModel(q)
	})
}

func TestDeleteLeavesAJoinOfATableWithItsCopy(t *testing.T) {
	topology := streams.NewTopology("app")
	in := textStream(topology, "in").ToTable("in")
	joined := streams.JoinTables(in, in.Materialize("copy"), innerPair)
	s := start(t, topology, joined.Coalesce().ToStream(), streamstest.DriverConfig{})
	s.pipe("in", "a", "1", 1)
	s.expect("a=(1 1)@1")
	s.pipe("in", "a", tombstone, 2)
	s.expect("a=-@2")
}

func TestRegroupedSelfJoinNeedsMaterialize(t *testing.T) {
	topology := streams.NewTopology("app")
	in := textStream(topology, "in").ToTable("in")
	byValue := func(_, value string) (string, string) { return value, "" }
	joined := streams.JoinTables(in, in.Filter(keep), innerPair).Filter(keep)
	streams.GroupTableBy(joined, "g", byValue, streams.String, streams.String).Count("n")
	if err := topology.Err(); err == nil || !strings.Contains(err.Error(), "Materialize") {
		t.Errorf("got %v, want an error that names Materialize", err)
	}
}
