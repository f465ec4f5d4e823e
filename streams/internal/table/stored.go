package table

import (
	"odradek/client/gateway"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
)

// Storage is a key-value store with its codecs.
type Storage[K, V any] struct {
	Store  *graph.Store
	Codecs flow.Codecs[K, V]
}

// FromStream stores the latest value of each key, in the order of arrival unless to is versioned.
func FromStream[K, V any](in *flow.Port[flow.Record[K, V]], to Storage[K, V]) Table[K, V] {
	return stored(in, "ToTable", to, func(w *writer[K, V]) func(flow.Record[K, V]) {
		return func(r flow.Record[K, V]) {
			if r.NullKey {
				w.op.CountDropped()
				return
			}
			row := Row[V]{Time: r.Time}
			if !r.NullValue {
				row.Value, row.Present = r.Value, true
			}
			w.replace(r.Key, row, r.Headers)
		}
	})
}

// Materialize stores the rows of a table.
func Materialize[K, V any](in Table[K, V], to Storage[K, V]) Table[K, V] {
	out := stored(in.Port, "Materialize", to, func(w *writer[K, V]) func(Change[K, V]) {
		return func(c Change[K, V]) { w.replace(c.Key, c.New, c.Headers) }
	})
	if out.IsVersioned() { // the order decides which updates are late
		return out
	}
	return Converging(out)
}

// Converging declares that the final rows of t do not depend on the order among partitions.
func Converging[K, V any](t Table[K, V]) Table[K, V] {
	t.Port.Node.Converges = true
	return t
}

// ReadOnly returns a table without a port, for lookups in a store that no operator writes.
//
//go:noinline
func ReadOnly[K, V any](from Storage[K, V]) Table[K, V] {
	return Table[K, V]{
		Codecs: from.Codecs, Stores: []*graph.Store{from.Store}, Need: func(Needs) {},
		OpenLookup: func(op *task.Operator) Lookup[K, V] { return newReader(op, from).lookup },
		OpenScan:   func(op *task.Operator) Scan[K, V] { return newReader(op, from).scan },
	}
}

// stored adds an operator that writes its rows to a store.
//
//go:noinline
func stored[In, K, V any](
	in *flow.Port[In], kind string, to Storage[K, V], open func(*writer[K, V]) func(In),
) Table[K, V] {
	var needs Needs
	out := ReadOnly(to)
	out.Need = func(more Needs) { needs |= more }
	if history := to.Store.History; history != nil {
		out.Stores = append(out.Stores, history)
		out.OpenLookupAt = func(op *task.Operator) LookupAt[K, V] { return openLookupAt(op, to) }
	}
	out.Port = flow.Then(in, kind, func(op *task.Operator, emit func(Change[K, V])) func(In) {
		w := &writer[K, V]{
			reader: newReader(op, to), op: op, emit: emit, oldRows: needs&OldRows != 0,
			copies: op.CopySinks(), keyCodec: to.Codecs.Key, history: writeHistory(op, to.Store),
		}
		if ttlMillis := to.Store.TTLMillis; ttlMillis > 0 && out.Port.IsConnected() {
			w.store.KeepExpired()
			op.OnExpiry(func() { w.expire(ttlMillis) })
		}
		return open(w)
	}, out.Stores...)
	out.Port.Node.Copy = openCopier
	return out
}

type reader[K, V any] struct {
	store  *store.Store
	keys   *flow.Coder[K]
	values *flow.Coder[V]
	null   flow.Null[V]
}

func newReader[K, V any](op *task.Operator, from Storage[K, V]) *reader[K, V] {
	keys, values := from.Codecs.Coders(op)
	return &reader[K, V]{op.Store(from.Store), keys, values, flow.NullOf[V]()}
}

func (r *reader[K, V]) lookup(key K) Row[V] { return r.read(r.keys.Encode(key)) }

func (r *reader[K, V]) read(encodedKey []byte) Row[V] {
	data, timestamp, found := r.store.Get(encodedKey)
	if !found {
		return Row[V]{}
	}
	return rowOf(r.null, r.values.Decode(data), timestamp)
}

func (r *reader[K, V]) scan(from, to []byte, visit func(K, Row[V]) bool) {
	r.store.Range(from, to, func(key, data []byte, timestamp int64) bool {
		return visit(r.keys.Decode(key), rowOf(r.null, r.values.Decode(data), timestamp))
	})
}

// rowOf returns the row for the result of a callback or a codec, which may mean null.
func rowOf[V any](null flow.Null[V], value V, timestamp int64) Row[V] {
	return Row[V]{value, !null.Is(value), timestamp}
}

type writer[K, V any] struct {
	*reader[K, V]
	op      *task.Operator
	emit    func(Change[K, V])
	oldRows bool
	history *history // nil unless the table is versioned

	copies   []*task.Sink
	keyCodec flow.Codec[K]
}

func (w *writer[K, V]) replace(key K, row Row[V], headers []gateway.Header) {
	if w.history != nil {
		w.addVersion(key, row, headers)
		return
	}
	w.write(w.keys.Encode(key), Change[K, V]{Key: key, New: row, Headers: headers})
}

// write stores and emits a change. It decodes the old row itself, because an aggregator may have
// modified the copy that it received.
func (w *writer[K, V]) write(encodedKey []byte, c Change[K, V]) {
	w.writeEncoded(encodedKey, w.values.EncodeNullable(c.New.Value, !c.New.Present), c)
}

func (w *writer[K, V]) writeEncoded(encodedKey, value []byte, c Change[K, V]) {
	if w.oldRows {
		c.Old = w.read(encodedKey)
	}
	if c.New.Present {
		w.store.Put(encodedKey, value, c.New.Time)
	} else {
		w.store.Delete(encodedKey, c.New.Time)
	}
	w.sendToCopies(encodedKey, value, c.New.Time)
	w.emit(c)
}

// expire deletes the rows that have expired, and emits their tombstones. Each fails independently
// of the step.
func (w *writer[K, V]) expire(ttlMillis int64) {
	for {
		key, data, timestamp, found := w.store.NextExpired()
		if !found {
			return
		}
		expiredAt := min(timestamp+ttlMillis, w.op.StreamTime())
		w.store.Delete(key, expiredAt)
		w.sendToCopies(key, nil, expiredAt)
		w.op.Isolate("expired row", key, nil, expiredAt, func() {
			c := Change[K, V]{Key: w.keys.Decode(key), New: Row[V]{Time: expiredAt}}
			if w.oldRows {
				c.Old = rowOf(w.null, w.values.Decode(data), timestamp)
			}
			w.emit(c)
		})
	}
}
