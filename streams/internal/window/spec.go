package window

// Kind selects the algorithm and the store layout. Its values are persisted, so they must not
// change.
type Kind uint8

// The kinds of windows. Tumbling windows are hopping windows that advance by their size.
const (
	Hopping Kind = iota + 1
	Sliding
	Session
	joined
)

// Window is a time interval. End is exclusive for hopping windows, and inclusive for the other
// kinds.
type Window struct{ Start, End int64 }

// Append turns an encoded key into the windowed key that Kafka Streams writes to topics.
func (w Window) Append(key []byte, session bool) []byte {
	if session {
		key = appendTime(key, w.End)
	}
	return appendTime(key, w.Start)
}

// Spec defines the windows of an aggregation. Durations are in milliseconds. It caches calendar
// windows, so each goroutine needs its own copy.
type Spec struct {
	Kind        Kind
	Size        int64 // for sessions, the inactivity gap
	Advance     int64 // for hopping windows
	Grace       int64
	Retention   int64 // how long after its end a closed window can be queried
	EmitOnClose bool
	// Calendar, if set, replaces Size and Advance. The Kind is then Hopping.
	Calendar Calendar
	recent   calendarCache
}

// startingAt returns the hopping or sliding window that begins at start.
func (s *Spec) startingAt(start int64) Window {
	if s.Calendar.IsSet() {
		return Window{start, s.calendarWindow(start).End}
	}
	return Window{start, start + s.Size}
}

func (s *Spec) calendarWindow(time int64) Window { return s.recent.window(&s.Calendar, time) }

// openFrom returns the lowest index time of an open window. The index time is the
// end of a session, and the start of any other window.
func (s *Spec) openFrom(observed int64) int64 { return s.reachingFrom(observed - s.Grace) }

// reachingFrom returns the lowest index time of a window that a record at time or later can update.
func (s *Spec) reachingFrom(time int64) int64 {
	switch {
	case s.Calendar.IsSet():
		// The result follows the previous start, rather than being the current one, so that the current
		// window stays open if an update of the zone's rules moves its start.
		if start := s.calendarWindow(time).Start; start > 0 {
			return s.calendarWindow(start-1).Start + 1
		}
		return 0
	case s.Kind == Hopping:
		return time - s.Size + 1
	}
	return time - s.Size
}

// retainedFrom returns the lowest index time of a window that queries return.
func (s *Spec) retainedFrom(observed int64) int64 {
	openAfterEnd := s.Grace
	if s.Kind == Session {
		openAfterEnd += s.Size
	}
	return s.openFrom(observed - max(s.Retention-openAfterEnd, 0))
}

// storedFrom returns the lowest index time of a window that must not be deleted.
func (s *Spec) storedFrom(observed int64) int64 {
	if s.Kind == Sliding {
		// A new open window may be built from the window that ends just before its start.
		return min(s.retainedFrom(observed), s.openFrom(observed)-s.Size-1)
	}
	return s.retainedFrom(observed)
}

// expiryHorizon is storedFrom, rounded so that one scan deletes many windows.
func (s *Spec) expiryHorizon(observed int64) int64 {
	from := max(s.storedFrom(observed), 0)
	if s.Calendar.IsSet() {
		return from // it changes once per window
	}
	if s.Kind == Hopping {
		return s.alignUp(from)
	}
	const scansPerSize = 8
	return from - from%(s.Size/scansPerSize+1)
}

// alignUp returns the first start of a hopping window at or after time.
func (s *Spec) alignUp(time int64) int64 {
	return (max(time, 0) + s.Advance - 1) / s.Advance * s.Advance
}
