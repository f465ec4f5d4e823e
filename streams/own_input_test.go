package streams_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/client/manifest"
	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/internal/graph"
)

func TestStepsAfterAnOwnInput(t *testing.T) {
	text := streams.String
	first := func(a, _ string) string { return a }
	same := func(s stream) stream { return s }
	rekey := func(s stream) stream { return streams.SelectKey(s, first) }
	table := func(own, _ stream) { own.ToTable("s") }
	windows := func(own, _ stream) {
		streams.WindowedBy(own.GroupByKey(), streams.TumblingWindows(time.Hour).Grace(0)).Count("s")
	}
	count := func(own, _ stream) { streams.GroupBy(own, "g", first, text, text).Count("s") }
	latest := func(own, _ stream) { rekey(own).ToTable("s") }
	join := func(own, other stream) { streams.JoinTable(other, own.ToTable("s"), "j", first) }
	for name, c := range map[string]struct {
		write    func(stream) stream
		read     func(own, other stream)
		rejected bool
	}{
		"table":             {same, table, false},
		"count":             {rekey, count, false},
		"table of new keys": {rekey, table, true},
		"repartitioned":     {same, latest, true},
		"windows":           {same, windows, true},
		"join":              {same, join, true},
	} {
		build := func(read func(*streams.Topology, stream) stream) *graph.Graph {
			topology := streams.NewTopology("app")
			written := c.write(streams.From(topology, "in", text, text))
			written.To("own", text, text)
			c.read(read(topology, written), streams.From(topology, "other", text, text))
			g, err := graph.Of(topology).Build()
			suite.NoError(t, err)
			return g
		}
		from := func(t *streams.Topology, _ stream) stream { return streams.From(t, "own", text, text) }
		g := build(from)
		_, err := g.Deploy(&manifest.Topology{})
		rejected := strings.Contains(fmt.Sprint(err), `time order of topic "own"`)
		if rejected != c.rejected {
			t.Errorf("%s: the error is %v", name, err)
		}
		if _, err := g.Deploy(new(g.Describe())); err != nil || !g.HasVariants() {
			t.Errorf("%s: the deployed topology does not continue, or is not checked: %v", name, err)
		}
		for _, remedy := range []func(*streams.Topology, stream) stream{
			func(t *streams.Topology, s stream) stream { return from(t, s).ArrivalOrder() },
			func(_ *streams.Topology, written stream) stream { return written.Repartition("r", 0) },
		} {
			if _, err := build(remedy).Deploy(&manifest.Topology{}); err != nil {
				t.Errorf("%s: the remedy fails: %v", name, err)
			}
		}
	}
}
