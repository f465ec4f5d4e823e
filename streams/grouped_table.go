package streams

import (
	"odradek/streams/internal/flow"
	"odradek/streams/internal/table"
)

// GroupedTable is a table whose rows are ready to be aggregated by a new key.
//
// When a row changes, its old value is subtracted from its old group, and then its new value is
// added to its new group. If the group is the same, the two yield one update. An update has the
// highest timestamp that its group has seen. A group that loses its last row keeps its aggregate,
// such as a count of 0, unless the subtraction returns null.
type GroupedTable[K, V any] struct {
	topology *Topology
	deltas   *flow.Port[flow.Record[K, table.Delta[V]]]
	codecs   flow.Codecs[K, V]
}

// GroupTableBy regroups a table through the internal topic <application>-<name>-repartition.
// SelectGroup returns a row's group and the value to aggregate; if either is null, the row is in no
// group. It is called again when the row is replaced, and must return the same results.
func GroupTableBy[K, V, L, W any](
	t *Table[K, V], name string, selectGroup func(K, V) (L, W), key Codec[L], value Codec[W],
) *GroupedTable[L, W] {
	t.topology.requireFunc("GroupTableBy", selectGroup != nil)
	codecs := givenCodecs(t.topology, "GroupTableBy", key, value)
	return &GroupedTable[L, W]{t.topology, table.Regroup(t.rows, name, selectGroup, codecs), codecs}
}

// Count counts each group's rows in the named store, whose value codec is [Int64].
func (g *GroupedTable[K, V]) Count(name string) *Table[K, int64] {
	return foldTable(g, "Count", name, table.Counter[K, V](1), table.Counter[K, V](-1), Int64)
}

// Reduce combines each group's values in the named store, starting with the first value.
func (g *GroupedTable[K, V]) Reduce(
	name string, add, subtract func(aggregate, value V) V,
) *Table[K, V] {
	g.topology.requireFunc("Reduce", add != nil && subtract != nil)
	return foldTable(g, "Reduce", name,
		table.Reducer[K](add), table.Reducer[K](subtract), g.codecs.Value)
}

// AggregateTable folds each group's values in the named store. An aggregate starts as initial(), or
// as the zero value if initial is nil. Add and subtract may modify the aggregate that they receive.
func AggregateTable[K, V, A any](
	g *GroupedTable[K, V], name string, initial func() A,
	add, subtract func(key K, value V, aggregate A) A, codec Codec[A],
) *Table[K, A] {
	g.topology.requireFunc("AggregateTable", add != nil && subtract != nil)
	requireGivenCodec(g.topology, "AggregateTable", codec)
	return foldTable(g, "AggregateTable", name,
		table.Aggregator(initial, add), table.Aggregator(initial, subtract), codec)
}

// foldTable adds the store and the step of a grouped table's aggregation. It accepts no TTL: an
// aggregate that restarted after expiry would subtract rows that it never added.
func foldTable[K, V, A any](
	g *GroupedTable[K, V], step, name string, add, subtract table.Fold[K, V, A], codec flow.Codec[A],
) *Table[K, A] {
	to := addStorage(g.topology, name, g.codecs.Key, codec, nil)
	rows := table.AggregateDeltas(g.deltas, step, to, add, subtract)
	return &Table[K, A]{g.topology, table.Converging(rows)}
}
