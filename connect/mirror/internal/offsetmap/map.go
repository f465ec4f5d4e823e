package offsetmap

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

// SegmentsMax bounds the segments of a Map; a full Map takes 24 KiB. Beyond the limit, old segments
// are merged.
const SegmentsMax = 512

// Segment states that the source records in [Start, End) were copied to the target offsets
// [TargetStart, TargetEnd). Earlier source records were copied before TargetStart, and later ones
// at or after TargetEnd.
type Segment struct {
	Start, End             int64
	TargetStart, TargetEnd int64
	// MinShift and MaxShift bound the target offset minus the source offset.
	MinShift, MaxShift int64
}

// Run returns the segment of count records that are consecutive in both logs. With a count of zero,
// the segment only maps a source position to a target position.
func Run(source, target, count int64) Segment {
	return Segment{source, source + count, target, target + count, target - source, target - source}
}

// join returns a segment that covers a, b and any records copied between them.
func join(a, b Segment) Segment {
	return Segment{a.Start, b.End, a.TargetStart, b.TargetEnd,
		min(a.MinShift, b.MinShift, a.TargetEnd-b.Start),
		max(a.MaxShift, b.MaxShift, b.TargetStart-a.End)}
}

// repeats returns an upper bound on the records that a consumer reads again after a translation.
func (s Segment) repeats() int64 {
	return min(s.MaxShift-s.MinShift, s.End-s.Start, s.TargetEnd-s.TargetStart)
}

// Map holds the segments of one partition, ordered by Start. The zero value is empty.
type Map struct {
	segments []Segment
	// changed holds the Start of each segment that Append has written or removed.
	changed []int64
}

// Append adds a segment of newly copied records. It merges s into the last segment if an offset
// translated with the result would make a consumer reread at most repeatsMax records.
func (m *Map) Append(s Segment, repeatsMax int64) {
	last, ok := m.Last()
	for ; ok && last.End > s.Start; last, ok = m.Last() { // an operator has rewound the mirror
		m.segments = m.segments[:len(m.segments)-1]
		m.mark(last.Start)
	}
	switch joined := join(last, s); {
	case ok && last.Start == s.Start:
		m.segments[len(m.segments)-1] = s
	case ok && joined.repeats() <= repeatsMax:
		s, m.segments[len(m.segments)-1] = joined, joined
	default:
		m.segments = append(m.segments, s)
	}
	m.mark(s.Start)
	for len(m.segments) > SegmentsMax {
		m.mergeCheapest()
	}
}

// mergeCheapest joins the two adjacent segments that are cheapest to merge. The cost is the number
// of records that a consumer in that range would reread, divided by its lag, so old segments merge
// first.
func (m *Map) mergeCheapest() {
	best, bestCost, end := 0, math.Inf(1), m.segments[len(m.segments)-1].End
	for i, next := range m.segments[1:] {
		cost := float64(join(m.segments[i], next).repeats()) / float64(end-next.End+1)
		if cost < bestCost {
			best, bestCost = i, cost
		}
	}
	a, b := m.segments[best], m.segments[best+1]
	m.segments = slices.Replace(m.segments, best, best+2, join(a, b))
	m.mark(a.Start)
	m.mark(b.Start)
}

// Clear removes all segments.
func (m *Map) Clear() {
	for _, s := range m.segments {
		m.mark(s.Start)
	}
	m.segments = nil
}

func (m *Map) mark(start int64) {
	if at, found := slices.BinarySearch(m.changed, start); !found {
		m.changed = slices.Insert(m.changed, at, start)
	}
}

// TakeChanges reports what Append has changed since the last call. A nil segment was removed.
func (m *Map) TakeChanges(report func(start int64, s *Segment)) {
	for _, start := range m.changed {
		if at, found := m.find(start); found {
			report(start, &m.segments[at])
		} else {
			report(start, nil)
		}
	}
	m.changed = m.changed[:0]
}

// Apply replays a change that TakeChanges has reported.
func (m *Map) Apply(start int64, s *Segment) {
	switch at, found := m.find(start); {
	case found && s == nil:
		m.segments = slices.Delete(m.segments, at, at+1)
	case found:
		m.segments[at] = *s
	case s != nil:
		m.segments = slices.Insert(m.segments, at, *s)
	}
}

func (m *Map) find(start int64) (int, bool) {
	return slices.BinarySearchFunc(m.segments, start, func(s Segment, start int64) int {
		return cmp.Compare(s.Start, start)
	})
}

// Last returns the most recent segment.
func (m *Map) Last() (Segment, bool) {
	if len(m.segments) == 0 {
		return Segment{}, false
	}
	return m.segments[len(m.segments)-1], true
}

// Downstream translates a source offset to a target offset. No record at offset source or later has
// its copy before the result, or will have once it is copied.
func (m *Map) Downstream(source int64) int64 {
	after := sort.Search(len(m.segments), func(i int) bool { return m.segments[i].Start > source })
	if after == 0 {
		return 0
	}
	s := m.segments[after-1]
	if source >= s.End {
		return s.TargetEnd
	}
	return min(max(source+s.MinShift, s.TargetStart), s.TargetEnd)
}

// Upstream translates a target offset back to a source offset. Every record whose copy is, or will
// be, at offset target or later is itself at or after the result.
func (m *Map) Upstream(target int64) int64 {
	for _, s := range slices.Backward(m.segments) {
		switch {
		case target >= s.TargetEnd:
			return s.End
		case target >= s.TargetStart:
			return min(max(target-s.MaxShift, s.Start), s.End)
		}
	}
	return 0
}
