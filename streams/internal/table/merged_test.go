package table_test

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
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
		windows := streams.WindowedBy(merged.GroupByKey(), streams.TumblingWindows(time.Hour).Grace(0))
		key := func(w streams.Windowed[string], _ string) string { return w.Key }
		out = streams.SelectKey(windows.Reduce("m", add).ToStream(), key).Filter(both)
	case "count without codec":
		pointers := streams.MapValues(merged, func(v string) *string { return &v })
		tally := func(n int64) string { return strings.Repeat("|", int(n)) }
		out = streams.MapValues(pointers.GroupByKey().Count("m").ToStream(), tally).Filter(both)
	case "joined with input":
		rows := merged.GroupByKey().Reduce("m", add)
		left := func(value string, _ *string) string { return value }
		out = streams.LeftJoinTables(rows, textStream(t, "x").ToTable("x"), left).ToStream().Filter(both)
	case "unencoded field":
		type event struct{ Topic, copied string }
		events := streams.MapValues(merged, func(v string) event { return event{Topic: v} }).
			WithCodecs(nil, streams.JSON[event]())
		events = streams.MapValues(events, func(e event) event { return event{copied: e.Topic} })
		fold := func(_ string, e event, all string) string { return all + e.copied }
		out = streams.Aggregate(events.GroupByKey(), "m", nil, fold, streams.String).
			ToStream().Filter(both)
	case "common struct":
		type event struct{ describe func() string }
		wrap := func(v string) event { return event{func() string { return v }} }
		fold := func(_ string, e event, all string) string { return all + e.describe() }
		events := streams.MapValues(merged, wrap).GroupByKey()
		out = streams.Aggregate(events, "m", nil, fold, streams.String).ToStream().Filter(both)
	case "codec that only reads":
		texts := merged.WithCodecs(nil, onlyReading{streams.String}).GroupByKey()
		texts.Count("n")
		fold := func(_, value, all string) string { return all + value }
		out = streams.Aggregate(texts, "m", nil, fold, streams.String).ToStream().Filter(both)
	case "processor":
		out = streams.Process(merged, "p", appending(t)).Filter(both)
	case "table":
		out = merged.ToTable("m").ToStream()
	}
	out.To("out", streams.String, streams.String)
	return t
}

type onlyReading struct{ streams.Codec[string] }

func (onlyReading) Append([]byte, string) ([]byte, error) { return nil, errors.ErrUnsupported }

// appending emits all values that a key has had.
func appending(t *streams.Topology) streams.Processor[string, string, string, string] {
	type scope = streams.Context[string, string, string]
	values := streams.NewStore(t, "m", streams.String, streams.String)
	return streams.Processor[string, string, string, string]{
		Stores: []streams.AnyStore{values},
		OnRecord: func(c *scope, r streams.Record[string, string]) error {
			earlier, _ := values.Get(c, r.Key)
			values.Put(c, r.Key, earlier+r.Value)
			c.Emit(r.Key, earlier+r.Value)
			return nil
		},
	}
}

func TestMergedTopicsMayHaveAnyPartitioners(t *testing.T) {
	for _, kind := range []string{
		"aggregate", "windows", "count without codec", "joined with input", "unencoded field",
		"common struct", "codec that only reads",
	} {
		t.Run(kind, func(t *testing.T) {
			for _, other := range []producer{java("%d"), librdkafka(), modulo()} {
				n := newNetwork(t, merging(kind, asProduced), placedPartitions)
				n.expectJoined(n.produceBoth(java("%d"), other))
			}
		})
	}
}

func TestMergedTopicsThatAreReadDirectlyNeedOnePartitioner(t *testing.T) {
	for _, other := range []producer{librdkafka(), modulo()} {
		n := newNetwork(t, merging("processor", asProduced), placedPartitions)
		expectStop(t, n.produceBoth(java("%d"), other), "Repartition after the Merge")
	}
	n := newNetwork(t, merging("processor", asProduced), placedPartitions)
	n.expectJoined(n.produceBoth(librdkafka(), librdkafka()))
}

func TestMergeTopicExistsOnlyIfNeeded(t *testing.T) {
	renamed := merging("table", asProduced)
	renamed.RenameStore("old", "m")
	for topology, want := range map[*streams.Topology]string{
		merging("table", asProduced):    "app-m-merged-repartition",
		merging("table", repartitioned): "",
		merging("table", assumed):       "",
		renamed:                         "app-old-merged-repartition",
	} {
		suite.NoError(t, topology.Err())
		if got := regexp.MustCompile(`app-\w+-merged-\w+`).FindString(topology.String()); got != want {
			t.Errorf("the merge topic is %q, want %q:\n%v", got, want, topology)
		}
	}
}

// Neither kind of topic can replace the other: a relay topic would hide the input's partitions from
// a processor, and a merge topic cannot write every value.
func TestDeadLettersAfterAMergedCountHaveTheirValues(t *testing.T) {
	for _, topic := range []string{"app-l-by-key-repartition", "app-n-merged-repartition"} {
		topology := streams.NewTopology("app")
		l := textStream(topology, "l")
		if strings.Contains(topic, "merged") {
			streams.Process(l, "p", appending(topology))
		}
		pointer := func(v string) *string { return &v }
		counts := streams.MapValues(l.Merge(textStream(topology, "r")), pointer).GroupByKey().Count("n")
		counts.ToStream().Peek(func(string, int64) { panic("bad count") })
		policy := streams.ErrorPolicy{DeadLetterTopic: "dead"}
		d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{OnError: policy})
		streamstest.Input(d, "l", streams.String, streams.String).Pipe("k", "value")
		dead := streamstest.Output(d, "dead", streams.String, streams.String).ReadValues()
		if len(dead) != 1 || dead[0] != "value" || !strings.Contains(topology.String(), topic) {
			t.Errorf("the dead letters are %q, want one from %s:\n%v", dead, topic, topology)
		}
	}
}

// Shapes of a merge for which Kafka Streams has lost or miscounted records.
func TestMergeWithItselfAndWithRekeyedBranches(t *testing.T) {
	topology := streams.NewTopology("app")
	l, r := textStream(topology, "l"), textStream(topology, "r")
	same := func(key, _ string) string { return key }
	for name, merged := range map[string]*textRecords{
		"self":    l.Merge(l, r, r),
		"rekeyed": streams.SelectKey(l, same).Merge(l, r, streams.SelectKey(r, same)),
		"moved":   l.Repartition("l", 3).Merge(l, r, r),
	} {
		merged.GroupByKey().Count(name).ToStream().
			Filter(func(key string, n int64) bool { return key != "" && n == 4 }).
			To("out", prefixed{streams.String, name}, streams.Decimal)
	}
	n := newNetwork(t, topology, placedPartitions)
	suite.NoError(t, n.produceBoth(java("%d"), librdkafka()))
	if len(n.out) != 3*placedKeys {
		t.Errorf("%d keys have all of their records, want %d", len(n.out), 3*placedKeys)
	}
}

type prefixed struct {
	streams.Codec[string]
	prefix string
}

func (p prefixed) Append(dst []byte, key string) ([]byte, error) {
	return append(append(dst, p.prefix...), key...), nil
}
