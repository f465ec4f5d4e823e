package streams

import (
	"time"

	"odradek/streams/internal/flow"
	"odradek/streams/internal/table"
	"odradek/streams/internal/window"
)

// WindowedStream is a stream that is ready to be aggregated by key and window. Each result has the
// highest timestamp among the window's records.
//
// Records with a null key or value are dropped. Only if V can be nil does an aggregation's function
// receive a null value, as in Kafka Streams, and not in sliding windows.
type WindowedStream[K, V any] struct {
	grouped  *Grouped[K, V]
	spec     window.Spec
	hasGrace bool
	last     *lateOutput[K, V] // of the aggregation that was added last
}

// WindowedBy groups each key's records into windows.
func WindowedBy[K, V any](g *Grouped[K, V], windows Windows) *WindowedStream[K, V] {
	spec := windows.spec(g.stream.topology)
	return &WindowedStream[K, V]{grouped: g, spec: spec, hasGrace: windows.hasGrace}
}

// Count counts the records of each key and window in the named store.
func (w *WindowedStream[K, V]) Count(name string) *Table[Windowed[K], int64] {
	const step = "Count"
	folds := window.Folds[K, V, int64]{
		Add:    table.Counter[K, V](1),
		Merge:  table.Reducer[K](func(a, b int64) int64 { return a + b }),
		Counts: true,
	}
	return foldWindows(w, w.grouped.input(step, name), step, name, folds, Int64)
}

// Reduce combines the values of each key and window in the named store, starting with the first
// value that is not null. It also merges sessions with reduce.
func (w *WindowedStream[K, V]) Reduce(
	name string, reduce func(aggregate, value V) V,
) *Table[Windowed[K], V] {
	const step = "Reduce"
	in := w.grouped.storedInput(step, name)
	in.topology.requireFunc(step, reduce != nil)
	fold := table.Reducer[K](reduce)
	folds := window.Folds[K, V, V]{Add: fold, Merge: fold, Reduces: true}
	return foldWindows(w, in, step, name, folds, in.codecs.Value)
}

// AggregateWindows folds the values of each key and window, other than a session, in the named
// store. An aggregate starts as initial(), or as the zero value if initial is nil. Add may modify
// the aggregate that it receives, and deletes the window's row by returning null.
func AggregateWindows[K, V, A any](
	w *WindowedStream[K, V], name string, initial func() A,
	add func(key K, value V, aggregate A) A, codec Codec[A],
) *Table[Windowed[K], A] {
	const step = "AggregateWindows"
	in := w.grouped.input(step, name)
	in.topology.requireFunc(step, add != nil)
	requireGivenCodec(in.topology, step, codec)
	if w.spec.Kind == window.Session {
		in.topology.builder.Errorf("%s cannot merge sessions; call AggregateSessions", step)
	}
	folds := window.Folds[K, V, A]{Add: table.Aggregator(initial, add)}
	return foldWindows(w, in, step, name, folds, codec)
}

// AggregateSessions is [AggregateWindows] for [SessionWindows]. For each record it starts with the
// initial aggregate, merges in the sessions that the record joins, oldest first, and then adds the
// record. The initial aggregate should therefore be neutral to merge, as 0 is to a sum.
func AggregateSessions[K, V, A any](
	w *WindowedStream[K, V], name string, initial func() A,
	add func(key K, value V, aggregate A) A, merge func(key K, earlier, later A) A, codec Codec[A],
) *Table[Windowed[K], A] {
	const step = "AggregateSessions"
	in := w.grouped.input(step, name)
	in.topology.requireFunc(step, add != nil && merge != nil)
	requireGivenCodec(in.topology, step, codec)
	if w.spec.Kind != window.Session {
		in.topology.builder.Errorf("%s needs SessionWindows; call AggregateWindows", step)
	}
	mergeInto := func(key K, later, earlier A) A { return merge(key, earlier, later) }
	folds := window.Folds[K, V, A]{
		Add: table.Aggregator(initial, add), Merge: table.Aggregator(initial, mergeInto),
	}
	return foldWindows(w, in, step, name, folds, codec)
}

func foldWindows[K, V, A any](
	w *WindowedStream[K, V], in *Stream[K, V], step, name string,
	folds window.Folds[K, V, A], codec flow.Codec[A],
) *Table[Windowed[K], A] {
	spec := w.spec
	codecs := flow.Codecs[K, A]{Key: in.codecs.Key, Value: codec}
	size := time.Duration(spec.Size) * time.Millisecond
	aggregation := window.TypedAggregation[K, V, A, Windowed[K]]{
		Schema: window.Schema[K, A]{Spec: spec, Codecs: codecs}, Folds: folds,
		KeyCodec: windowedCodec[K]{in.codecs.Key, size, spec.Kind == window.Session, spec.Calendar},
		Wrap:     windowedKey[K],
		Unwrap:   func(w Windowed[K]) (K, window.Window) { return w.Key, windowOf(w.Start, w.End) },
	}
	results, late := aggregation.Build(in.port, step, name)
	if !w.hasGrace {
		results.Stores[0].LacksGrace(step, "call Windows.Grace", "0")
	}
	w.last = &lateOutput[K, V]{store: name, input: in, port: late, previous: w.last}
	return &Table[Windowed[K], A]{in.topology, results}
}
