package table_test

import (
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/streams"
)

// sharing returns a topology that joins "l" and "r" through a store that two processors share.
func sharing() *streams.Topology {
	t := streams.NewTopology("app")
	type context = streams.Context[string, string, string]
	s := streams.NewStore(t, "shared", streams.String, streams.String)
	p := streams.Processor[string, string, string, string]{
		Stores: []streams.AnyStore{s},
		OnRecord: func(c *context, r streams.Record[string, string]) error {
			if _, found := s.Get(c, r.Key); found && !r.NullKey {
				c.Emit(r.Key, r.Value)
			}
			s.Put(c, r.Key, r.Value)
			return nil
		},
	}
	for _, topic := range []string{"l", "r"} {
		streams.Process(textStream(t, topic), topic, p).To("out", streams.String, streams.String)
	}
	return t
}

func TestProcessorsThatShareAStoreNeedOnePartitioner(t *testing.T) {
	for _, keys := range []int{5, placedKeys} {
		run := func(l, r producer) error {
			n := newNetwork(t, sharing(), placedPartitions)
			n.write("l", l, 0, keys)
			n.write("r", r, 0, keys)
			return n.drain()
		}
		for _, other := range []producer{librdkafka(), modulo()} {
			expectStop(t, run(java("%d"), other), "Repartition")
			suite.NoError(t, run(other, other))
		}
	}
}
