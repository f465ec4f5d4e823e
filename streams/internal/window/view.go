package window

import "odradek/streams/internal/store"

// reader is a store, with or without its uncommitted writes.
type reader interface {
	Get(key []byte) (value []byte, time int64, found bool)
}

// view reads single windows.
type view struct {
	spec Spec
	from reader
	key  keyBuffer
}

// NewLookup returns a function that reads one window of an aggregation, including
// uncommitted writes. The result has no Value if the window is not stored.
func NewLookup(spec Spec, s *store.Store) func(key []byte, w Window) Result {
	return (&view{spec: spec, from: s}).get
}

func (v *view) get(key []byte, w Window) Result {
	r := Result{Window: w, Key: key}
	switch {
	case w.Start < 0:
	case v.spec.Kind == Hopping:
		r.Value, r.Time, _ = v.from.Get(v.key.byTime(spaceByTime, w.Start, key))
	case v.spec.Kind == Sliding:
		r.Value, r.Time, _ = v.from.Get(v.key.byKey(key, w.Start))
	default:
		if n := v.newest(key); n.exists && n.Window == w {
			r.Value, r.Time = n.value, n.End
		} else if w.End <= n.olderEnd {
			r.Value, r.Time, _ = v.from.Get(v.key.session(key, w))
		}
	}
	return r
}

// resolve returns the window and aggregate that an entry of the time-ordered space refers to.
func (v *view) resolve(indexKey, value []byte, time int64) Result {
	if v.spec.Kind == Session {
		key, w := parseSessionIndex(indexKey)
		if n := v.newest(key); n.exists && n.indexed() == w {
			return Result{n.Window, key, n.value, n.End}
		}
		return v.get(key, w)
	}
	start, key := parseByTime(indexKey)
	if v.spec.Kind == Sliding {
		return v.get(key, v.spec.startingAt(start))
	}
	return Result{v.spec.startingAt(start), key, value, time}
}
