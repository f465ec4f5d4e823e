package flow

import (
	"odradek/internal/client/gateway"
	"odradek/internal/client/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// relay returns the graph.Relay of a source. It decodes each record, so that a bad one fails at its
// position in the input, and passes on the original bytes with the event time.
func relay[K, V any](own Codec[K], newSource func(*task.Operator) *source[K, V]) graph.Relay {
	return func(sink *graph.Node, keyCodec any) (any, manifest.Format) {
		codec, fits := keyCodec.(Codec[K])
		if !fits {
			codec = own
		}
		format := Format(manifest.Records, codec, nil)
		format.Value = graph.RelayedValue
		return task.OpenSource(func(op *task.Operator) task.Source {
			keys := NewCoder(op, "key", codec)
			out := op.For(sink).Sink()
			s := newSource(op)
			s.emit = func(r Record[K, V]) {
				raw := &op.Step().Record
				out.Send(PartitionKey(codec, keys.EncodeNullable(r.Key, r.NullKey)),
					gateway.Record{Key: raw.Key, Value: raw.Value, Headers: raw.Headers, Timestamp: r.Time})
			}
			return s
		}), format
	}
}
