package window

import "odradek/streams/internal/store"

// Accumulator is the part of an aggregation that knows the Go types of keys and values. It holds
// the current record and one decoded aggregate. An encoded aggregate is nil if it is null or
// absent.
type Accumulator interface {
	// Load sets the aggregate, to the initial value if stored is nil.
	Load(stored []byte)
	// Merge merges the aggregate of another session into the aggregate.
	Merge(stored []byte)
	// Add adds the current record to the aggregate, and returns the encoded result,
	// which is valid until the next Add.
	Add() []byte
	// Emit forwards the aggregate under the current record's key. The argument old is the window's
	// previous encoded aggregate.
	Emit(w Window, old []byte, time int64)
	// EmitStored is Emit for an encoded result. It leaves the aggregate unchanged.
	EmitStored(result Result, old []byte)
	// EmitFinal forwards the result of a window that has closed.
	EmitFinal(result Result)
}

// Result is the aggregate of one key in one window.
type Result struct {
	Window
	Key, Value []byte
	Time       int64 // the highest time of its records
}

// Aggregation is the windowed aggregation of one task. If the accumulator panics,
// the caller must roll the store back.
type Aggregation struct {
	operator
	spec        Spec
	accumulator Accumulator
	view        view

	open       int64    // the lowest index time of an open window
	late       bool     // one of the current record's windows had closed
	neighbors  []Result // stored windows near the current record
	valueArena []byte   // backs the values of neighbors
}

// NewAggregation returns an aggregation whose state is in s.
func NewAggregation(spec Spec, s *store.Store, accumulator Accumulator) *Aggregation {
	return &Aggregation{
		operator: operator{store: s}, spec: spec, accumulator: accumulator,
		view: view{spec: spec, from: s}, valueArena: []byte{},
	}
}

// Process adds the accumulator's current record to its open windows, and then closes and expires
// windows. It reports whether the record was late, that is, one of its windows had already closed.
func (a *Aggregation) Process(key []byte, time int64) (late bool, err error) {
	if err := a.beginAggregation(time); err != nil {
		return false, err
	}
	a.late, a.neighbors, a.valueArena = false, a.neighbors[:0], a.valueArena[:0]
	switch {
	case a.spec.Calendar.IsSet():
		a.addCalendar(key, time)
	case a.spec.Kind == Hopping:
		a.addHopping(key, time)
	case a.spec.Kind == Sliding:
		a.addSliding(key, time)
	default:
		a.addSession(key, time)
	}
	a.finish()
	return a.late, nil
}

// Advance closes and expires windows as a record at time would.
func (a *Aggregation) Advance(time int64) error {
	if err := a.beginAggregation(time); err != nil {
		return err
	}
	a.finish()
	return nil
}

func (a *Aggregation) addHopping(key []byte, time int64) {
	first := a.spec.alignUp(time - a.spec.Size + 1)
	if first < a.open {
		first, a.late = a.spec.alignUp(a.open), true
	}
	for start := first; start <= time; start += a.spec.Advance {
		a.addTo(Window{start, start + a.spec.Size}, key, time)
	}
}

func (a *Aggregation) addCalendar(key []byte, time int64) {
	w := a.spec.calendarWindow(time)
	a.late = w.Start < a.open
	if !a.late {
		a.addTo(w, key, time)
	}
}

// addTo adds the current record to an open hopping or calendar window.
func (a *Aggregation) addTo(w Window, key []byte, time int64) {
	old, oldTime, _ := a.store.Get(a.key.byTime(spaceByTime, w.Start, key))
	a.update(a.key, Result{w, key, old, max(time, oldTime)}, old)
}

// update adds the current record to the aggregate in base, and stores the result under storeKey.
// Unless EmitOnClose is set, it also emits the result, with old as the previous aggregate.
func (a *Aggregation) update(storeKey []byte, base Result, old []byte) {
	a.accumulator.Load(base.Value)
	value := a.accumulator.Add()
	a.write(storeKey, value, base.Time)
	a.due = min(a.due, base.Start)
	if !a.spec.EmitOnClose {
		a.accumulator.Emit(base.Window, old, base.Time)
	}
}

func (a *Aggregation) write(storeKey, value []byte, time int64) {
	if value == nil {
		a.store.Delete(storeKey, time)
	} else {
		a.store.Put(storeKey, value, time)
	}
}

// addNeighbor appends r to neighbors. It copies the value, which is valid only during the scan.
func (a *Aggregation) addNeighbor(r Result) {
	a.valueArena = append(a.valueArena, r.Value...)
	r.Value = a.valueArena[len(a.valueArena)-len(r.Value):]
	a.neighbors = append(a.neighbors, r)
}

// finish ends a step. It emits closed windows before it deletes expired ones, so that a jump in
// time cannot lose a final result.
func (a *Aggregation) finish() {
	if !a.spec.EmitOnClose {
		a.due = a.open
	} else if a.due < a.open {
		a.emitClosed()
	}
	if horizon := a.spec.expiryHorizon(a.observed); horizon > a.expired[0] {
		limit := expiriesPerStepMax
		if a.spec.Kind == Hopping && !a.spec.Calendar.IsSet() {
			limit += int(a.spec.Size / a.spec.Advance) // the number of windows that one record may create
		}
		a.expire(spaceByTime, &a.expired[0], horizon, limit, a.remove)
	}
	a.keepClosed()
	a.save()
}

// emitClosed emits the windows whose index time (a session's end, or another window's start) is in
// [a.due, a.open).
func (a *Aggregation) emitClosed() {
	from := a.due
	a.due = never
	a.scanFrom(spaceByTime, from, func(indexKey, value []byte, time int64) bool {
		indexTime, _ := parseByTime(indexKey)
		if indexTime >= a.open {
			a.due = indexTime
			return false
		}
		if a.spec.Kind == Session && a.reindex(indexKey) {
			return true
		}
		if result := a.view.resolve(indexKey, value, time); result.Value != nil {
			a.accumulator.EmitFinal(result)
		}
		return true
	})
}

// remove deletes the window of an expired index entry.
func (a *Aggregation) remove(indexKey, _ []byte) {
	if a.spec.Kind == Session {
		a.expireSession(indexKey)
		return
	}
	if a.spec.Kind == Sliding {
		start, key := parseByTime(indexKey)
		a.store.Delete(a.key.byKey(key, start), a.observed)
	}
	a.store.Delete(indexKey, a.observed)
}
