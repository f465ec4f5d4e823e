package table_test

import (
	"fmt"
	"hash/crc32"
	"hash/fnv"
	"strings"
	"testing"
	"time"

	"odradek/internal/gateway"
	"odradek/streams"
	"odradek/streams/internal/task"
)

const placedPartitions, placedKeys = 4, 200

// producer returns the bytes and the partition of a key.
type producer func(id int) (key []byte, partition int32)

func hashing(format string, partition func(key []byte) int32) producer {
	return func(id int) ([]byte, int32) {
		key := fmt.Appendf(nil, format, id)
		return key, partition(key)
	}
}

func java(format string) producer {
	return hashing(format, func(key []byte) int32 { return gateway.Partition(key, placedPartitions) })
}

func librdkafka() producer {
	return hashing("%d", func(key []byte) int32 {
		return int32(crc32.ChecksumIEEE(key) % placedPartitions)
	})
}

func sarama() producer {
	return hashing("%d", func(key []byte) int32 {
		h := fnv.New32a()
		h.Write(key)
		p := int32(h.Sum32()) % placedPartitions
		return max(p, -p)
	})
}

func modulo(id int) ([]byte, int32) { return fmt.Append(nil, id), int32(id % placedPartitions) }

// produce writes each key once, and a null key to each partition, and processes them.
func (n *network) produce(topic string, p producer) error {
	for id := range placedKeys {
		key, partition := p(id)
		to := gateway.TopicPartition{Topic: topic, Partition: partition}
		n.send(to, gateway.Record{Key: key, Value: []byte(topic)})
		if to.Partition = int32(id); id < placedPartitions {
			n.send(to, gateway.Record{Value: []byte(topic)})
		}
	}
	return n.drain()
}

type textRecords = streams.Stream[string, string]

// joined returns a topology that joins the topics "l" and "r" by key. Each passes through read.
func joined(kind string, read func(topic string, s *textRecords) *textRecords) *streams.Topology {
	t := streams.NewTopology("app")
	l, r := read("l", textStream(t, "l")), read("r", textStream(t, "r"))
	own := func(key, _ string) (string, bool) { return key, true }
	var out *textRecords
	switch kind {
	case "streams":
		out = streams.Join(l, r, "j", streams.JoinWindows{After: time.Hour}, concat)
	case "stream-table":
		out = streams.JoinTable(l, r.ToTable("r"), "j", concat)
	case "tables":
		out = streams.JoinTables(l.ToTable("l"), r.ToTable("r"), concat).ToStream()
	case "foreign key":
		out = streams.JoinForeignKey(l.ToTable("l"), r.ToTable("r"), "j", own, concat, streams.String).
			ToStream()
	case "after foreign key":
		first := streams.LeftJoinForeignKey(l.ToTable("l"), burstTable(t, "third"), "j",
			firstLetter, leftPair, streams.String)
		out = streams.JoinTables(first, r.ToTable("r"), concat).ToStream()
	}
	out.To("out", streams.String, streams.String)
	return t
}

func asProduced(_ string, s *textRecords) *textRecords { return s }

func repartitioned(topic string, s *textRecords) *textRecords { return s.Repartition(topic, 0) }

func (n *network) produceBoth(l, r producer) error {
	if err := n.produce("r", r); err != nil {
		return err
	}
	return n.produce("l", l)
}

func (n *network) expectJoined(err error, warns bool) {
	n.t.Helper()
	if err != nil || len(n.out) != placedKeys || warns != (len(n.warnings) > 0) ||
		len(n.warnings) > placedPartitions {
		n.t.Fatalf("%d of %d keys are joined; error %v; warnings %q",
			len(n.out), placedKeys, err, n.warnings)
	}
}

func expectStop(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range append(parts, "not co-partitioned") {
		if !strings.Contains(fmt.Sprint(err), part) {
			t.Errorf("the error is %v, want %q", err, part)
		}
	}
}

