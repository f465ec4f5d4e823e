package window

// newest is the latest-ending session of a key. Its store key contains no window, so that an
// in-order record costs one Get and one Put:
//
//	start, indexedEnd, olderEnd; then, unless the aggregate is null, byte 1 and the value
//
// The entry's timestamp is the session's end.
type newest struct {
	Window
	// indexedEnd is the end time under which the session is indexed. Extending the session does not
	// update the index, so indexedEnd lags behind End until a scan reaches the index entry.
	indexedEnd int64
	olderEnd   int64 // upper bound on the ends of the key's other sessions, or -1 if none
	value      []byte
	exists     bool
}

func (n *newest) indexed() Window { return Window{n.Start, n.indexedEnd} }

func (v *view) newest(key []byte) newest {
	data, end, found := v.from.Get(v.key.plain(spaceNewest, key...))
	if !found {
		return newest{olderEnd: -1}
	}
	n := newest{Window: Window{End: end}, exists: true}
	n.Start, data = cutTime(data)
	n.indexedEnd, data = cutTime(data)
	if n.olderEnd, data = cutTime(data); len(data) > 0 {
		n.value = data[1:]
	}
	return n
}

func (a *Aggregation) putNewest(key []byte, n *newest) {
	a.value = appendTime(appendTime(appendTime(a.value[:0], n.Start), n.indexedEnd), n.olderEnd)
	if n.value != nil {
		a.value = append(append(a.value, 1), n.value...)
	}
	a.store.Put(a.key.plain(spaceNewest, key...), a.value, n.End)
}

// addSession merges the record with the sessions that lie within the inactivity gap before or after
// it.
func (a *Aggregation) addSession(key []byte, time int64) {
	endMin := max(time-a.spec.Size, a.open, 0)
	startMax := time + a.spec.Size
	n := a.view.newest(key)
	if n.olderEnd >= endMin {
		a.findOlder(key, endMin, startMax)
	}
	older := a.neighbors
	if n.value != nil && n.End >= endMin && n.Start <= startMax {
		a.neighbors = append(a.neighbors, Result{n.Window, key, n.value, n.End})
		n.value = nil
	}
	merged := Window{time, time}
	for _, s := range a.neighbors {
		merged = Window{min(merged.Start, s.Start), max(merged.End, s.End)}
	}
	if a.late = merged.End < a.open; a.late {
		return
	}
	value := a.mergeNeighbors()
	for _, s := range older {
		a.deleteOlder(key, s.Window)
	}
	a.putSession(key, &n, merged, value)
	if !a.spec.EmitOnClose {
		a.emitMerge(merged)
	}
}

// findOlder appends to neighbors the key's older sessions that end at or after endMin and start at
// or before startMax. Open sessions are disjoint, so ordering them by end also orders them by
// start.
func (a *Aggregation) findOlder(key []byte, endMin, startMax int64) {
	from, to := a.key.byKey(key, endMin), a.bound.byKey(key, never)
	a.store.Range(from, to, func(storeKey, value []byte, time int64) bool {
		w := parseSession(storeKey)
		if w.Start <= startMax {
			a.addNeighbor(Result{w, key, value, time})
		}
		return w.End < startMax
	})
}

func (a *Aggregation) mergeNeighbors() []byte {
	a.accumulator.Load(nil)
	for _, s := range a.neighbors {
		a.accumulator.Merge(s.Value)
	}
	return a.accumulator.Add()
}

// emitMerge emits a tombstone for each neighbor and then the merged session. As an exception, a
// session whose start equals its end is updated without a tombstone.
func (a *Aggregation) emitMerge(merged Window) {
	if merged.Start == merged.End && len(a.neighbors) == 1 {
		a.accumulator.Emit(merged, a.neighbors[0].Value, merged.End)
		return
	}
	for _, s := range a.neighbors {
		a.accumulator.EmitStored(Result{s.Window, s.Key, nil, s.End}, s.Value)
	}
	a.accumulator.Emit(merged, nil, merged.End)
}

// putSession stores the session w. If the newest session n was merged into w, n.value is nil.
func (a *Aggregation) putSession(key []byte, n *newest, w Window, value []byte) {
	a.due = min(a.due, w.End)
	switch {
	case n.exists && w.End < n.End:
		if n.value == nil {
			a.moveIndex(key, n, n.Window) // n's outdated index key could equal w's
		}
		a.putOlder(key, n, w, value)
	case n.exists && w.Start == n.Start:
		n.End, n.value = w.End, value
	default:
		a.moveIndex(key, n, w)
		// If the grace has been lowered, an expired session may still await emission.
		if n.value != nil && n.End >= min(a.spec.storedFrom(a.previous.observed), a.previous.due) {
			a.putOlder(key, n, n.Window, n.value)
		}
		n.Window, n.value = w, value
	}
	a.putNewest(key, n)
}

func (a *Aggregation) putOlder(key []byte, n *newest, w Window, value []byte) {
	a.write(a.key.session(key, w), value, w.End)
	a.store.Put(a.key.sessionIndex(key, w), nil, w.End)
	n.olderEnd = max(n.olderEnd, w.End)
}

func (a *Aggregation) deleteOlder(key []byte, w Window) {
	a.store.Delete(a.key.session(key, w), a.observed)
	a.store.Delete(a.key.sessionIndex(key, w), a.observed)
}

// moveIndex replaces the index entry of n with one for w.
func (a *Aggregation) moveIndex(key []byte, n *newest, w Window) {
	if n.exists {
		a.store.Delete(a.key.sessionIndex(key, n.indexed()), a.observed)
	}
	a.store.Put(a.key.sessionIndex(key, w), nil, w.End)
	n.indexedEnd = w.End
}

// reindex reports whether an index entry lags behind its session's end. If so, it moves the entry
// to that end, where the current scan or a later one finds it again.
func (a *Aggregation) reindex(indexKey []byte) bool {
	key, w := parseSessionIndex(indexKey)
	n := a.view.newest(key)
	if n.indexed() != w || n.Window == w {
		return false
	}
	a.moveIndex(key, &n, n.Window)
	a.putNewest(key, &n)
	return true
}

func (a *Aggregation) expireSession(indexKey []byte) {
	if a.reindex(indexKey) {
		return
	}
	key, w := parseSessionIndex(indexKey)
	if n := a.view.newest(key); !n.exists || n.Window != w {
		a.deleteOlder(key, w)
		return
	}
	a.store.Delete(a.key.plain(spaceNewest, key...), a.observed)
	a.store.Delete(indexKey, a.observed)
}
