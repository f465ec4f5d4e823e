package streams_test

import (
	"strings"
	"testing"

	"odradek/dev/testkit/script"
	"odradek/streams"
)

func TestTopologyMistakes(t *testing.T) {
	text := streams.String
	topology := streams.NewTopology("app")
	expectMatch(t, topology.Err(), "call From")
	expectMatch(t, new(streams.Topology).Err(), "NewTopology")

	s := streams.From(topology, "in", text, text)
	streams.From[string, string](topology, "in", text, nil)
	s.Filter(nil).To(`a"]b`, text, text)
	streams.MapValues(s, strings.Fields).Repartition("r", 0)
	s.Repartition("r", -1).Repartition(strings.Repeat("x", 240), 0)
	s.Merge(streams.From(streams.NewTopology("other"), "in", text, text))
	streams.NewStore(topology, "s", text, text)
	streams.NewStore(topology, "s", text, text)
	streams.Process(s, "p", textProcessor{Stores: []streams.AnyStore{nil}})
	s.To("app-s-changelog", text, text)
	s.To("app-r-repartition", text, text)
	topology.AdvanceWhenIdle(0)
	script.Check(t, "testdata/topology_mistakes.txt", topology.Err().Error()+"\n")
}

func TestTopologyPrints(t *testing.T) {
	topology, text := streams.NewTopology("app"), streams.String
	s := streams.From(topology, "end", text, text).Merge(streams.From(topology, "_b_", text, text))
	s = streams.SelectKey(s, func(_, v string) string { return v })
	commands(topology, s).To("out", text, text)
	script.Check(t, "testdata/topology.txt", topology.String()+"\n"+topology.Mermaid())
}
