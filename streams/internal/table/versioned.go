package table

import (
	"slices"

	"odradek/client/gateway"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// LookupAt returns the row that a key had at a time.
type LookupAt[K, V any] = func(key K, time int64) Row[V]

// IsVersioned reports whether t has lookups by time, and may emit superseded changes.
func (t Table[K, V]) IsVersioned() bool { return t.OpenLookupAt != nil }

// HidesVersions reports whether t is a view of a versioned table, but is not versioned itself.
func (t Table[K, V]) HidesVersions() bool {
	hasHistory := func(s *graph.Store) bool { return s.History != nil }
	return !t.IsVersioned() && slices.ContainsFunc(t.Stores, hasHistory)
}

func openLookupAt[K, V any](op *task.Operator, from Storage[K, V]) LookupAt[K, V] {
	r := newReader(op, from)
	h := readHistory(op, from.Store)
	return func(key K, time int64) Row[V] {
		v := h.at(r.keys.Encode(key), time)
		if !v.present {
			return Row[V]{}
		}
		return rowOf(r.null, r.values.Decode(v.data), v.start)
	}
}

// addVersion is replace for a versioned table.
func (w *writer[K, V]) addVersion(key K, row Row[V], headers []gateway.Header) {
	encodedKey := w.keys.Encode(key)
	data := w.values.EncodeNullable(row.Value, !row.Present)
	c := Change[K, V]{Key: key, New: row, Headers: headers}
	switch w.history.add(encodedKey, data, row.Time) {
	case latest:
		w.writeEncoded(encodedKey, data, c)
	case superseded:
		c.Superseded = true
		w.sendToCopies(encodedKey, data, row.Time)
		w.emit(c)
	}
}
