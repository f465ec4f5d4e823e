package streams

import (
	"context"
	"reflect"
	"slices"

	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// Filter keeps the records for which keep returns true. For null values, see [Stream].
func (s *Stream[K, V]) Filter(keep func(K, V) bool) *Stream[K, V] {
	s.topology.requireFunc("Filter", keep != nil)
	nullInput := flow.NullOf[V]()
	open := func(op *task.Operator, emit func(flow.Record[K, V])) func(flow.Record[K, V]) {
		passDelete := flow.PassDelete(op, emit)
		return func(r flow.Record[K, V]) {
			if flow.HidesNull(r, nullInput) {
				passDelete(r)
			} else if keep(r.Key, r.Value) {
				emit(r)
			}
		}
	}
	return derive(s, flow.Filter(s.port, open), false)
}

// DropDeletes removes the records with a null value, and counts them in [Metrics].Dropped. Use it
// if the other records are events, and not rows that a later step or a reader would keep.
func (s *Stream[K, V]) DropDeletes() *Stream[K, V] {
	open := func(op *task.Operator, emit func(flow.Record[K, V])) func(flow.Record[K, V]) {
		return func(r flow.Record[K, V]) {
			if r.NullValue {
				op.CountDropped()
				return
			}
			emit(r)
		}
	}
	return derive(s, flow.Then(s.port, "DropDeletes", open), false)
}

// Peek calls observe for each record and passes the record on. Its side effects are outside the
// transaction, so they may be repeated after a failure. For null values, see [Stream].
func (s *Stream[K, V]) Peek(observe func(K, V)) *Stream[K, V] {
	s.topology.requireFunc("Peek", observe != nil)
	nullInput := flow.NullOf[V]()
	open := func(_ *task.Operator, emit func(flow.Record[K, V])) func(flow.Record[K, V]) {
		return func(r flow.Record[K, V]) {
			if !flow.HidesNull(r, nullInput) {
				observe(r.Key, r.Value)
			}
			emit(r)
		}
	}
	return derive(s, flow.Then(s.port, "Peek", open), false)
}

// Branch splits the stream into the records for which match returns true and the rest. For more
// branches, split the rest again. For null values, see [Stream].
func (s *Stream[K, V]) Branch(match func(K, V) bool) (matched, rest *Stream[K, V]) {
	s.topology.requireFunc("Branch", match != nil)
	node := s.topology.builder.AddNode("Branch", s.port.Node)
	yes, no := flow.NewPort[flow.Record[K, V]](node), flow.NewPort[flow.Record[K, V]](node)
	nullInput := flow.NullOf[V]()
	s.port.Connect(node, func(op *task.Operator) func(flow.Record[K, V]) {
		emitMatched, emitRest := yes.Open(op), no.Open(op)
		passDelete := flow.PassDelete(op, func(r flow.Record[K, V]) {
			emitMatched(r)
			emitRest(r)
		})
		return func(r flow.Record[K, V]) {
			switch {
			case flow.HidesNull(r, nullInput):
				passDelete(r)
			case match(r.Key, r.Value):
				emitMatched(r)
			default:
				emitRest(r)
			}
		}
	})
	return derive(s, yes, false), derive(s, no, false)
}

// Merge interleaves streams, preserving the order within each. The result takes each codec from the
// first input that has one. If a row moves between two views of a table whose updates are merged,
// the delete of the old view does not remove the row of the new one. [Table.Coalesce] must
// therefore precede the filters of such views, and be shared by them.
//
// Merged topics may have equal keys in different partitions, so they are repartitioned for an
// aggregation or a table, unless [Stream.AssumeCopartitioned] says that they do not.
// [Topology.String] shows the internal topics: <input>-by-key for each input, or <store>-merged for
// the result.
//
// An input's topic receives its original bytes. A [Stream.Filter] runs before that topic if only
// filters and merges precede it, and no other step reads their records. Every record is copied if a
// timer or a [TTL] needs its time, or if version 0.5 created the topic.
//
// The inputs are read directly in these cases:
//
//   - The step is a processor or a join.
//   - The store was first deployed without repartitioning.
//   - A processor or such a store reads an input too, and either the result is joined with an input
//     topic, or the values lack a common codec. [Stream.WithCodecs] after the Merge sets one.
//
// They then need equal partition counts. The application stops if it finds a key in two tasks, or
// one that contradicts the partitioner of another topic.
//
// With custom partitioners, that check compares only a sample of the keys, and can miss a few
// shared ones. If a topic sends a key to every partition on purpose, call AssumeCopartitioned on
// it. To keep a store when you remove its Merge, put a [Stream.Repartition] in its place.
func (s *Stream[K, V]) Merge(others ...*Stream[K, V]) *Stream[K, V] {
	inputs := append([]*Stream[K, V]{s}, others...)
	var parents []*graph.Node
	for _, in := range inputs {
		parents = append(parents, in.port.Node)
	}
	node := s.topology.builder.AddNode("Merge", parents...)
	node.Interleaves = true
	if node.FollowsTables() && node.MergesDelayedDeletes() {
		s.topology.builder.Errorf("Merge would lose a row that moves between two views of a table, " +
			"because Coalesce delays the old view's delete; call Coalesce once, before the filters")
	}
	out := derive(s, flow.NewPort[flow.Record[K, V]](node), false)
	for _, in := range slices.Backward(inputs) {
		open := out.port.Open
		if node.FollowsTables() {
			open = flow.MergeUpdates(in.port.Node, out.port)
		}
		in.port.Connect(node, open)
		out = out.WithCodecs(in.codecs.Key, in.codecs.Value)
		out.rekeyed = out.rekeyed || in.rekeyed
	}
	out.guessed = slices.ContainsFunc(inputs, func(in *Stream[K, V]) bool {
		codec := in.codecs.Value
		return in.guessed || !reflect.ValueOf(codec).Comparable() || codec != out.codecs.Value
	})
	node.Encoded = nil // the codec of one input may not suit the others
	out.offerCodecs()
	return out
}

// MapValues replaces each value. Unlike [Map], it causes no repartitioning. A delete stays a
// delete unless V can be nil; see [Stream].
func MapValues[K, V, W any](s *Stream[K, V], f func(V) W) *Stream[K, W] {
	s.topology.requireFunc("MapValues", f != nil)
	null, nullInput := flow.NullOf[W](), flow.NullOf[V]()
	open := func(_ *task.Operator, emit func(flow.Record[K, W])) func(flow.Record[K, V]) {
		return func(r flow.Record[K, V]) {
			if flow.HidesNull(r, nullInput) {
				emit(flow.Delete[W](r))
				return
			}
			value := f(r.Value)
			emit(flow.WithValue(r, value, null.Is(value)))
		}
	}
	return derive(s, flow.Then(s.port, "MapValues", open), false)
}

// TryMapValues is [MapValues] for a function that can fail. An error follows the [ErrorPolicy].
// For other steps that return errors, see [Process].
func TryMapValues[K, V, W any](s *Stream[K, V], f func(V) (W, error)) *Stream[K, W] {
	s.topology.requireFunc("TryMapValues", f != nil)
	return tryMapValues(s, "TryMapValues", func(_ context.Context, v V) (W, error) { return f(v) })
}

// TryMapValuesContext is [TryMapValues] for a function that blocks, for example on a request. The
// context is that of [Context.Context]. To have an error retried, mark it as [Transient].
func TryMapValuesContext[K, V, W any](
	s *Stream[K, V], f func(context.Context, V) (W, error),
) *Stream[K, W] {
	s.topology.requireFunc("TryMapValuesContext", f != nil)
	return tryMapValues(s, "TryMapValuesContext", f)
}

func tryMapValues[K, V, W any](
	s *Stream[K, V], kind string, f func(context.Context, V) (W, error),
) *Stream[K, W] {
	null, nullInput := flow.NullOf[W](), flow.NullOf[V]()
	open := func(op *task.Operator, emit func(flow.Record[K, W])) func(flow.Record[K, V]) {
		return func(r flow.Record[K, V]) {
			if flow.HidesNull(r, nullInput) {
				emit(flow.Delete[W](r))
				return
			}
			value, err := f(op.Context(), r.Value)
			if err != nil {
				op.Fail(err)
			}
			emit(flow.WithValue(r, value, null.Is(value)))
		}
	}
	return derive(s, flow.Then(s.port, kind, open), false)
}

// FlatMapValues emits one record for each value that f returns, with the input record's key. For
// null values, see [Stream].
func FlatMapValues[K, V, W any](s *Stream[K, V], f func(V) []W) *Stream[K, W] {
	s.topology.requireFunc("FlatMapValues", f != nil)
	null, nullInput := flow.NullOf[W](), flow.NullOf[V]()
	open := func(_ *task.Operator, emit func(flow.Record[K, W])) func(flow.Record[K, V]) {
		return func(r flow.Record[K, V]) {
			if flow.HidesNull(r, nullInput) {
				emit(flow.Delete[W](r))
				return
			}
			for _, value := range f(r.Value) {
				emit(flow.WithValue(r, value, null.Is(value)))
			}
		}
	}
	return derive(s, flow.Then(s.port, "FlatMapValues", open), false)
}

// MapKeys computes each key from the old key alone, so a delete reaches the new key of its row. A
// null key stays null unless K can be nil. A later stateful step repartitions the stream.
func MapKeys[K, V, L any](s *Stream[K, V], f func(K) L) *Stream[L, V] {
	s.topology.requireFunc("MapKeys", f != nil)
	null, nullInput := flow.NullOf[L](), flow.NullOf[K]()
	open := func(_ *task.Operator, emit func(flow.Record[L, V])) func(flow.Record[K, V]) {
		return func(r flow.Record[K, V]) {
			if (r.NullKey && !nullInput.Is(r.Key)) || flow.IsTruncate(r) {
				var none L
				emit(flow.WithKey(r, none, true))
				return
			}
			key := f(r.Key)
			emit(flow.WithKey(r, key, null.Is(key)))
		}
	}
	return derive(s, flow.Then(s.port, "MapKeys", open), true)
}

// SelectKey replaces each key. A later stateful step repartitions the stream. A delete can stop the
// application; see [Stream] and [MapKeys].
func SelectKey[K, V, L any](s *Stream[K, V], f func(K, V) L) *Stream[L, V] {
	s.topology.requireFunc("SelectKey", f != nil)
	null := flow.NullOf[L]()
	process := func(r flow.Record[K, V], emit func(flow.Record[L, V])) {
		key := f(r.Key, r.Value)
		emit(flow.WithKey(r, key, null.Is(key)))
	}
	same := func(r flow.Record[K, V]) flow.Record[K, V] { return r }
	return derive(s, flow.Rekeying(s.port, "SelectKey", process, same), true)
}

// Map replaces each key and value. A later stateful step repartitions the stream. A delete can stop
// the application; see [Stream].
func Map[K, V, L, W any](s *Stream[K, V], f func(K, V) (L, W)) *Stream[L, W] {
	s.topology.requireFunc("Map", f != nil)
	nullKey, nullValue := flow.NullOf[L](), flow.NullOf[W]()
	process := func(r flow.Record[K, V], emit func(flow.Record[L, W])) {
		key, value := f(r.Key, r.Value)
		emit(flow.Record[L, W]{
			Key: key, Value: value, Time: r.Time, Headers: r.Headers,
			NullKey: nullKey.Is(key), NullValue: nullValue.Is(value),
		})
	}
	return derive(s, flow.Rekeying(s.port, "Map", process, flow.Delete[W, K, V]), true)
}

// FlatMap emits one record for each pair that f returns. A later stateful step repartitions the
// stream. A delete can stop the application; see [Stream].
func FlatMap[K, V, L, W any](s *Stream[K, V], f func(K, V) []KeyValue[L, W]) *Stream[L, W] {
	s.topology.requireFunc("FlatMap", f != nil)
	nullKey, nullValue := flow.NullOf[L](), flow.NullOf[W]()
	process := func(r flow.Record[K, V], emit func(flow.Record[L, W])) {
		for _, pair := range f(r.Key, r.Value) {
			emit(flow.Record[L, W]{
				Key: pair.Key, Value: pair.Value, Time: r.Time, Headers: r.Headers,
				NullKey: nullKey.Is(pair.Key), NullValue: nullValue.Is(pair.Value),
			})
		}
	}
	return derive(s, flow.Rekeying(s.port, "FlatMap", process, flow.Delete[W, K, V]), true)
}
