package flow

import (
	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// Encoded returns the carrier that passes records through a split topic with the given codecs.
func Encoded[K, V any](codecs Codecs[K, V]) *graph.Carrier {
	return &graph.Carrier{
		Format: Format(manifest.Records, codecs.Key, codecs.Value),
		Write:  func(topic *graph.Topic) any { return openSink(topic, codecs, false) },
		Read: func(topic *graph.Topic, child *graph.Node, open any) any {
			return reread(topic, codecs, child, open)
		},
	}
}

// unchanged returns the carrier that passes on the original bytes of an input, with the event time.
// Its format is that of Encoded, so that either can continue the topic of the other.
func unchanged[K, V any](input *graph.Topic, codecs Codecs[K, V]) *graph.Carrier {
	write := func(op *task.Operator) func(Record[K, V]) {
		out := op.Sink()
		return func(r Record[K, V]) {
			raw := &op.Step().Record
			headers, _ := task.CutPassed(raw.Headers)
			out.Send(PartitionKey(codecs.Key, raw.Key),
				gateway.Record{Key: raw.Key, Value: raw.Value, Headers: headers, Timestamp: r.Time})
		}
	}
	return &graph.Carrier{
		Format: Format(manifest.Records, codecs.Key, codecs.Value),
		Write:  func(*graph.Topic) any { return write },
		Read: func(_ *graph.Topic, child *graph.Node, open any) any {
			return reread(input, codecs, child, open)
		},
	}
}

// reread returns the source of a split topic, which decodes as for the given topic.
func reread[K, V any](
	topic *graph.Topic, codecs Codecs[K, V], child *graph.Node, open any,
) task.OpenSource {
	return func(op *task.Operator) task.Source {
		s := newSource(op, topic, codecs)
		s.emit = open.(func(*task.Operator) func(Record[K, V]))(op.For(child))
		return s
	}
}
