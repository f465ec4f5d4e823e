package table

import (
	"odradek/streams/internal/flow"
	"odradek/streams/internal/task"
)

// Filter hides the rows that keep rejects. It emits nothing for a row that stays absent, unless in
// is versioned: there, the deletion also ends any older version that arrives later.
func Filter[K, V any](in Table[K, V], keep func(K, V) bool) Table[K, V] {
	skipAbsent := !in.IsVersioned() && !in.selfJoined
	out := view(in, "Filter", skipAbsent, func(key K, row Row[V]) Row[V] {
		if row.Present && keep(key, row.Value) {
			return row
		}
		return Row[V]{Time: row.Time}
	})
	out.Need(OldRows)
	out.Codecs = in.Codecs
	return out
}

// MapValues replaces the value of each row. The result has no value codec.
func MapValues[K, V, W any](in Table[K, V], f func(V) W) Table[K, W] {
	null := flow.NullOf[W]()
	return view(in, "MapTableValues", false, func(_ K, row Row[V]) Row[W] {
		if !row.Present {
			return Row[W]{Time: row.Time}
		}
		return rowOf(null, f(row.Value), row.Time)
	})
}

// view adds an operator that applies transform to changes and to lookups.
func view[K, V, W any](
	in Table[K, V], kind string, skipAbsent bool, transform func(K, Row[V]) Row[W],
) Table[K, W] {
	var needs Needs
	open := func(_ *task.Operator, emit func(Change[K, W])) func(Change[K, V]) {
		return func(c Change[K, V]) {
			out := Change[K, W]{Key: c.Key, New: transform(c.Key, c.New), Headers: c.Headers}
			out.Superseded = c.Superseded
			if needs&OldRows != 0 {
				out.Old = transform(c.Key, c.Old)
			}
			if !skipAbsent || out.New.Present || out.Old.Present {
				emit(out)
			}
		}
	}
	out := Table[K, W]{
		Port: flow.Then(in.Port, kind, open), Stores: in.Stores, selfJoined: in.selfJoined,
		Codecs:   flow.Codecs[K, W]{Key: in.Codecs.Key},
		OpenScan: viewScan(in, transform),
		Need: func(more Needs) {
			needs |= more
			in.Need(more)
		},
		OpenLookup: func(op *task.Operator) Lookup[K, W] {
			lookup := in.OpenLookup(op)
			return func(key K) Row[W] { return transform(key, lookup(key)) }
		},
	}
	if in.IsVersioned() {
		out.OpenLookupAt = func(op *task.Operator) LookupAt[K, W] {
			lookup := in.OpenLookupAt(op)
			return func(key K, time int64) Row[W] { return transform(key, lookup(key, time)) }
		}
	}
	return out
}

// viewScan returns the OpenScan of a view.
func viewScan[K, V, W any](
	in Table[K, V], transform func(K, Row[V]) Row[W],
) func(*task.Operator) Scan[K, W] {
	if in.OpenScan == nil {
		return nil
	}
	return func(op *task.Operator) Scan[K, W] {
		scan := in.OpenScan(op)
		return func(from, to []byte, visit func(K, Row[W]) bool) {
			scan(from, to, func(key K, row Row[V]) bool { return visit(key, transform(key, row)) })
		}
	}
}
