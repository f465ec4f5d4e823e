package flow

import (
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// relay returns the graph.Relay of a source. It decodes each record, so that a bad one fails at its
// position in the input, and passes on the original bytes with the event time.
//
// A filter need not be pure, so each must decide only once. A record therefore says how many
// filters it has passed, and the reader skips that many. A count in each record stays right while
// the writer and the reader run different versions of the topology.
func relay[K, V any](
	reader *graph.Node, own Codec[K], newSource func(*task.Operator) *source[K, V],
) graph.Relay {
	return func(sink *graph.Node, keyCodec any, filters bool) (any, manifest.Format) {
		codec, fits := keyCodec.(Codec[K])
		if !fits {
			codec = own
		}
		format := Format(manifest.Records, codec, nil)
		format.Value = graph.RelayedValue
		return task.OpenSource(func(op *task.Operator) task.Source {
			keys := NewCoder(op, "key", codec)
			out := op.For(sink).Sink()
			var leading []*graph.Node
			if filters {
				leading = op.Node(reader).LeadingFilters()
			}
			s := newSource(op)
			s.emit = func(r Record[K, V]) {
				raw := &op.Step().Record
				headers := task.AddPassed(raw.Headers, len(leading))
				out.Send(PartitionKey(codec, keys.EncodeNullable(r.Key, r.NullKey)),
					gateway.Record{Key: raw.Key, Value: raw.Value, Headers: headers, Timestamp: r.Time})
			}
			for _, node := range slices.Backward(leading) {
				s.emit = node.Filter.(openFilter[Record[K, V]])(op.Borrow(node), s.emit)
			}
			return s
		}), format
	}
}

// readRelay makes s the reader of a relay topic.
func (s *source[K, V]) readRelay(reader *graph.Node) {
	s.eventTime = nil // the timestamp is the event time
	emit, skips, leading := s.emit, filtersToSkip(s.op), len(reader.LeadingFilters())
	s.emit = func(r Record[K, V]) {
		r.Headers, *skips = task.CutPassed(r.Headers)
		*skips = min(*skips, leading)
		emit(r)
	}
}

type openFilter[T any] = func(op *task.Operator, emit func(T)) func(T)

// Filter adds a step that emits some of its records unchanged. It may run before a relay topic.
func Filter[T any](in *Port[T], open openFilter[T]) *Port[T] {
	out := Then(in, "Filter", func(op *task.Operator, emit func(T)) func(T) {
		decide, skips := open(op, emit), filtersToSkip(op)
		return func(r T) {
			if *skips == 0 {
				decide(r)
				return
			}
			*skips--
			emit(r)
		}
	})
	out.Node.Filter = open
	return out
}

// filtersToSkip returns the number of filters that the task's current record has passed before a
// relay topic, and has yet to meet after it.
func filtersToSkip(op *task.Operator) *int {
	type key struct{}
	return task.Shared(op, key{}, func() *int { return new(0) })
}
