package table

import (
	"odradek/client/gateway"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// Row is the state of one key. An absent row holds the zero value.
type Row[V any] struct {
	Value   V
	Present bool
	Time    int64 // Unix milliseconds
}

// Pointer returns a pointer to a copy of the value, or nil if the row is absent.
func (r Row[V]) Pointer() *V {
	if !r.Present {
		return nil
	}
	value := r.Value
	return &value
}

// latest returns the later of timestamp and the row's time. If the row is absent, it returns
// timestamp.
func (r Row[V]) latest(timestamp int64) int64 {
	if r.Present {
		return max(r.Time, timestamp)
	}
	return timestamp
}

// Change is an update of one key, which is never null. Its timestamp is New.Time, even for a
// deletion. Old is meaningful only if a consumer has requested [OldRows].
type Change[K, V any] struct {
	Key      K
	New, Old Row[V]
	Headers  []gateway.Header
	// Superseded marks an update of a versioned table that is older than the key's latest version.
	// It changes only the history and has no Old, so consumers of the latest rows must skip it.
	Superseded bool
}

// Lookup returns the current row of a key.
type Lookup[K, V any] = func(K) Row[V]

// Scan visits the rows whose encoded keys are in [from, to), until visit returns false. A nil bound
// is unlimited. A view also visits the rows that it hides, as absent ones.
type Scan[K, V any] = func(from, to []byte, visit func(K, Row[V]) bool)

// Needs is the optional work that consumers request while the topology is built.
type Needs uint8

const (
	// OldRows requests Change.Old, which costs a read or another call of a callback.
	OldRows Needs = 1 << iota
	// Lookups declares that a consumer will call Table.OpenLookup.
	Lookups
)

// Table is the output of an operator. Its key codec is always known.
type Table[K, V any] struct {
	Port   *flow.Port[Change[K, V]]
	Codecs flow.Codecs[K, V]
	// OpenScan is like OpenLookup. It is nil unless the keys are those of one key-value store.
	OpenScan func(*task.Operator) Scan[K, V]
	// Need adds to the work that the operator and its inputs must do.
	Need func(Needs)
	// OpenLookup returns a lookup in this table for the given operator. That operator's node must use
	// all the stores in the Stores field.
	OpenLookup func(*task.Operator) Lookup[K, V]
	// OpenLookupAt is like OpenLookup, and is nil unless the table is versioned.
	OpenLookupAt func(*task.Operator) LookupAt[K, V]
	Stores       []*graph.Store
	// selfJoined is set for a view that joins a store with itself. Both sides then change at once, so
	// Change.Old can combine the old row of one with the new row of the other.
	selfJoined bool
}

// Keyed returns the table as an input of a join by key.
func Keyed[K, V any](t Table[K, V]) flow.Keyed[K, Change[K, V]] {
	return flow.Keyed[K, Change[K, V]]{
		Port: t.Port, Codec: t.Codecs.Key, Stores: t.Stores,
		Key: func(c Change[K, V]) (K, bool) { return c.Key, false },
	}
}

// ToStream emits the new row of each change, with a null value for a deletion.
func ToStream[K, V any](in Table[K, V]) *flow.Port[flow.Record[K, V]] {
	open := func(_ *task.Operator, emit func(flow.Record[K, V])) func(Change[K, V]) {
		return func(c Change[K, V]) {
			emit(flow.Record[K, V]{
				Key: c.Key, Value: c.New.Value, NullValue: !c.New.Present,
				Time: c.New.Time, Headers: c.Headers,
			})
		}
	}
	return flow.Then(in.Port, "ToStream", open)
}
