package flow

import (
	"fmt"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// Sink adds a node that writes to a topic.
func Sink[K, V any](in *Port[Record[K, V]], topic *graph.Topic, codecs Codecs[K, V]) {
	sink(in, topic, codecs, false)
}

// Target is a streams.Destination. Exactly one of Topic and TopicFor is set.
type Target[K, V any] struct {
	Topic     *graph.Topic
	TopicFor  func(Record[K, V]) string
	Partition func(key K, value V, partitions int32) int32
}

// SinkTo adds a node that writes to a target.
func SinkTo[K, V any](in *Port[Record[K, V]], to Target[K, V], codecs Codecs[K, V]) {
	kind := "ToWith"
	if to.Topic == nil {
		kind = task.RoutedKind
	}
	node := in.Node.Builder.AddNode(kind, in.Node)
	node.Writes = to.Topic
	in.Connect(node, func(op *task.Operator) func(Record[K, V]) {
		keys, values := codecs.OutputCoders(op)
		ids := idHeadersOf(codecs.Key, codecs.Value)
		spelling := newOutputSpelling(codecs.Key)
		null := NullOf[V]()
		hasFunction := to.TopicFor != nil || to.Partition != nil
		var out *task.Sink
		if to.Topic != nil {
			out = op.Sink()
		}
		return func(r Record[K, V]) {
			if hasFunction && HidesNull(r, null) {
				rejectDelete(op, !r.NullKey || IsTruncate(r), errDeleteLacksDestination)
				return
			}
			// Encode first, so that a record that fails here creates no topic.
			record := gateway.Record{
				Key: keys.EncodeNullable(r.Key, r.NullKey), Value: values.EncodeNullable(r.Value, r.NullValue),
				Headers: ids.strip(r.Headers), Timestamp: r.Time,
			}
			if to.Topic == nil {
				out = op.Route(to.TopicFor(r))
			}
			spelling.check(op, out.Topic(), record.Key)
			partitionKey := PartitionKey(codecs.Key, record.Key)
			adaptChangeEvent(&record, &op.Step().Record)
			if to.Partition == nil {
				out.Send(partitionKey, record)
				return
			}
			partition := to.Partition(r.Key, r.Value, out.Partitions())
			if partition < 0 || partition >= out.Partitions() {
				op.Fail(fmt.Errorf("the partitioner returned %d for topic %q; return 0 to %d",
					partition, out.Topic(), out.Partitions()-1))
			}
			out.SendTo(partition, record)
		}
	})
}

func sink[K, V any](
	in *Port[Record[K, V]], topic *graph.Topic, codecs Codecs[K, V], dropNullKeys bool,
) {
	node := in.Node.Builder.AddNode("To", in.Node)
	node.Writes = topic
	in.Connect(node, openSink(topic, codecs, dropNullKeys))
}

func openSink[K, V any](
	topic *graph.Topic, codecs Codecs[K, V], dropNullKeys bool,
) func(*task.Operator) func(Record[K, V]) {
	keyer, _ := codecs.Key.(PartitionKeyer)
	_, counted := codecs.Value.(Presence[V])
	return func(op *task.Operator) func(Record[K, V]) {
		keys, values := codecs.OutputCoders(op)
		out, ids := op.Sink(), idHeadersOf(codecs.Key, codecs.Value)
		spelling := newOutputSpelling(codecs.Key)
		if topic.Repartition {
			keys, values = codecs.Coders(op)
			spelling.spelled = nil
		}
		return func(r Record[K, V]) {
			if r.NullKey && dropNullKeys && !IsTruncate(r) {
				op.CountDropped()
				return
			}
			key := keys.EncodeNullable(r.Key, r.NullKey)
			spelling.check(op, out.Topic(), key)
			partitionKey := key
			if keyer != nil && key != nil {
				partitionKey = keyer.PartitionKey(key)
			}
			value := values.EncodeNullable(r.Value, r.NullValue)
			if input := op.Step().Record.Value; counted && value != nil && input != nil {
				value = input
			}
			record := gateway.Record{
				Key: key, Value: value, Headers: ids.strip(r.Headers), Timestamp: r.Time,
			}
			adaptChangeEvent(&record, &op.Step().Record)
			out.Send(partitionKey, record)
		}
	}
}

// adaptChangeEvent completes an output that stems from the PostgreSQL source. A truncate event
// keeps the empty bytes of its input, because a compacted output would reject its null key.
func adaptChangeEvent(out, in *gateway.Record) {
	if len(out.Headers) == 0 {
		return
	}
	out.Headers = withoutStaleNotes(*out, in)
	if graph.IsTruncate(out) && graph.IsTruncate(in) && in.Key != nil {
		out.Key = in.Key
		out.Value = append([]byte{}, out.Value...)
	}
}

// Repartition passes records through a new repartition topic.
func Repartition[K, V any](
	in *Port[Record[K, V]], name string, codecs Codecs[K, V], dropNullKeys bool,
) *Port[Record[K, V]] {
	topic := in.Node.Builder.AddRepartition(name, Format(manifest.Records, codecs.Key, codecs.Value))
	sink(in, topic, codecs, dropNullKeys)
	return Source(in.Node.Builder, topic, codecs, nil)
}
