package streams_test

import (
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/internal/graph"
)

func TestStreamFillsTableThroughJoin(t *testing.T) {
	text := streams.String
	topology := streams.NewTopology("app")
	addresses := streams.FromTable(topology, "addresses", "addresses", text, text)
	join := func(topic string) *streams.Stream[string, string] {
		label := func(name, address string) string { return name + address }
		return streams.JoinTable(streams.From(topology, topic, text, text), addresses, topic, label)
	}
	join("users").ToTable("labels")
	join("orders").GroupByKey().Count("counts").ToStream().ToTable("totals")
	g, err := graph.Of(topology).Build()
	suite.NoError(t, err)
	for topic, want := range map[string]bool{"addresses": true, "users": true, "orders": false} {
		if got := g.FillsTable(topic); got != want {
			t.Errorf("FillsTable(%q) = %v, want %v", topic, got, want)
		}
	}
}
