package flow

import (
	"odradek/internal/client/gateway"
	"odradek/internal/client/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// relay returns the graph.Relay of a source. It decodes each record, so that a bad one fails at its
// position in the input, and passes on the original bytes with the event time.
//
// If it sifts, it first runs the filters that follow the source as a trial, and omits a record that
// gets past none of them. The reader of the topic still runs every step, so it need not know
// whether the writer has sifted.
func relay[K, V any](
	records *Port[Record[K, V]], own Codec[K], newSource func(*task.Operator) *source[K, V],
) graph.Relay {
	return func(sink *graph.Node, keyCodec any, sifts bool) (any, manifest.Format) {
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
			var try func(Record[K, V])
			// The inputs of a task share the steps after their merge, and so the result of a trial.
			reached := task.Shared(op, trialResult{}, func() *bool { return new(false) })
			if sifts {
				try = records.Open(op.Trial(records.Node, reached))
			}
			s.emit = func(r Record[K, V]) {
				if sifts {
					*reached = false
					try(r)
					if !*reached {
						return
					}
				}
				raw := &op.Step().Record
				out.Send(PartitionKey(codec, keys.EncodeNullable(r.Key, r.NullKey)),
					gateway.Record{Key: raw.Key, Value: raw.Value, Headers: raw.Headers, Timestamp: r.Time})
			}
			return s
		}), format
	}
}

// trialResult is a key for task.Shared.
type trialResult struct{}
