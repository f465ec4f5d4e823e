package streams

import (
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
)

// To writes the stream to a topic. Keys are partitioned as by Java's producer. A record with a
// null key keeps the number of its input partition, modulo the topic's partition count.
//
// A missing topic is created. It is compacted if the topology reads it as a table, or writes only
// the updates of tables without windows to it.
//
// Time order does not extend to a [From] of the same topic, so [App.Run] rejects a new step that
// would depend on it. Use [Stream.Repartition], or call [Stream.ArrivalOrder] after that From.
func (s *Stream[K, V]) To(topic string, key Codec[K], value Codec[V]) {
	flow.Sink(s.port, s.output(topic), givenCodecs(s.topology, "To", key, value))
}

func (s *Stream[K, V]) output(topic string) *graph.Topic {
	t := s.topology.builder.Topic(topic)
	t.Rekeyed = t.Rekeyed || s.rekeyed
	return t
}

// Destination selects the topic and the partition of each record for [Stream.ToWith]. Set either
// Topic or TopicFor. All tasks share the functions, which must be deterministic. With a function, a
// delete stops the application unless V can be nil; see [Stream].
type Destination[K, V any] struct {
	// Topic is the topic of all records.
	Topic string
	// TopicFor returns the topic of a record. The topic need not be known in advance: if it is
	// missing, it is created like other output topics. The first record for a topic is rolled back
	// and processed again once the topic is ready. Added partitions and recreated topics are noticed
	// within about 30 s. A thread restarts its tasks whenever it has used more than about 10,000
	// topics.
	//
	// An invalid name, or that of an internal topic, follows the [ErrorPolicy]. A topic that the
	// principal may not use, or that the application reads as a stream or table, stops the application
	// under every policy.
	TopicFor func(Record[K, V]) string
	// Partition, if set, returns a record's partition, from 0 to partitions-1. Any other result
	// follows the [ErrorPolicy]. A null key is passed as the zero value. The default is to partition
	// as [Stream.To] does, which joins require of their inputs.
	Partition func(key K, value V, partitions int32) int32
}

// ToWith is [Stream.To] with a custom partitioner, a topic chosen per record, or both.
func (s *Stream[K, V]) ToWith(to Destination[K, V], key Codec[K], value Codec[V]) {
	target := flow.Target[K, V]{Partition: to.Partition}
	switch {
	case (to.Topic == "") == (to.TopicFor == nil):
		s.topology.builder.Errorf("ToWith: set exactly one of Destination.Topic and TopicFor")
		return
	case to.TopicFor != nil:
		target.TopicFor = func(r flow.Record[K, V]) string { return to.TopicFor(publicRecord(r)) }
	default:
		target.Topic = s.output(to.Topic)
	}
	flow.SinkTo(s.port, target, givenCodecs(s.topology, "ToWith", key, value))
}
