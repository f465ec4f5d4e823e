package streamstest

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/sim/testbed"
	"odradek/streams"
	"odradek/streams/internal/driver"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/streamstest/internal/simulation"
)

// Run is one seed of a [Simulation].
type Run struct {
	Seed uint64
	// Rand is determined by the seed. Use it to generate input.
	Rand *rand.Rand

	handle
	t         T
	config    simulation.Config
	committed testbed.Records // nil before Check
}

// handle is embedded under an unexported name, so that it is not part of the API.
type handle = simulation.Handle

// partitions returns the partition count of the topics that Simulation.Partitions omits.
func (run *Run) partitions() int32 { return 1 + int32(run.Seed%3) }

// Produce adds records to a run's input. The records are written in call order, spread over the
// period in which faults occur. Keys are partitioned as by Java's producer, and null keys at
// random. A zero Time means one millisecond after the previous record, or the Unix epoch for the
// first.
//
// The codecs may differ from the topology's, to test malformed records.
func Produce[K, V any](
	run *Run, topic string, key streams.Codec[K], value streams.Codec[V],
	records ...streams.Record[K, V],
) {
	run.t.Helper()
	c := &run.config
	if run.committed != nil {
		run.t.Fatalf("streamstest: the run has ended; call Produce in Simulation.Input")
	}
	reads := func(g *graph.Graph) bool {
		return driver.Reads(g, topic) && (c.Partitions[topic] > 0 || driver.MayUse(g, topic))
	}
	if !slices.ContainsFunc(c.Graphs(), reads) {
		run.t.Fatalf("streamstest: topic %q is not an input of %v", topic, c.Versions[0].Graph)
	}
	c.Partitions[topic] = cmp.Or(c.Partitions[topic], run.partitions())
	for _, r := range records {
		if r.Time.IsZero() {
			if r.Time = time.UnixMilli(0); len(c.Input) > 0 {
				r.Time = time.UnixMilli(c.Input[len(c.Input)-1].Timestamp + 1)
			}
		}
		raw, err := encodeRecord(flow.Codecs[K, V]{Key: key, Value: value}, r)
		if err != nil {
			run.t.Fatalf("streamstest: encode a record for topic %s: %v", topic, err)
		}
		to := gateway.TopicPartition{Topic: topic}
		if key := flow.PartitionKey(key, raw.Key); key != nil {
			to.Partition = gateway.Partition(key, c.Partitions[topic])
		} else {
			to.Partition = run.Rand.Int32N(c.Partitions[topic])
		}
		c.Input = append(c.Input, testbed.Input{To: to, Record: raw})
	}
}

// Consume returns the committed records of an input, output, dead-letter or internal topic,
// partition by partition and in offset order. A changelog may have been compacted. If the topology
// chooses topics per record, the topic need not exist.
func Consume[K, V any](
	run *Run, topic string, key streams.Codec[K], value streams.Codec[V],
) (records []streams.Record[K, V]) {
	run.t.Helper()
	if run.committed == nil {
		run.t.Fatalf("streamstest: the run has not started; call Consume in Simulation.Check")
	}
	p, graphs := gateway.TopicPartition{Topic: topic}, run.config.Graphs()
	exists := func() bool { _, found := run.committed[p]; return found }
	mayUse := func(g *graph.Graph) bool { return driver.MayUse(g, topic) }
	if !exists() && !slices.ContainsFunc(graphs, mayUse) {
		run.t.Fatalf("streamstest: there is no topic %q in %v", topic, graphs[len(graphs)-1])
	}
	for ; exists(); p.Partition++ {
		for _, raw := range run.committed[p] {
			r, err := decodeRecord(flow.Codecs[K, V]{Key: key, Value: value}, raw)
			if err != nil {
				run.t.Fatalf("streamstest: decode %v at %d: %v", p, raw.Offset, err)
			}
			records = append(records, r)
		}
	}
	return records
}
