package table_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/internal/graph"
	"odradek/streams/streamstest"
)

func TestForeignKeyJoinDeletesResultDespiteStaleResponse(t *testing.T) {
	firstLetter := func(_, value string) (string, bool) { return value[:1], value != "none" }
	for _, burst := range []string{"y1,y2", "-,y1", "none,y1", "none,-", "-,none"} {
		t.Run(burst, func(t *testing.T) {
			topology := streams.NewTopology("app")
			joined := streams.JoinForeignKey(burstTable(topology, "l"), burstTable(topology, "r"),
				"joined", firstLetter, innerPair, streams.String)
			s := start(t, topology, joined.ToStream(), streamstest.DriverConfig{})
			s.pipe("r", "x", "X", 1)
			s.pipe("l", "a", "x1", 2)
			s.pipe("l", "a", burst, 3)
			s.expect("a=(x1 X)@2", "a=-@3")
			s.pipe("l", "a", tombstone, 4)
			subscriptions := rows{}
			for _, r := range s.reading("app-joined-subscriptions-changelog").out.Read() {
				subscriptions.set(r.Key, show(r.Value))
			}
			if len(subscriptions) > 0 {
				t.Errorf("subscriptions of a deleted row remain: %q", subscriptions)
			}
		})
	}
}

func TestForeignKeyJoinAcceptsLossyCodec(t *testing.T) {
	topology := streams.NewTopology("app")
	left := textStream(topology, "l").WithCodecs(nil, streams.JSON[string]()).ToTable("l")
	joined := streams.LeftJoinForeignKey(left, burstTable(topology, "r"),
		"joined", reference, leftPair, streams.String)
	s := start(t, topology, joined.ToStream(), streamstest.DriverConfig{})
	s.pipe("l", "a", "\xff", 1)
	s.expect("a=(\ufffd -)@1")
}

func TestRegroupingDoesNotSubtractInitialAggregate(t *testing.T) {
	topology := streams.NewTopology("app")
	counts := textStream(topology, "in").GroupByKey().Count("counts")
	distinct := streams.GroupTableBy(counts, "all",
		func(_ string, n int64) (string, int64) { return "keys", n },
		streams.String, streams.Int64).Count("distinct")
	printed := streams.MapTableValues(distinct, func(n int64) string { return fmt.Sprint(n) })
	s := start(t, topology, printed.ToStream(), streamstest.DriverConfig{})
	s.pipe("in", "a", "v", 1)
	s.pipe("in", "b", "v", 2)
	s.pipe("in", "a", "v", 3)
	s.expect("keys=1@1", "keys=2@2", "keys=2@3")
}

func TestAggregateRestartsAfterTTL(t *testing.T) {
	topology := streams.NewTopology("app")
	all := textStream(topology, "in").GroupByKey().Reduce("all", concat, streams.TTL(time.Second))
	s := start(t, topology, all.ToStream(), streamstest.DriverConfig{})
	s.pipe("in", "a", "1", 0)
	s.pipe("in", "a", "2", 999)
	s.pipe("in", "b", "3", 1999)
	s.Restart()
	s.pipe("in", "a", "4", 1500)
	s.expect("a=1@0", "a=12@999", "a=-@1999", "b=3@1999", "a=4@1500")
}

func TestMistakesNameTheirLineAndRemedy(t *testing.T) {
	length := func(v string) int { return len(v) }
	foreign := func() *textTable { return burstTable(streams.NewTopology("other"), "other") }
	for want, build := range map[string]func(in *textTable){
		"duplicate store name": func(in *textTable) { in.Materialize("in") },
		"pass at least 1ms":    func(in *textTable) { in.Materialize("s", streams.TTL(0)) },
		"the function is nil":  func(in *textTable) { in.Filter(nil) },
		"a codec is nil":       func(in *textTable) { in.WithCodec(nil) },
		"call WithCodec on the table": func(in *textTable) {
			streams.MapTableValues(in, length).Materialize("s")
		},
		"call WithCodecs on its input": func(in *textTable) {
			streams.MapValues(in.ToStream(), length).ToTable("s")
		},
		"another topology": func(in *textTable) {
			streams.JoinTable(in.ToStream(), foreign(), "s", innerPair)
		},
		"different topologies": func(in *textTable) {
			streams.JoinForeignKey(in, foreign(), "s", reference, innerPair, streams.String)
		},
	} {
		topology := streams.NewTopology("app")
		build(burstTable(topology, "in"))
		got := fmt.Sprint(topology.Err())
		if !strings.Contains(got, want) || !strings.Contains(got, "table_test.go:") {
			t.Errorf("the error is %q, want the caller's line and %q", got, want)
		}
	}
}

func TestJoinsByKeyRequireEqualPartitionCounts(t *testing.T) {
	for name, join := range map[string]func(l, r *textTable){
		"JoinTable":  func(l, r *textTable) { streams.JoinTable(l.ToStream(), r, "s", innerPair) },
		"JoinTables": func(l, r *textTable) { streams.JoinTables(l, r, innerPair) },
	} {
		topology := streams.NewTopology("app")
		join(burstTable(topology, "l"), burstTable(topology, "r"))
		g, err := graph.Of(topology).Build()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := g.Resolve(graph.Partitions{"l": 2, "r": 3}); err == nil {
			t.Errorf("%s accepts 2 and 3 partitions", name)
		}
	}
}
