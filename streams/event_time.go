package streams

import (
	"time"

	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
)

// SourceOption is an option of [From].
type SourceOption[K, V any] struct {
	eventTime func(flow.Record[K, V]) (int64, error)
}

// EventTime takes each record's time from its contents instead of its Kafka timestamp. A record
// with a null value keeps its timestamp.
func EventTime[K, V any](extract func(K, V) time.Time) SourceOption[K, V] {
	if extract == nil {
		return SourceOption[K, V]{}
	}
	return SourceOption[K, V]{func(r flow.Record[K, V]) (int64, error) {
		if r.NullValue {
			return r.Time, nil
		}
		return extract(r.Key, r.Value).UnixMilli(), nil
	}}
}

// TryEventTime is like [EventTime], but extract receives the whole record, whose Time is the Kafka
// timestamp, and an error follows the [ErrorPolicy]. It is also called for null values, and may be
// called more than once for a record. For a table, use it with [From] and [Stream.ToTable].
func TryEventTime[K, V any](extract func(Record[K, V]) (time.Time, error)) SourceOption[K, V] {
	if extract == nil {
		return SourceOption[K, V]{}
	}
	return SourceOption[K, V]{func(r flow.Record[K, V]) (int64, error) {
		at, err := extract(publicRecord(r))
		return at.UnixMilli(), err
	}}
}

// LimitTimeAhead lets stream time pass the wall clock, for event times that lie in the future on
// purpose. A record may then be ahead of both the wall clock and stream time by up to limit.
//
// By default, stream time does not pass the wall clock, so that a clock that is ahead makes no
// punctual record late. A record up to 5 seconds in the future advances it to the wall clock.
//
// Any record further ahead is processed at its own time and counted in [Metrics].Ahead, but it
// closes no window, expires no entry and fires no timer. Later aggregates of its key still inherit
// its time, and their [TTL] counts from there. If a task receives only such records, its stream
// time follows the wall clock once that has reached one of them. A wrong time that has already
// passed when its record is processed, as in a replay, counts like any other.
//
// Package streamstest applies only a limit that is set here, because the times in a test need not
// relate to its wall clock.
func (t *Topology) LimitTimeAhead(limit time.Duration) {
	if limit < time.Millisecond {
		t.builder.Errorf("LimitTimeAhead: the limit is %v; pass at least 1ms", limit)
	}
	t.builder.AheadMillis = limit.Milliseconds()
}

// addSource adds the step that reads a topic.
func addSource[K, V any](
	t *Topology, topic *graph.Topic, codecs flow.Codecs[K, V], options []SourceOption[K, V],
) *Stream[K, V] {
	var eventTime func(flow.Record[K, V]) (int64, error)
	for _, o := range options {
		t.requireFunc("EventTime", o.eventTime != nil)
		eventTime = o.eventTime
	}
	port := flow.Source(t.builder, topic, codecs, eventTime)
	return &Stream[K, V]{topology: t, port: port, codecs: codecs}
}
