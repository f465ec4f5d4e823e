package table_test

import (
	"testing"
	"time"

	"odradek/streams"
)

// merging returns a topology that merges "l" and "r", and writes the keys that occur in both.
func merging(kind string, read func(topic string, s *textRecords) *textRecords) *streams.Topology {
	t := streams.NewTopology("app")
	merged := read("l", textStream(t, "l")).Merge(read("r", textStream(t, "r"))).
		Filter(func(key, _ string) bool { return key != "" })
	both := func(_, value string) bool { return len(value) == 2 }
	add := func(a, b string) string { return a + b }
	var out *textRecords
	switch kind {
	case "aggregate":
		out = merged.GroupByKey().Reduce("m", add).ToStream().Filter(both)
	case "windows":
		windows := streams.WindowedBy(merged.GroupByKey(), streams.TumblingWindows(time.Hour))
		key := func(w streams.Windowed[string], _ string) string { return w.Key }
		out = streams.SelectKey(windows.Reduce("m", add).ToStream(), key).Filter(both)
	case "table":
		out = merged.ToTable("m").ToStream()
	}
	out.To("out", streams.String, streams.String)
	return t
}

func TestMergedTopicsNeedOnePartitioner(t *testing.T) {
	for _, kind := range []string{"aggregate", "windows", "table"} {
		t.Run(kind, func(t *testing.T) {
			n := newNetwork(t, merging(kind, asProduced), placedPartitions)
			n.expectWarning(n.produceBoth(java("%d"), librdkafka()), "CRC-32")
			n = newNetwork(t, merging(kind, repartitioned), placedPartitions)
			n.expectJoined(n.produceBoth(java("%d"), librdkafka()), false)
			n = newNetwork(t, merging(kind, asProduced), placedPartitions)
			n.expectJoined(n.produceBoth(librdkafka(), librdkafka()), false)
		})
	}
}
