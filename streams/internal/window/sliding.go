package window

import "slices"

// addSliding follows KIP-450. A record at time t defines a left window, which ends
// at t, and a right window, which starts at t+1 and exists once it holds a record.
// Records are not stored: a new window starts from the aggregate of a neighbor.
func (a *Aggregation) addSliding(key []byte, time int64) {
	if time < a.open {
		a.late = true
		return
	}
	s := slide{Aggregation: a, recordKey: key, time: time}
	s.before, s.hasRight = a.findSliding(key, time)
	if time < a.spec.Size {
		s.addNearEpoch()
	} else {
		s.add()
	}
}

// findSliding sets a.neighbors to the stored windows that contain time, newest first. It returns
// the latest window that ends before time, if any, and whether the record's right window exists.
func (a *Aggregation) findSliding(key []byte, time int64) (before Result, hasRight bool) {
	from := a.key.byKey(key, max(time-2*a.spec.Size, a.spec.storedFrom(a.observed)))
	a.store.ReverseRange(from, a.bound.byKey(key, time+2), func(k, value []byte, t int64) bool {
		w := a.spec.startingAt(lastTime(k))
		a.addNeighbor(Result{w, key, value, t})
		return w.End >= time
	})
	if n := len(a.neighbors) - 1; n >= 0 && a.neighbors[n].End < time {
		before, a.neighbors = a.neighbors[n], a.neighbors[:n]
	}
	if hasRight = len(a.neighbors) > 0 && a.neighbors[0].Start > time; hasRight {
		a.neighbors = slices.Delete(a.neighbors, 0, 1)
	}
	return before, hasRight
}

// slide adds one record to sliding windows, in the order in which Kafka Streams
// emits them.
type slide struct {
	*Aggregation
	recordKey []byte
	time      int64
	before    Result // from findSliding; Value is nil if none; Time is the previous record's
	hasRight  bool
}

func (s *slide) add() {
	for _, w := range s.neighbors {
		s.extend(w)
	}
	leftStart := s.time - s.spec.Size
	left := s.neighbor(leftStart)
	if left.Value != nil && left.Time == s.time {
		return // an earlier record with this time has created the windows
	}
	if s.before.Value != nil {
		s.createAfter(s.before.Time)
	} else if left.Value != nil {
		s.createAfter(left.Time)
	}
	if left.Value == nil && s.before.Time >= leftStart {
		s.create(leftStart, s.before.Value)
	} else if left.Value == nil {
		s.create(leftStart, nil)
	}
	s.createRight()
}

// addNearEpoch adds a record whose left window would start before time 0. All such
// records share the window that starts at 0.
func (s *slide) addNearEpoch() {
	for _, w := range slices.Backward(s.neighbors) {
		if w.Start > 0 {
			s.extend(w)
		}
	}
	s.createRight()
	shared := s.neighbor(0)
	if shared.Value == nil {
		s.create(0, nil)
		return
	}
	if shared.Time < s.time {
		s.createAfter(shared.Time)
	}
	s.extend(shared)
}

func (s *slide) neighbor(start int64) Result {
	for _, w := range s.neighbors {
		if w.Start == start {
			return w
		}
	}
	return Result{}
}

// extend adds the record to an existing window.
func (s *slide) extend(w Result) {
	if s.accepts(w.Start) {
		w.Time = max(w.Time, s.time)
		s.update(s.key.byKey(w.Key, w.Start), w, w.Value)
	}
}

// create creates the window at start, whose aggregate is base plus the current record.
func (s *slide) create(start int64, base []byte) {
	if s.accepts(start) {
		w := Result{s.spec.startingAt(start), s.recordKey, base, s.time}
		s.store.Put(s.key.byTime(spaceByTime, start, w.Key), nil, w.Time)
		// The window may exist already: if the record's left window is also the previous record's right
		// window, createAfter has just created it.
		key := s.key.byKey(w.Key, start)
		old, _, _ := s.store.Get(key)
		s.update(key, w, old)
	}
}

// createAfter creates the right window of the previous record, if the current record is the first
// in that window.
func (s *slide) createAfter(previous int64) {
	if start := previous + 1; start+s.spec.Size >= s.time && s.neighbor(start).Value == nil {
		s.create(start, nil)
	}
}

// createRight creates the record's right window, if later records fall into it.
func (s *slide) createRight() {
	if s.hasRight || len(s.neighbors) == 0 || s.neighbors[0].Time <= s.time {
		return
	}
	w := s.neighbors[0]
	w.Window = s.spec.startingAt(s.time + 1)
	s.store.Put(s.key.byTime(spaceByTime, w.Start, w.Key), nil, w.Time)
	s.store.Put(s.key.byKey(w.Key, w.Start), w.Value, w.Time)
	s.due = min(s.due, w.Start)
	if !s.spec.EmitOnClose {
		s.accumulator.EmitStored(w, nil)
	}
}

// accepts reports whether to update a window, and marks the record late if the
// window has closed.
func (s *slide) accepts(start int64) bool {
	closed := start < s.open
	s.late = s.late || closed
	return !closed
}
