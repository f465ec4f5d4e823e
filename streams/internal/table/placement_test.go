package table_test

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"hash/fnv"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/internal/task"
)

const placedPartitions, placedKeys = 4, 200

// producer returns the bytes and the partition of a key.
type producer func(id int) (key []byte, partition int32)

// partitioner selects the partition of the key with the given index.
type partitioner func(key []byte, index int, count int32) int32

func byMurmur2(key []byte, _ int, count int32) int32 { return gateway.Partition(key, count) }

func byCRC(key []byte, _ int, count int32) int32 {
	return int32(crc32.ChecksumIEEE(key) % uint32(count))
}

func byFNV(key []byte, _ int, count int32) int32 {
	h := fnv.New32a()
	h.Write(key)
	p := int32(h.Sum32()) % count
	return max(p, -p)
}

func roundRobin(_ []byte, index int, count int32) int32 { return int32(index) % count }

func placing(format string, p partitioner, count int32) producer {
	return func(id int) ([]byte, int32) {
		key := fmt.Appendf(nil, format, id)
		return key, p(key, id, count)
	}
}

func java(format string) producer { return placing(format, byMurmur2, placedPartitions) }
func librdkafka() producer        { return placing("%d", byCRC, placedPartitions) }
func sarama() producer            { return placing("%d", byFNV, placedPartitions) }
func modulo() producer            { return placing("%d", roundRobin, placedPartitions) }

func fixed(format string, partition int32) producer {
	return placing(format, func([]byte, int, int32) int32 { return partition }, placedPartitions)
}

// write sends the keys of [first, end) to a topic.
func (n *network) write(topic string, p producer, first, end int) {
	for id := first; id < end; id++ {
		key, partition := p(id)
		n.send(gateway.TopicPartition{Topic: topic, Partition: partition},
			gateway.Record{Key: key, Value: []byte(topic)})
	}
}

// produce writes each key once, and a null key to each partition, and processes them.
func (n *network) produce(topic string, p producer) error {
	for partition := range int32(placedPartitions) {
		n.send(gateway.TopicPartition{Topic: topic, Partition: partition},
			gateway.Record{Value: []byte(topic)})
	}
	n.write(topic, p, 0, placedKeys)
	return n.drain()
}

type textRecords = streams.Stream[string, string]

// joined returns a topology that joins the topics "l" and "r" by key. Each passes through read.
func joined(kind string, read func(topic string, s *textRecords) *textRecords) *streams.Topology {
	t := streams.NewTopology("app")
	joinTopics(t, kind, read("l", textStream(t, "l")), read("r", textStream(t, "r")))
	return t
}

func joinTopics[K any](t *streams.Topology, kind string, l, r *streams.Stream[K, string]) {
	own := func(key K, _ string) (K, bool) { return key, true }
	var out *streams.Stream[K, string]
	switch kind {
	case "streams":
		within := streams.JoinWindows{After: time.Hour, Grace: streams.NoGrace}
		out = streams.Join(l, r, "j", within, concat)
	case "stream-table":
		out = streams.JoinTable(l, r.ToTable("r"), "j", concat)
	case "processor":
		out = readTable(l, r.ToTable("r"), func(key K) K { return key })
	case "tables":
		out = streams.JoinTables(l.ToTable("l"), r.ToTable("r"), concat).ToStream()
	case "foreign key":
		out = streams.JoinForeignKey(l.ToTable("l"), r.ToTable("r"), "j", own, concat, streams.String).
			ToStream()
	case "after foreign key":
		first := streams.LeftJoinForeignKey(l.ToTable("l"), burstTable(t, "third"), "j",
			func(K, string) (string, bool) { return "a", true }, leftPair, streams.String)
		out = streams.JoinTables(first, r.ToTable("r"), concat).ToStream()
	}
	out.To("out", streams.JSON[K](), streams.String)
}

