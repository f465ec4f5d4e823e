package streams_test

import (
	"testing"

	"odradek/client/manifest"
	"odradek/streams"
	"odradek/streams/internal/graph"
)

// An instance of version 0.5 may read such a topic, and would repeat the filter.
func TestUnfilteredRelayTopicStaysUnfiltered(t *testing.T) {
	g := build(t, func(t *streams.Topology) {
		merged := parse(from(t, "l").Filter(isShort)).Merge(parse(from(t, "r").Filter(isShort)))
		streams.Aggregate(merged.GroupByKey(), "m", nil,
			func(_ string, r row, _ string) string { return r.Text }, text)
	})
	deployed := g.Describe()
	for i, state := range deployed.States {
		if state.Topic == "app-l-by-key-repartition" {
			deployed.States[i].Format.Value = graph.RelayedValue
		}
	}
	next := g.Continuing(&deployed).Describe()
	for input, want := range map[string]string{"l": "unchanged", "r": "filtered"} {
		state, _ := next.State(manifest.RepartitionTopic("app", input+"-by-key"))
		if state.Format.Value != want {
			t.Errorf("the relay topic of %s has the format %+v, want %q", input, state.Format, want)
		}
	}
}
