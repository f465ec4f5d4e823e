package flow

import (
	"odradek/internal/gateway"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// Source adds a node that reads a topic. If eventTime is nil, records keep their timestamps.
func Source[K, V any](
	b *graph.Builder, topic *graph.Topic, codecs Codecs[K, V], eventTime func(Record[K, V]) int64,
) *Port[Record[K, V]] {
	out := NewPort[Record[K, V]](b.AddNode("From"))
	out.Node.Reads = topic
	out.Node.Open = task.OpenSource(func(op *task.Operator) task.Source {
		s := &source[K, V]{eventTime: eventTime, emit: out.Open(op)}
		s.keys, s.values = codecs.Coders(op)
		s.nullKey, s.nullValue = NullOf[K](), NullOf[V]()
		return s
	})
	return out
}

type source[K, V any] struct {
	keys      *Coder[K]
	values    *Coder[V]
	nullKey   Null[K]
	nullValue Null[V]
	eventTime func(Record[K, V]) int64
	emit      func(Record[K, V])
	decoded   Record[K, V]
}

// Decode implements task.Source.
func (s *source[K, V]) Decode(raw *gateway.Record) int64 {
	r := &s.decoded
	r.Key, r.Value = s.keys.Decode(raw.Key), s.values.Decode(raw.Value)
	r.NullKey = raw.Key == nil || s.nullKey.Is(r.Key)
	r.NullValue = raw.Value == nil || s.nullValue.Is(r.Value)
	r.Time, r.Headers = raw.Timestamp, raw.Headers
	if s.eventTime != nil {
		r.Time = s.eventTime(*r)
	}
	return r.Time
}

// Emit implements task.Source.
func (s *source[K, V]) Emit() { s.emit(s.decoded) }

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
	topic := in.Node.Builder.AddRepartition(name)
	sink(in, topic, codecs, dropNullKeys)
	return Source(in.Node.Builder, topic, codecs, nil)
}
