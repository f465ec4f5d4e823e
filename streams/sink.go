package streams

import "odradek/streams/internal/flow"

// To writes the stream to a topic. Keys are partitioned as by Java's producer. A record with a
// null key keeps the number of its input partition, modulo the topic's partition count.
func (s *Stream[K, V]) To(topic string, key Codec[K], value Codec[V]) {
	flow.Sink(s.port, s.topology.builder.Topic(topic), givenCodecs(s.topology, "To", key, value))
}