func joinKinds() []string {
	return []string{"streams", "stream-table", "tables", "after foreign key", "foreign key"}
}

func TestDifferentPartitionersStopEveryJoinUntilRepartitioned(t *testing.T) {
	grown := hashing("%d", func(key []byte) int32 { return gateway.Partition(key, 3) })
	for _, kind := range joinKinds() {
		for name, c := range map[string]struct {
			l, r producer
			want string
		}{
			"librdkafka": {java("%d"), librdkafka(), "CRC-32"},
			"Sarama":     {java("%d"), sarama(), "FNV-1a"},
			"neither":    {librdkafka(), sarama(), "FNV-1a"},
			"custom":     {java("%d"), modulo, "murmur2"},
			"grown":      {java("%d"), grown, "fewer partitions"},
		} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				n := newNetwork(t, joined(kind, asProduced), placedPartitions)
				expectStop(t, n.produceBoth(c.l, c.r), "topic r ", "Repartition", c.want)
				n.deploy(joined(kind, asProduced), placedPartitions, n.offsets())
				expectStop(t, n.drain())

				n = newNetwork(t, joined(kind, repartitioned), placedPartitions)
				n.expectJoined(n.produceBoth(c.l, c.r), false)
			})
		}
	}
}

func TestEqualPartitionersKeepWorking(t *testing.T) {
	for _, kind := range joinKinds() {
		for name, p := range map[string]producer{
			"Java": java("%d"), "librdkafka": librdkafka(), "Sarama": sarama(), "custom": modulo,
		} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				n := newNetwork(t, joined(kind, asProduced), placedPartitions)
				if kind == "foreign key" { // its left table may have any partitioner
					n.expectJoined(n.produceBoth(p, java("%d")), false)
				} else {
					n.expectJoined(n.produceBoth(p, p), name == "custom")
				}
			})
		}
	}
}

func TestRowsThatWereStoredWithoutTheCheckAreFound(t *testing.T) {
	load := streams.NewTopology("app")
	textStream(load, "r").ToTable("r")
	for _, kind := range joinKinds()[1:] {
		t.Run(kind, func(t *testing.T) {
			n := newNetwork(t, load, placedPartitions)
			n.check(n.produce("r", librdkafka()))
			n.deploy(joined(kind, asProduced), placedPartitions, nil)
			expectStop(t, n.produce("l", java("%d")), "CRC-32")
			n.deploy(joined(kind, repartitioned), placedPartitions, n.offsets())
			expectStop(t, n.drain(), "stored before its input was repartitioned", "reset")
		})
	}
}

func TestEvidenceSurvivesARestart(t *testing.T) {
	for want, p := range map[string]producer{"CRC-32": librdkafka(), "unknown partitioner": modulo} {
		n := newNetwork(t, joined("streams", asProduced), placedPartitions)
		n.check(n.produce("r", p))
		n.deploy(joined("streams", asProduced), placedPartitions, n.offsets())
		expectStop(t, n.produce("l", java("%d")), want)
	}
}

func TestProcessorThatChangesKeysDespiteKeepsKeyIsFound(t *testing.T) {
	type context = streams.Context[string, string, string]
	lying := func(topic string, s *textRecords) *textRecords {
		if s = repartitioned(topic, s); topic == "r" {
			return s
		}
		return streams.Process(s, "p", streams.Processor[string, string, string, string]{
			KeepsKey: true,
			OnRecord: func(c *context, r streams.Record[string, string]) error {
				c.Emit(r.Key+"0", r.Value)
				return nil
			},
		})
	}
	n := newNetwork(t, joined("stream-table", lying), placedPartitions)
	expectStop(t, n.produceBoth(java("%d"), java("%d")), "remove KeepsKey")
}

