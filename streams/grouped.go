package streams

import "odradek/streams/internal/flow"

// Grouped is a stream that is ready to be aggregated by key.
type Grouped[K, V any] struct{ stream *Stream[K, V] }

// GroupByKey groups records by their current key. If a step may have changed the key, each
// aggregation repartitions the stream through a topic named after its store. For topics that have
// been merged, see [Stream.Merge].
func (s *Stream[K, V]) GroupByKey() *Grouped[K, V] { return &Grouped[K, V]{s} }

// GroupBy groups records by a new key, through the internal topic
// <application>-<name>-repartition. It drops records whose new key is null.
func GroupBy[K, V, L any](
	s *Stream[K, V], name string, selectKey func(K, V) L, key Codec[L], value Codec[V],
) *Grouped[L, V] {
	if s.port.Node.Interleaves || suitsAnyValue(value) {
		s = s.WithCodecs(nil, value) // for a split topic
	}
	return SelectKey(s, selectKey).WithCodecs(key, value).
		repartition("GroupBy", name, true).GroupByKey()
}

// input returns the stream for the aggregation with the given store, partitioned by key.
func (g *Grouped[K, V]) input(step, store string) *Stream[K, V] {
	if !g.stream.rekeyed {
		requireCodec(g.stream.topology, step, "key", g.stream.codecs.Key)
	}
	in := *g.stream.partitioned(step, store, true)
	codecs := in.codecs
	lossless := isLossless(codecs.Value)
	switch {
	case lossless:
	case step == "Count":
		codecs.Value = flow.Presence[V]{}
	case in.guessed:
		codecs.Value = nil
	}
	in.port = flow.Aggregating(in.port, store, codecs, lossless)
	return &in
}

// isLossless reports whether a codec is known to decode each value as it was. Others may have been
// written only to read an input, or may register a schema in its subject when they encode.
func isLossless(codec any) bool {
	switch codec.(type) {
	case bytesCodec, stringCodec, int64Codec, int32Codec, decimalCodec:
		return true
	}
	return false
}
