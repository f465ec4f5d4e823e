package flow

import (
	"odradek/internal/gateway"
	"odradek/internal/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// Sink adds a node that writes to a topic.
func Sink[K, V any](in *Port[Record[K, V]], topic *graph.Topic, codecs Codecs[K, V]) {
	sink(in, topic, codecs, false)
}

func sink[K, V any](
	in *Port[Record[K, V]], topic *graph.Topic, codecs Codecs[K, V], dropNullKeys bool,
) {
	node := in.Node.Builder.AddNode("To", in.Node)
	node.Writes = topic
	keyer, _ := codecs.Key.(PartitionKeyer)
	in.Connect(node, func(op *task.Operator) func(Record[K, V]) {
		keys, values := codecs.Coders(op)
		out := op.Sink()
		return func(r Record[K, V]) {
			if r.NullKey && dropNullKeys {
				op.CountDropped()
				return
			}
			key := keys.EncodeNullable(r.Key, r.NullKey)
			partitionKey := key
			if keyer != nil && key != nil {
				partitionKey = keyer.PartitionKey(key)
			}
			out.Send(partitionKey, gateway.Record{
				Key: key, Value: values.EncodeNullable(r.Value, r.NullValue),
				Headers: r.Headers, Timestamp: r.Time,
			})
		}
	})
}

// Repartition passes records through a new repartition topic.
func Repartition[K, V any](
	in *Port[Record[K, V]], name string, codecs Codecs[K, V], dropNullKeys bool,
) *Port[Record[K, V]] {
	topic := in.Node.Builder.AddRepartition(name, codecs.Format(manifest.Records))
	sink(in, topic, codecs, dropNullKeys)
	return Source(in.Node.Builder, topic, codecs, nil)
}