// readTable adds a processor that joins each record with the row of the key that keyOf returns.
func readTable[K any](
	s *streams.Stream[K, string], rows *streams.Table[K, string], keyOf func(K) K,
) *streams.Stream[K, string] {
	return streams.Process(s, "j", streams.Processor[K, string, K, string]{
		Stores: []streams.AnyStore{rows},
		OnRecord: func(c *streams.Context[K, K, string], r streams.Record[K, string]) error {
			if r.NullKey {
				return nil
			}
			if row, found := rows.Get(c, keyOf(r.Key)); found {
				c.Emit(r.Key, concat(r.Value, row))
			}
			return nil
		},
	})
}

func TestProcessorStopsAtKeysOfOtherPartitions(t *testing.T) {
	for name, p := range map[string]producer{
		"Java": java("%d"), "librdkafka": librdkafka(), "custom": modulo(),
	} {
		for _, keys := range []int{8, placedKeys} {
			run := func(keyOf func(string) string) error {
				topology := streams.NewTopology("app")
				readTable(textStream(topology, "l"), textStream(topology, "r").ToTable("r"), keyOf)
				n := newNetwork(t, topology, placedPartitions)
				n.write("r", p, 0, keys)
				suite.NoError(t, n.drain())
				n.write("l", p, 0, 2*keys) // half of them have no row
				return n.drain()
			}
			if err := run(func(key string) string { return key }); err != nil {
				t.Errorf("%s, %d keys: looking up the record's key fails: %v", name, keys, err)
			}
			expectStop(t, run(func(string) string { return "1" }), "SelectKey", "FromGlobalTable")
		}
	}
}

func asProduced(_ string, s *textRecords) *textRecords { return s }

func repartitioned(topic string, s *textRecords) *textRecords { return s.Repartition(topic, 0) }

func assumed(topic string, s *textRecords) *textRecords {
	if topic == "r" {
		return s.AssumeCopartitioned()
	}
	return s
}

func (n *network) produceBoth(l, r producer) error {
	if err := n.produce("r", r); err != nil {
		return err
	}
	return n.produce("l", l)
}

func (n *network) expectJoined(err error) {
	n.t.Helper()
	if n.flush(); err != nil || len(n.out) != placedKeys {
		n.t.Fatalf("%d of %d keys are joined; error %v", len(n.out), placedKeys, err)
	}
}

func expectStop(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range append(parts, "not co-partitioned", "AssumeCopartitioned") {
		if !strings.Contains(fmt.Sprint(err), part) {
			t.Errorf("the error is %v, want %q", err, part)
		}
	}
}

func joinKinds() []string {
	return []string{"streams", "stream-table", "processor", "tables", "after foreign key",
		"foreign key"}
}

func TestDifferentPartitionersAreFoundInEveryJoinUntilRepartitioned(t *testing.T) {
	for _, kind := range joinKinds() {
		for name, c := range map[string]struct {
			l, r producer
			want string
		}{
			"librdkafka": {java("%d"), librdkafka(), "CRC-32"},
			"Sarama":     {java("%d"), sarama(), "FNV-1a"},
			"neither":    {librdkafka(), sarama(), "FNV-1a"},
			"custom":     {java("%d"), modulo(), "partition"},
			"grown":      {java("%d"), placing("%d", byMurmur2, 3), "partition"},
		} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				n := newNetwork(t, joined(kind, asProduced), placedPartitions)
				expectStop(t, n.produceBoth(c.l, c.r), "topic r", "Repartition", c.want)
				n.deploy(joined(kind, assumed), placedPartitions, n.offsets())
				suite.NoError(n.t, n.drain())
				n = newNetwork(t, joined(kind, repartitioned), placedPartitions)
				n.expectJoined(n.produceBoth(c.l, c.r))
			})
		}
	}
}

