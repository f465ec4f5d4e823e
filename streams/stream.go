package streams

import (
	"reflect"

	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// Stream is an unbounded sequence of records. Several steps may consume one stream; each receives
// every record, in the order in which the steps were added. They share the decoded key and value,
// so a callback must not modify what its arguments point to.
//
// # Deletes
//
// A record with a null value is a delete, or tombstone. A step passes a delete on without calling
// its function, or stops the application if it would need the value to know where the row is:
//
//   - [Stream.Filter], [Stream.Peek], the steps that map values, and joins with a table pass it on.
//     [Stream.Branch] passes it to both branches. That includes the deletes of keys whose records
//     were rejected. Only [Table.Filter] also deletes a row that stops matching.
//   - Filter and Branch stop if their output is merged into a table or a topic with rows from other
//     topics, which the delete could remove. Filter after the [Stream.Merge], read with [Nullable],
//     or use [Stream.DropDeletes] for events.
//   - [Map], [FlatMap] and [SelectKey] stop under every [ErrorPolicy] if the delete has a key and
//     their output reaches a topic, a table or a processor. Otherwise they drop it. Use [MapKeys]
//     if the old key suffices, [GroupTableBy] to key rows by a field, and [Stream.DropDeletes] for
//     events. [Stream.ToWith] also stops if its [Destination] has a function.
//   - Aggregations and joins of two streams combine events, and ignore it. Such a join stops if
//     its output reaches a table, which would keep the row. Use [JoinTables] or DropDeletes.
//
// If V is a pointer (see [Nullable]), an interface or a []byte, the functions of all these steps,
// except joins and most aggregations, receive nil instead and decide, as in Kafka Streams. A step
// that merely returns pointers does not have that effect before the next topic or table. A
// [Processor] always receives a delete, with Record.NullValue set.
type Stream[K, V any] struct {
	topology *Topology
	port     *flow.Port[flow.Record[K, V]]
	codecs   flow.Codecs[K, V]
	rekeyed  bool // the key may have changed since the records were partitioned
	// guessed is set if the value codec was given for other values of the same type, so that it may
	// omit fields of these.
	guessed bool
}

// WithCodecs sets the codecs that later steps use for stores and repartition topics. It is needed
// after a step has changed the key or value type. A nil codec leaves the current one in place.
func (s *Stream[K, V]) WithCodecs(key Codec[K], value Codec[V]) *Stream[K, V] {
	s.topology.checkCodec("WithCodecs", key, true)
	s.topology.checkCodec("WithCodecs", value, false)
	out := *s
	if key != nil {
		out.codecs.Key = key
	}
	if value != nil {
		out.codecs.Value = value
		out.guessed = false
	}
	out.offerCodecs()
	return &out
}

// Repartition moves each record to its key's partition of the internal topic
// <application>-<name>-repartition. If partitions is 0, the topic takes the partition count of the
// topics that it is joined with or, without a join, of its input. Records with a null key pass
// through, whereas Kafka Streams drops them.
//
// Stateful steps repartition a stream whose key may have changed. Call Repartition to share one
// topic among them, to change the parallelism, or if the producer used another partitioner.
//
// Joins, and processors that share a store, need co-partitioned inputs: equal partition counts, and
// equal keys in equal partitions. The application stops under every [ErrorPolicy] if two inputs
// have a key in different partitions, or if a key contradicts the partitioner that the keys of
// another input show. Tasks compare a sample of their keys, which is complete up to 64 per input
// and partition. See also [Stream.AssumeCopartitioned].
//
// Results before the stop are committed. The remedy is to repartition each input with one key
// codec. Stored rows do not move, so also reset the application.
func (s *Stream[K, V]) Repartition(name string, partitions int32) *Stream[K, V] {
	if partitions < 0 {
		s.topology.builder.Errorf("Repartition: %d partitions; pass a positive count or 0", partitions)
	}
	out := s.repartition("Repartition", name, false)
	out.port.Node.Reads.Partitions = partitions
	return out
}

// AssumeCopartitioned declares that each key of the stream is in the partition of its partners, as
// with a table that is sent to every partition, or a custom partitioner that differs from a known
// one for only a few keys. Later steps then neither stop nor repartition a [Stream.Merge] because
// of its keys; if the declaration is false, they miss partners silently. It holds until the stream
// is repartitioned, and the partition counts must still be equal. For a table, call it between
// [From] and [Stream.ToTable].
func (s *Stream[K, V]) AssumeCopartitioned() *Stream[K, V] { return s.declare(graph.AssumedKind) }

// ArrivalOrder gives up time order for the steps after it, including those after a repartition
// topic. They take repartitioned records as these arrive, so a slow partition does not delay the
// others. Use it where order does not matter, as for a sum or for a join with a table that rarely
// changes. Otherwise joins can miss rows and records can be late, above all in a backlog.
//
// A step keeps the order if it also receives a stream without this declaration, and so does the
// table that such a stream joins. Counts without windows or a [TTL], aggregations of tables, and
// joins of tables need no declaration. See also [Config.ArrivalOrder].
func (s *Stream[K, V]) ArrivalOrder() *Stream[K, V] { return s.declare(graph.ArrivalKind) }

// declare adds a node that passes all records on.
func (s *Stream[K, V]) declare(kind string) *Stream[K, V] {
	pass := func(_ *task.Operator, emit func(flow.Record[K, V])) func(flow.Record[K, V]) {
		return emit
	}
	return derive(s, flow.Then(s.port, kind, pass), false)
}

// partitioned returns the stream, repartitioned if its key may have changed.
func (s *Stream[K, V]) partitioned(step, name string, dropNullKeys bool) *Stream[K, V] {
	if !s.rekeyed {
		return s
	}
	return s.repartition(step, name, dropNullKeys)
}

func (s *Stream[K, V]) repartition(step, name string, dropNullKeys bool) *Stream[K, V] {
	requireCodec(s.topology, step, "key", s.codecs.Key)
	requireCodec(s.topology, step, "value", s.codecs.Value)
	port := flow.Repartition(s.port, name, s.codecs, dropNullKeys)
	return &Stream[K, V]{topology: s.topology, port: port, codecs: s.codecs}
}

// requireCodec records an error if the codec of a step's input is unknown.
func requireCodec[T any](t *Topology, step, part string, codec flow.Codec[T]) {
	if codec == nil {
		t.builder.Errorf("%s needs a codec for the %s type %v; call WithCodecs on its input",
			step, part, reflect.TypeFor[T]())
	}
}

// derive returns the stream of a step that consumes s.
func derive[K, V, L, W any](
	s *Stream[K, V], port *flow.Port[flow.Record[L, W]], rekeys bool,
) *Stream[L, W] {
	codecs := flow.Codecs[L, W]{
		Key: inheritCodec[L](s.codecs.Key), Value: inheritCodec[W](s.codecs.Value),
	}
	guessed := s.guessed || !port.Node.KeepsRecords()
	out := &Stream[L, W]{s.topology, port, codecs, s.rekeyed || rekeys, guessed}
	out.offerCodecs()
	return out
}