func lookingUp[K any](left, right streams.Codec[K], repartition bool) *streams.Topology {
	t := streams.NewTopology("app")
	l := streams.From(t, "l", left, streams.String)
	r := streams.From(t, "r", right, streams.String)
	if repartition {
		l, r = l.WithCodecs(right, nil).Repartition("l", 0), r.Repartition("r", 0)
	}
	streams.JoinTable(l, r.ToTable("r"), "j", concat).To("out", right, streams.String)
	return t
}

func TestDifferentKeyEncodingsStopAJoinUntilRepartitioned(t *testing.T) {
	json := streams.JSON[struct{ A, B int }]()
	long := func(id int) ([]byte, int32) {
		key, _ := streams.Int64.Append(nil, int64(id))
		return key, gateway.Partition(key, placedPartitions)
	}
	for name, c := range map[string]struct {
		topology func(repartition bool) *streams.Topology
		l, r     producer
		want     string
	}{
		"whitespace": {func(r bool) *streams.Topology { return lookingUp(json, json, r) },
			java(`{"A": %d, "B": 0}`), java(`{"A":%d,"B":0}`), "the producer wrote the key as"},
		"field order": {func(r bool) *streams.Topology { return lookingUp(json, json, r) },
			java(`{"A":%d,"B":0}`), java(`{"B":0,"A":%d}`), "spells keys differently"},
		"codec": {func(r bool) *streams.Topology { return lookingUp(streams.Decimal, streams.Int64, r) },
			java("%d"), long, "the key codecs differ"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t, c.topology(false), placedPartitions)
			expectStop(t, n.produceBoth(c.l, c.r), c.want)
			n = newNetwork(t, c.topology(true), placedPartitions)
			n.expectJoined(n.produceBoth(c.l, c.r), false)
		})
	}
}

func TestProducerThatChangesLaterIsFound(t *testing.T) {
	json := streams.JSON[struct{ A, B int }]()
	usual := java(`{"A":%d,"B":0}`)
	elsewhere := hashing(`{"A":%d,"B":0}`, func([]byte) int32 { return 0 })
	for _, later := range []producer{java(`{"A": %d,"B":0}`), java(`{"B":0,"A":%d}`), elsewhere} {
		n := newNetwork(t, lookingUp(json, json, false), placedPartitions)
		n.expectJoined(n.produceBoth(usual, usual), false)
		expectStop(t, n.produce("l", later), "topic l ")
	}
}

func TestEqualSpellingsKeepWorking(t *testing.T) {
	json := streams.JSON[string]()
	unescaped := func(id int) ([]byte, int32) {
		if id < placedKeys-10 {
			return java(`"%d"`)(id)
		}
		return java(`"<%d>"`)(id)
	}
	for _, p := range []producer{java(` "%d"`), unescaped} {
		n := newNetwork(t, lookingUp(json, json, false), placedPartitions)
		n.expectJoined(n.produceBoth(p, p), true)
	}
}

func BenchmarkStreamTableJoin(b *testing.B) {
	json := streams.JSON[struct{ A int }]()
	for name, topology := range map[string]*streams.Topology{
		"String": lookingUp(streams.String, streams.String, false), "JSON": lookingUp(json, json, false),
	} {
		// With one partition there is no check.
		for _, partitions := range []int32{1, placedPartitions} {
			b.Run(fmt.Sprint(name, "/partitions=", partitions), func(b *testing.B) {
				benchmarkJoin(b, newNetwork(b, topology, partitions))
			})
		}
	}
}

func benchmarkJoin(b *testing.B, n *network) {
	var steps []task.Step
	for id := range 4000 {
		if key, partition := java(`{"A":%d}`)(id); partition == 0 {
			r := gateway.Record{Key: key, Value: key, Offset: int64(len(steps))}
			n.check(n.tasks[0].Apply(task.Step{Topic: "r", Record: r}))
			steps = append(steps, task.Step{Topic: "l", Record: r})
		}
	}
	for i := 0; b.Loop(); i++ {
		n.check(n.tasks[0].Apply(steps[i%len(steps)]))
	}
}
