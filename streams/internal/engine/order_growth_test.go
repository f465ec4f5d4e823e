package engine_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/internal/engine"
)

func TestOrderAfterGrowth(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"second writer": func(f *fixture) { addedPartition(f, 1, engine.Config{}) },
		"at least once": func(f *fixture) { addedPartition(f, 1, engine.Config{AtLeastOnce: true}) },
		"third writer":  func(f *fixture) { addedPartition(f, 2, engine.Config{}) },
		"pattern":       addedMatch,
		"merged input":  addedMergedPartition,
	})
}

// growth runs an application whose output shows the order in which records reach a store.
type growth struct{ steppedEngine }

// settle runs the stream that source returns until the application is idle.
func (g *growth) settle(
	f *fixture, partitions int32, source func(*streams.Topology) *streams.Stream[string, string],
) {
	f.succeed(f.admin.CreateTopic(f.Context(), partitions, 1, nil, "rows"))
	f.succeed(f.admin.CreateTopic(f.Context(), 1, 1, nil, "out"))
	t := streams.NewTopology("app")
	source(t).Repartition("moved", 1).
		GroupByKey().Reduce("last", func(_, value string) string { return value }).
		ToStream().To("out", streams.String, streams.String)
	g.start(f, t)
	g.put("rows", 0, "first", 0)
	var quietSteps int
	g.until("the first record", func(v *engine.View) bool {
		if v.Processed == 2 {
			quietSteps++
		}
		return quietSteps > 10
	})
}

func (g *growth) put(topic string, partition int32, value string, second int64) {
	client := g.f.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))
	record := &kgo.Record{Topic: topic, Partition: partition, Key: []byte("key"),
		Value: []byte(value), Timestamp: time.Unix(1+second, 0)}
	suite.NoError(g.f, client.ProduceSync(g.f.Context(), record).FirstErr())
}

func (g *growth) expectOrder() {
	g.process(6) // each record is read from the input and from the repartition topic
	var got []string
	for _, r := range g.f.read("out", 3) {
		got = append(got, string(r.Value))
	}
	if g.config.AtLeastOnce {
		slices.Sort(got) // the commit that finds the partition is not repeated
	}
	if want := []string{"first", "new", "old"}; !slices.Equal(got, want) {
		g.f.Errorf("the order is %v, want %v", got, want)
	}
}

func addedPartition(f *fixture, partitions int32, config engine.Config) {
	var g growth
	g.config = config
	g.settle(f, partitions,
		func(t *streams.Topology) *streams.Stream[string, string] { return from(t, "rows") })
	f.succeed(f.admin.CreatePartitions(f.Context(), 1, "rows"))
	g.put("rows", partitions, "new", 1)
	g.put("rows", 0, "old", 2)
	g.expectOrder()
}

// The task of partition 0 gains an input, and must not write its later record first.
func addedMatch(f *fixture) {
	var g growth
	g.settle(f, 1, func(t *streams.Topology) *streams.Stream[string, string] {
		return streams.FromPattern(t, "rows.*", streams.String, streams.String)
	})
	f.succeed(f.admin.CreateTopic(f.Context(), 1, 1, nil, "rows-2"))
	g.put("rows-2", 0, "new", 1)
	g.put("rows", 0, "old", 2)
	g.expectOrder()
}

func addedMergedPartition(f *fixture) {
	f.succeed(f.admin.CreateTopic(f.Context(), 3, 1, nil, "wide"))
	var g growth
	g.settle(f, 1, func(t *streams.Topology) *streams.Stream[string, string] {
		return from(t, "rows").Merge(from(t, "wide"))
	})
	f.succeed(f.admin.CreatePartitions(f.Context(), 1, "rows"))
	g.put("rows", 1, "new", 1)
	g.put("wide", 1, "old", 2)
	g.expectOrder()
}
