package engine_test

import (
	"fmt"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/internal/engine"
)

// routeByValue writes each record to the last partition of the topic that its value names.
func routeByValue(s *streams.Stream[string, string]) {
	s.ToWith(streams.Destination[string, string]{
		TopicFor:  func(r streams.Record[string, string]) string { return r.Value },
		Partition: func(_, _ string, partitions int32) int32 { return partitions - 1 },
	}, streams.String, streams.String)
}

func (f *fixture) expectPlaced(topic string, want ...string) {
	f.Helper()
	got := map[string]bool{}
	records := f.read(topic, len(want))
	for _, r := range records {
		got[fmt.Sprintf("%s@%d", r.Key, r.Partition)] = true
	}
	for _, placed := range want {
		if !got[placed] || len(records) != len(want) {
			f.Fatalf("topic %s has %d records, %v; want %v", topic, len(records), got, want)
		}
	}
}

func routedTopicChanges(f *fixture) {
	t := streams.NewTopology("app")
	routeByValue(from(t, "lines"))
	var s steppedEngine
	s.start(f, t)
	f.produce("lines", "a", "eu")
	s.process(1)
	f.succeed(f.admin.CreatePartitions(f.Context(), 2, "eu"))
	s.skew += time.Minute
	suite.NoError(f, s.engine.Step())
	f.produce("lines", "b", "eu")
	s.process(2)
	f.expectPlaced("eu", "a@1", "b@3")

	f.succeed(f.admin.DeleteTopic(f.Context(), "eu"))
	f.cluster.CreateTopic("eu", 1)
	s.skew += time.Minute
	suite.NoError(f, s.engine.Step())
	f.produce("lines", "c", "eu")
	s.process(3)
	f.expectPlaced("eu", "c@0")
}

func routedCoalescedUpdates(f *fixture) {
	t := streams.NewTopology("app")
	routeByValue(
		streams.FromTable(t, "lines", "rows", streams.String, streams.String).Coalesce().ToStream())
	f.cluster.CreateTopic("us", 3)
	f.produce("lines", "a", "eu")
	f.produce("lines", "b", "us")
	var s steppedEngine
	s.start(f, t)
	s.until("the updates", func(v *engine.View) bool { return v.Produced == 2 })
	f.expectPlaced("eu", "a@1")
	f.expectPlaced("us", "b@2")
}