func TestFewKeysNeverMissTheirPartnersSilently(t *testing.T) {
	suite.LongOnly(t)
	for _, kind := range joinKinds() {
		for _, count := range []int32{3, 12} {
			producers := map[string]producer{
				"murmur2": placing("%d", byMurmur2, count), "CRC-32": placing("%d", byCRC, count),
				"FNV-1a": placing("%d", byFNV, count), "round-robin": placing("%d", roundRobin, count),
				"Int64": longKeys(count),
			}
			for l := range producers {
				for r := range producers {
					for _, keys := range []int{1, 5, 20} {
						topology := streams.NewTopology("app")
						joinTopics(topology, kind, numbers(topology, "l", l), numbers(topology, "r", r))
						n, first := newNetwork(t, topology, count), 100*keys*int(count)
						n.write("r", producers[r], first, first+keys)
						err := n.drain()
						n.write("l", producers[l], first, first+keys)
						err = cmp.Or(err, n.drain())
						n.flush()
						alike := l == r && kind != "foreign key"
						if (err == nil && len(n.out) < keys) || (err != nil && alike) {
							t.Errorf("%s, %s and %s, %d partitions: %d of %d keys are joined; error %v",
								kind, l, r, count, len(n.out), keys, err)
						}
					}
				}
			}
		}
	}
}

// Neither sample has the keys that the inputs share, unless it is that of the small input.
func TestFewKeysMeetManyKeys(t *testing.T) {
	const many = 4000
	for name, c := range map[string]struct{ large, small producer }{
		"known, custom": {java("%d"), modulo()},
		"known, known":  {librdkafka(), java("%d")},
	} {
		for _, smallFirst := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/", smallFirst), func(t *testing.T) {
				n := newNetwork(t, joined("tables", asProduced), placedPartitions)
				writes := []func(){
					func() { n.write("l", c.large, 0, many) },
					func() { n.write("r", c.small, many-5, many) },
				}
				if smallFirst {
					slices.Reverse(writes)
				}
				writes[0]()
				suite.NoError(t, n.drain())
				writes[1]()
				expectStop(t, n.drain())
			})
		}
	}
}

func numbers(t *streams.Topology, topic, producer string) *streams.Stream[int64, string] {
	if producer == "Int64" {
		return streams.From(t, topic, streams.Int64, streams.String)
	}
	return streams.From(t, topic, streams.Decimal, streams.String)
}

func longKeys(count int32) producer {
	return func(id int) ([]byte, int32) {
		key := binary.BigEndian.AppendUint64(nil, uint64(id))
		return key, gateway.Partition(key, count)
	}
}

func TestCopiesOfARowNeedADeclaration(t *testing.T) {
	for name, copies := range map[string][]producer{
		"stale copies":    {placing("%d", byMurmur2, 3), java("%d")},
		"new producer":    {librdkafka(), java("%d")},
		"every partition": {fixed("%d", 0), fixed("%d", 1), fixed("%d", 2), fixed("%d", 3)},
	} {
		for _, kind := range joinKinds() {
			t.Run(name+"/"+kind, func(t *testing.T) {
				run := func(n *network) (err error) {
					for _, p := range copies {
						err = cmp.Or(err, n.produce("r", p))
					}
					return cmp.Or(err, n.produce("l", java("%d")))
				}
				expectStop(t, run(newNetwork(t, joined(kind, asProduced), placedPartitions)))
				n := newNetwork(t, joined(kind, assumed), placedPartitions)
				n.expectJoined(run(n))
			})
		}
	}
}

func TestJoinOfManyTopicsFitsTheOffsetMetadata(t *testing.T) {
	topology := streams.NewTopology("app")
	l := textStream(topology, "l")
	for i := range 200 {
		l = l.Merge(textStream(topology, fmt.Sprint("l", i)))
	}
	joinTopics(topology, "stream-table", l, textStream(topology, "r"))
	n := newNetwork(t, topology, 2)
	n.expectJoined(n.produceBoth(placing("%d", byMurmur2, 2), placing("%d", byMurmur2, 2)))
}

