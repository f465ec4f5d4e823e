package streams

import (
	"odradek/streams/internal/flow"
	"odradek/streams/internal/task"
)

// lateOutput is the output for the late records of one aggregation.
type lateOutput[K, V any] struct {
	store    string
	input    *Stream[K, V]
	port     *flow.Port[flow.Record[K, V]]
	previous *lateOutput[K, V] // of an earlier aggregation of the same WindowedStream
}

// Late returns the records that arrive too late for the aggregation with the named store, which
// must already have been added to w. They keep the key, value, time and headers with which they
// reached the aggregation. The stream has no state, so it can be added to a deployed application.
//
// A record is late if any of its windows has closed. It appears once, and [Metrics].Late still
// counts it, but it causes no warning. With hopping and sliding windows, it has also updated those
// of its windows that were open, whereas Flink's side output has only the records that missed all
// windows. With sessions, it is late unless it joins or starts an open session. Records that are
// dropped as null are not late.
//
// Count does not keep the values of merged topics, unless they have a basic codec such as [String].
// For their late records, count with [AggregateWindows] and [Int64], which continues the store.
func (w *WindowedStream[K, V]) Late(store string) *Stream[K, V] {
	const step = "Late"
	builder := w.grouped.stream.topology.builder
	output := w.last
	for output != nil && output.store != store {
		output = output.previous
	}
	if output == nil {
		builder.Errorf("%s: this windowed stream has no aggregation %q; add the aggregation first, "+
			"and pass the name of its store", step, store)
		return w.grouped.stream
	}
	presence := flow.CodecName(flow.Presence[V]{}, false)
	if topic := output.input.port.Node.Reads; topic != nil && topic.Format.Value == presence {
		builder.Errorf("%s: Count does not keep the values of merged topics; count with "+
			"AggregateWindows and Int64 under the same name, %q", step, store)
	}
	pass := func(_ *task.Operator, emit func(flow.Record[K, V])) func(flow.Record[K, V]) {
		return emit
	}
	late := *output.input
	late.port = flow.Then(output.port, step, pass)
	return &late
}
