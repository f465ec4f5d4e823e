package streams

import (
	"fmt"
	"iter"

	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/table"
	"odradek/streams/internal/task"
)

// Get returns the current row of key, or the zero value and false. The [Processor] must list the
// table in its Stores, and have the same key type. As for [JoinTable], its input must be
// co-partitioned with the table, and is processed in time order with the table's updates. A timer
// sees the updates up to and including the record that made it due. A [Versioned] table returns its
// latest version, whatever the current time is.
//
// A task has only the rows of its own partition, so key is normally that of the record or timer.
// For other keys, call [SelectKey] before [Process], or use a [GlobalTable]. The application stops
// if it finds that the row of a key belongs to another partition.
func (t *Table[K, V]) Get(c AnyContext, key K) (value V, found bool) {
	return t.reader(c).get(key)
}

// All scans the rows of the task's partition, in the byte order of the encoded keys. See
// [Table.Get] for the requirements. A windowed table and the result of [JoinTables] or its left and
// outer forms cannot be scanned: call [Table.Materialize] on them first.
func (t *Table[K, V]) All(c AnyContext) iter.Seq2[K, V] { return t.reader(c).scan(nil, nil) }

// Range is [Table.All] for the keys in [from, to).
func (t *Table[K, V]) Range(c AnyContext, from, to K) iter.Seq2[K, V] {
	return t.reader(c).scanRange(from, to)
}

// Get returns the current row of key, or the zero value and false. The [Processor] must list the
// table in its Stores.
func (g *GlobalTable[K, V]) Get(c AnyContext, key K) (value V, found bool) {
	return g.reader(c).get(key)
}

// All scans the whole table from a processor, in the byte order of the encoded keys.
func (g *GlobalTable[K, V]) All(c AnyContext) iter.Seq2[K, V] { return g.reader(c).scan(nil, nil) }

// Range is [GlobalTable.All] for the keys in [from, to).
func (g *GlobalTable[K, V]) Range(c AnyContext, from, to K) iter.Seq2[K, V] {
	return g.reader(c).scanRange(from, to)
}

func (t *Table[K, V]) declare() []*graph.Store {
	if t == nil || t.topology == nil {
		return nil
	}
	t.rows.Need(table.Lookups)
	return t.rows.Stores
}

func (g *GlobalTable[K, V]) declare() []*graph.Store {
	if g == nil {
		return nil
	}
	return g.rows.Stores
}

func (t *Table[K, V]) open(op *task.Operator) any {
	r := openTableReader(op, &t.rows)
	r.missed = flow.CheckMisses(op, t.rows.Port.Node, t.rows.Codecs.Key)
	return r
}

func (g *GlobalTable[K, V]) open(op *task.Operator) any { return openTableReader(op, &g.rows) }

func (t *Table[K, V]) reader(c AnyContext) *tableReader[K, V] { return findTableReader(c, &t.rows) }

func (g *GlobalTable[K, V]) reader(c AnyContext) *tableReader[K, V] {
	return findTableReader(c, &g.rows)
}

// partitionedTable is a [*Table] of any types.
type partitionedTable interface {
	// keys returns the flow.Keyed[K, K] of the table's updates.
	keys() any
}

func (t *Table[K, V]) keys() any { return flow.Keys(table.Keyed(t.rows)) }

// tableReader is a table, opened for one processor of one task.
type tableReader[K, V any] struct {
	table  *table.Table[K, V]
	op     *task.Operator
	keys   *flow.Coder[K]
	null   flow.Null[K]
	lookup table.Lookup[K, V]
	rows   table.Scan[K, V] // nil if the table cannot be scanned
	missed func(K)          // if set, receives the keys that have no row
}

func openTableReader[K, V any](op *task.Operator, t *table.Table[K, V]) *tableReader[K, V] {
	r := &tableReader[K, V]{
		table: t, op: op, keys: flow.NewCoder(op, "key", t.Codecs.Key), null: flow.NullOf[K](),
		lookup: t.OpenLookup(op),
	}
	if t.OpenScan != nil {
		r.rows = t.OpenScan(op)
	}
	return r
}

func findTableReader[K, V any](c AnyContext, t *table.Table[K, V]) *tableReader[K, V] {
	for _, opened := range c.current().stores {
		if r, ok := opened.(*tableReader[K, V]); ok && r.table == t {
			return r
		}
	}
	c.current().op.Stop(fmt.Errorf("the table or view of store %q is missing from Processor.Stores; "+
		"add it", t.Stores[0].Name))
	return nil
}

func (r *tableReader[K, V]) get(key K) (value V, found bool) {
	if r.null.Is(key) {
		return value, false
	}
	row := r.lookup(key)
	if !row.Present && r.missed != nil {
		r.missed(key)
	}
	return row.Value, row.Present
}

func (r *tableReader[K, V]) scanRange(from, to K) iter.Seq2[K, V] {
	return r.scan(r.keys.Append(nil, from), r.keys.Append([]byte{}, to))
}

func (r *tableReader[K, V]) scan(from, to []byte) iter.Seq2[K, V] {
	if r.rows == nil {
		r.op.Stop(fmt.Errorf("the table of store %q is windowed or a join of tables, so it cannot be "+
			"scanned; call Materialize on it", r.table.Stores[0].Name))
	}
	return func(yield func(K, V) bool) {
		r.rows(from, to, func(key K, row table.Row[V]) bool {
			return !row.Present || yield(key, row.Value)
		})
	}
}
