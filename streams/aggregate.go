package streams

import (
	"odradek/streams/internal/flow"
	"odradek/streams/internal/table"
)

// Count counts each key's records in the named store, whose value codec is [Int64]. It treats null
// and timestamps as [Aggregate] does.
func (g *Grouped[K, V]) Count(name string, options ...StoreOption) *Table[K, int64] {
	t := foldStream(g.input("Count", name), "Count", name, table.Counter[K, V](1), Int64, options)
	t.rows = table.Converging(t.rows)
	return t
}

// Reduce combines each key's values in the named store, starting with the first value. It treats
// null and timestamps as [Aggregate] does.
func (g *Grouped[K, V]) Reduce(
	name string, reduce func(aggregate, value V) V, options ...StoreOption,
) *Table[K, V] {
	in := g.storedInput("Reduce", name)
	in.topology.requireFunc("Reduce", reduce != nil)
	return foldStream(in, "Reduce", name, table.Reducer[K](reduce), in.codecs.Value, options)
}

// Aggregate folds each key's values in the named store. An aggregate starts as initial(), or as the
// zero value if initial is nil. Add may modify the aggregate that it receives, and deletes the row
// by returning null.
//
// Records with a null key or value are dropped. Every other record yields an update, with the
// highest timestamp among the row's records.
func Aggregate[K, V, A any](
	g *Grouped[K, V], name string, initial func() A, add func(key K, value V, aggregate A) A,
	codec Codec[A], options ...StoreOption,
) *Table[K, A] {
	in := g.input("Aggregate", name)
	in.topology.requireFunc("Aggregate", add != nil)
	requireGivenCodec(in.topology, "Aggregate", codec)
	return foldStream(in, "Aggregate", name, table.Aggregator(initial, add), codec, options)
}

// storedInput is like input, but also requires a value codec, for a step that stores the values.
func (g *Grouped[K, V]) storedInput(step, name string) *Stream[K, V] {
	if !g.stream.rekeyed { // a rekeyed stream's codec is checked when it is repartitioned
		requireCodec(g.stream.topology, step, "value", g.stream.codecs.Value)
	}
	return g.input(step, name)
}

func foldStream[K, V, A any](
	in *Stream[K, V], step, name string, add table.Fold[K, V, A],
	codec flow.Codec[A], options []StoreOption,
) *Table[K, A] {
	to := addStorage(in.topology, name, in.codecs.Key, codec, options)
	return &Table[K, A]{in.topology, table.Aggregate(in.port, step, to, add)}
}
