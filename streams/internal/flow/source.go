package flow

import (
	"errors"
	"fmt"

	"odradek/client/gateway"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

var errKeyHeader = errors.New("a key has its schema ID in a header, so equal keys could be in " +
	"different partitions; read the topic with schemas.MixedKeys")

// Source adds a node that reads a topic. If eventTime is nil, records keep their timestamps.
func Source[K, V any](
	b *graph.Builder, topic *graph.Topic, codecs Codecs[K, V],
	eventTime func(Record[K, V]) (int64, error),
) *Port[Record[K, V]] {
	out := NewPort[Record[K, V]](b.AddNode("From"))
	out.Node.Reads = topic
	open := func(op *task.Operator) *source[K, V] {
		s := newSource(op, topic, codecs)
		s.eventTime = eventTime
		return s
	}
	out.Node.Unchanged = unchanged(topic, codecs)
	out.Node.Relay = relay(out.Node, codecs.Key, open)
	out.Node.Open = task.OpenSource(func(op *task.Operator) task.Source {
		s := open(op)
		s.emit = out.Open(op)
		if node := op.Node(out.Node); node.Reads.Relays != nil {
			s.readRelay(node)
		}
		return s
	})
	return out
}

type source[K, V any] struct {
	op        *task.Operator
	keys      *Coder[K]
	values    *Coder[V]
	ids       idHeaders
	mixed     bool // the keys can have any schema ID
	nullKey   Null[K]
	nullValue Null[V]
	eventTime func(Record[K, V]) (int64, error)
	emit      func(Record[K, V])
	decoded   Record[K, V]
}

func newSource[K, V any](op *task.Operator, topic *graph.Topic, codecs Codecs[K, V]) *source[K, V] {
	s := &source[K, V]{op: op}
	s.keys, s.values = codecs.Coders(op)
	s.keys.input, s.values.input = !topic.Repartition, !topic.Repartition
	s.ids, s.mixed = idHeadersOf(codecs.Key, codecs.Value), MixesIDs(codecs.Key)
	s.nullKey, s.nullValue = NullOf[K](), NullOf[V]()
	if _, counted := codecs.Value.(Presence[V]); counted {
		s.nullValue = Null[V]{} // the zero value stands for any value
	}
	return s
}

// Decode implements task.Source.
func (s *source[K, V]) Decode(raw *gateway.Record) int64 {
	r := &s.decoded
	if graph.IsTruncate(raw) {
		raw = withNulls(*raw)
	}
	key, value := inline(s.ids.key, raw.Headers, raw.Key), inline(s.ids.value, raw.Headers, raw.Value)
	if len(key) != len(raw.Key) && !s.mixed {
		s.op.Stop(errKeyHeader)
	}
	key = inlineOrigin(s.ids.keyOrigin, raw.Headers, key)
	value = inlineOrigin(s.ids.valueOrigin, raw.Headers, value)
	r.Key, r.Value = s.keys.Decode(key), s.values.Decode(value)
	r.NullKey = raw.Key == nil || s.nullKey.Is(r.Key)
	r.NullValue = raw.Value == nil || s.nullValue.Is(r.Value)
	r.Time, r.Headers = raw.Timestamp, s.ids.strip(raw.Headers)
	if s.eventTime != nil {
		var err error
		if r.Time, err = s.eventTime(*r); err != nil {
			s.op.Fail(fmt.Errorf("extract the event time: %w", err))
		}
	}
	return r.Time
}

// withNulls returns a truncate event as a topic without compaction has it.
func withNulls(event gateway.Record) *gateway.Record {
	event.Key = nil
	if len(event.Value) == 0 {
		event.Value = nil
	}
	return &event
}

// Emit implements task.Source.
func (s *source[K, V]) Emit() { s.emit(s.decoded) }