func TestEqualPartitionersKeepWorking(t *testing.T) {
	mostlyJava := func(id int) ([]byte, int32) {
		if id < placedKeys-20 {
			return java("%d")(id)
		}
		return fixed("%d", 0)(id)
	}
	for _, kind := range joinKinds() {
		for name, p := range map[string]producer{
			"Java": java("%d"), "librdkafka": librdkafka(), "Sarama": sarama(), "custom": modulo(),
			"mostly Java": mostlyJava,
		} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				n := newNetwork(t, joined(kind, asProduced), placedPartitions)
				if kind == "foreign key" { // its left table may have any partitioner
					n.expectJoined(n.produceBoth(p, java("%d")))
				} else {
					n.expectJoined(n.produceBoth(p, p))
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
			suite.NoError(n.t, n.produce("r", librdkafka()))
			n.deploy(joined(kind, asProduced), placedPartitions, nil)
			expectStop(t, n.produce("l", java("%d")), "CRC-32")
			n.deploy(joined(kind, repartitioned), placedPartitions, nil)
			expectStop(t, n.drain(), "stored before its input was repartitioned", "reset")
		})
	}
}

func TestEvidenceSurvivesARestart(t *testing.T) {
	n := newNetwork(t, joined("streams", asProduced), placedPartitions)
	suite.NoError(n.t, n.produce("r", librdkafka()))
	n.deploy(joined("streams", asProduced), placedPartitions, n.offsets())
	expectStop(t, n.produce("l", java("%d")), "CRC-32")
	n.deploy(joined("streams", asProduced), placedPartitions, n.offsets())
	expectStop(t, n.drain(), "CRC-32")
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

func TestDifferentKeyEncodingsAreFoundUntilRepartitioned(t *testing.T) {
	json := streams.JSON[struct{ A, B int }]()
	for name, c := range map[string]struct {
		topology func(repartition bool) *streams.Topology
		l, r     producer
		want     string
	}{
		"whitespace": {func(r bool) *streams.Topology { return lookingUp(json, json, r) },
			java(`{"A": %d, "B": 0}`), java(`{"A":%d,"B":0}`), "the producer wrote the key as"},
		"field order": {func(r bool) *streams.Topology { return lookingUp(json, json, r) },
			java(`{"A":%d,"B":0}`), java(`{"B":0,"A":%d}`), "topic r"},
		"codec": {func(r bool) *streams.Topology { return lookingUp(streams.Decimal, streams.Int64, r) },
			java("%d"), longKeys(placedPartitions), "the key codecs differ"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t, c.topology(false), placedPartitions)
			expectStop(t, n.produceBoth(c.l, c.r), c.want)
			n = newNetwork(t, c.topology(true), placedPartitions)
			n.expectJoined(n.produceBoth(c.l, c.r))
		})
	}
}

func TestProducerThatChangesLaterIsFound(t *testing.T) {
	json := streams.JSON[struct{ A, B int }]()
	usual := java(`{"A":%d,"B":0}`)
	elsewhere := fixed(`{"A":%d,"B":0}`, 0)
	for _, later := range []producer{java(`{"A": %d,"B":0}`), java(`{"B":0,"A":%d}`), elsewhere} {
		n := newNetwork(t, lookingUp(json, json, false), placedPartitions)
		n.expectJoined(n.produceBoth(usual, usual))
		n.write("l", usual, 0, 5000) // beyond the offsets whose keys are always encoded
		n.write("l", later, 0, 1000)
		expectStop(t, n.drain(), "topic l ")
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
		n.expectJoined(n.produceBoth(p, p))
	}
	// One input has the first key that the codec escapes.
	n := newNetwork(t, lookingUp(json, json, false), placedPartitions)
	n.write("r", unescaped, 0, placedKeys-10)
	suite.NoError(t, n.drain())
	suite.NoError(t, n.produce("l", unescaped))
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
			r := gateway.Record{Key: key, Value: key, Offset: int64(10_000 + len(steps))}
			suite.NoError(n.t, n.tasks[0].Apply(task.Step{Topic: "r", Record: r}))
			steps = append(steps, task.Step{Topic: "l", Record: r})
		}
	}
	for i := 0; b.Loop(); i++ {
		suite.NoError(n.t, n.tasks[0].Apply(steps[i%len(steps)]))
	}
}
