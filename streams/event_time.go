package streams

import (
	"time"

	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
)

// SourceOption is an option of [From].
type SourceOption[K, V any] struct{ eventTime func(K, V) time.Time }

// EventTime takes each record's time from its contents instead of its Kafka timestamp. A record
// with a null value keeps its timestamp.
func EventTime[K, V any](extract func(K, V) time.Time) SourceOption[K, V] {
	return SourceOption[K, V]{extract}
}

// addSource adds the step that reads a topic.
func addSource[K, V any](
	t *Topology, topic *graph.Topic, codecs flow.Codecs[K, V], options []SourceOption[K, V],
) *Stream[K, V] {
	var eventTime func(flow.Record[K, V]) int64
	for _, o := range options {
		t.requireFunc("EventTime", o.eventTime != nil)
		eventTime = func(r flow.Record[K, V]) int64 {
			if r.NullValue {
				return r.Time
			}
			return o.eventTime(r.Key, r.Value).UnixMilli()
		}
	}
	port := flow.Source(t.builder, topic, codecs, eventTime)
	return &Stream[K, V]{topology: t, port: port, codecs: codecs}
}
