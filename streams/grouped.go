package streams

import "odradek/streams/internal/flow"

// Grouped is a stream that is ready to be aggregated by key.
type Grouped[K, V any] struct{ stream *Stream[K, V] }

// GroupByKey groups records by their current key. If a step may have changed the key, each
// aggregation repartitions the stream through a topic named after its store. Topics that
// have been merged must be co-partitioned, or a key has a result in each of several tasks. A
// warning reports topics that may not be.
func (s *Stream[K, V]) GroupByKey() *Grouped[K, V] { return &Grouped[K, V]{s} }

// GroupBy groups records by a new key, through the internal topic
// <application>-<name>-repartition. It drops records whose new key is null.
func GroupBy[K, V, L any](
	s *Stream[K, V], name string, selectKey func(K, V) L, key Codec[L], value Codec[V],
) *Grouped[L, V] {
	return SelectKey(s, selectKey).WithCodecs(key, value).
		repartition("GroupBy", name, true).GroupByKey()
}

// input returns the stream for the aggregation with the given store, partitioned by key.
func (g *Grouped[K, V]) input(step, store string) *Stream[K, V] {
	if !g.stream.rekeyed {
		requireCodec(g.stream.topology, step, "key", g.stream.codecs.Key)
	}
	in := *g.stream.partitioned(step, store, true)
	in.port = flow.Aggregating(in.port, in.codecs.Key)
	return &in
}
