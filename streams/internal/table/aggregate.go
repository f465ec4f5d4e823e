package table

import (
	"odradek/streams/internal/flow"
)

// Fold applies a value to an aggregate, which may be absent, and returns the new aggregate.
type Fold[K, V, A any] = func(key K, value V, aggregate Row[A]) A

// Counter returns the fold that adds step for each value.
func Counter[K, V any](step int64) Fold[K, V, int64] {
	return func(_ K, _ V, count Row[int64]) int64 { return count.Value + step }
}

// Reducer returns the fold that starts with the first value.
func Reducer[K, V any](reduce func(aggregate, value V) V) Fold[K, V, V] {
	return func(_ K, value V, aggregate Row[V]) V {
		if !aggregate.Present {
			return value
		}
		return reduce(aggregate.Value, value)
	}
}

// Aggregator returns the fold that starts with initial(), or the zero value if initial is nil.
func Aggregator[K, V, A any](initial func() A, add func(K, V, A) A) Fold[K, V, A] {
	return func(key K, value V, aggregate Row[A]) A {
		if !aggregate.Present && initial != nil {
			aggregate.Value = initial()
		}
		return add(key, value, aggregate.Value)
	}
}

// Aggregate folds the values of each key. A row has the highest timestamp among its records.
func Aggregate[K, V, A any](
	in *flow.Port[flow.Record[K, V]], kind string, to Storage[K, A], add Fold[K, V, A],
) Table[K, A] {
	return stored(in, kind, to, func(w *writer[K, A]) func(flow.Record[K, V]) {
		return func(r flow.Record[K, V]) {
			if r.NullKey || r.NullValue {
				w.op.CountDropped()
				return
			}
			key := w.keys.Encode(r.Key)
			row := w.read(key)
			row = rowOf(w.null, add(r.Key, r.Value, row), row.latest(r.Time))
			w.write(key, Change[K, A]{Key: r.Key, New: row, Headers: r.Headers})
		}
	})
}

// AggregateDeltas folds the output of [Regroup]. It subtracts before it adds, in one change.
func AggregateDeltas[K, V, A any](
	in *flow.Port[flow.Record[K, Delta[V]]], kind string, to Storage[K, A],
	add, subtract Fold[K, V, A],
) Table[K, A] {
	return stored(in, kind, to, func(w *writer[K, A]) func(flow.Record[K, Delta[V]]) {
		return func(r flow.Record[K, Delta[V]]) {
			key := w.keys.Encode(r.Key)
			row := w.read(key)
			row.Time = row.latest(r.Time)
			if removed := r.Value.removed; removed.Present && row.Present {
				row = rowOf(w.null, subtract(r.Key, removed.Value, row), row.Time)
			}
			if added := r.Value.added; added.Present {
				row = rowOf(w.null, add(r.Key, added.Value, row), row.Time)
			}
			w.write(key, Change[K, A]{Key: r.Key, New: row, Headers: r.Headers})
		}
	})
}
