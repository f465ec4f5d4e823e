package mirror

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

// This file translates between the offsets of a partition and those of its mirror.
//
// The difference between a record's two offsets changes at every transaction marker, aborted
// record and compaction gap. A segmentMap stores the bounds of that difference for ranges of
// offsets, so its size depends on how much the logs drift apart and not on the number of records.
//
// A translation is never past a record that the consumer has not read. This also holds for any
// subset of a map's segments: losing a segment only makes translation less precise.

// segmentsMax bounds the segments of a segmentMap; a full map takes 24 KiB. Beyond the limit, old
// segments are merged.
const segmentsMax = 512

// mapSegment states that the source records in [Start, End) were copied to the target offsets
// [TargetStart, TargetEnd). Earlier source records were copied before TargetStart, and later ones
// at or after TargetEnd.
type mapSegment struct {
	Start, End             int64
	TargetStart, TargetEnd int64
	// MinShift and MaxShift bound the target offset minus the source offset.
	MinShift, MaxShift int64
}

// runSegment returns the segment of count records that are consecutive in both logs. With a count
// of zero, the segment only maps a source position to a target position.
func runSegment(source, target, count int64) mapSegment {
	return mapSegment{source, source + count, target, target + count, target - source, target - source}
}

// joinSegments returns a segment that covers a, b and any records copied between them.
func joinSegments(a, b mapSegment) mapSegment {
	return mapSegment{a.Start, b.End, a.TargetStart, b.TargetEnd,
		min(a.MinShift, b.MinShift, a.TargetEnd-b.Start),
		max(a.MaxShift, b.MaxShift, b.TargetStart-a.End)}
}

// repeats returns an upper bound on the records that a consumer reads again after a translation.
func (s mapSegment) repeats() int64 {
	return min(s.MaxShift-s.MinShift, s.End-s.Start, s.TargetEnd-s.TargetStart)
}

// segmentMap holds the segments of one partition, ordered by Start. The zero value is empty.
type segmentMap struct {
	segments []mapSegment
	// changed holds the Start of each segment that append has written or removed.
	changed []int64
	// hasEchoes is set if the gaps in either log may be the copies of an opposite mirror. Unlike
	// markers and compacted offsets, a consumer would read them again.
	hasEchoes bool
}

// append adds a segment of newly copied records. It merges s into the last segment if an offset
// translated with the result would make a consumer reread at most repeatsMax records.
func (m *segmentMap) append(s mapSegment, repeatsMax int64) {
	last, ok := m.last()
	for ; ok && last.End > s.Start; last, ok = m.last() { // an operator has rewound the mirror
		m.segments = m.segments[:len(m.segments)-1]
		m.mark(last.Start)
	}
	switch joined := joinSegments(last, s); {
	case ok && last.Start == s.Start:
		m.segments[len(m.segments)-1] = s
	case ok && m.repeats(joined) <= repeatsMax:
		s, m.segments[len(m.segments)-1] = joined, joined
	default:
		m.segments = append(m.segments, s)
	}
	m.mark(s.Start)
	for len(m.segments) > segmentsMax {
		m.mergeCheapest()
	}
}

func (m *segmentMap) repeats(s mapSegment) int64 {
	if m.hasEchoes {
		return min(s.MaxShift-s.MinShift, max(s.End-s.Start, s.TargetEnd-s.TargetStart))
	}
	return s.repeats()
}

// mergeCheapest joins the two adjacent segments that are cheapest to merge. The cost is the number
// of records that a consumer in that range would reread, divided by its lag, so old segments merge
// first.
func (m *segmentMap) mergeCheapest() {
	best, bestCost, end := 0, math.Inf(1), m.segments[len(m.segments)-1].End
	for i, next := range m.segments[1:] {
		cost := float64(joinSegments(m.segments[i], next).repeats()) / float64(end-next.End+1)
		if cost < bestCost {
			best, bestCost = i, cost
		}
	}
	a, b := m.segments[best], m.segments[best+1]
	m.segments = slices.Replace(m.segments, best, best+2, joinSegments(a, b))
	m.mark(a.Start)
	m.mark(b.Start)
}

// clear removes all segments.
func (m *segmentMap) clear() {
	for _, s := range m.segments {
		m.mark(s.Start)
	}
	m.segments = nil
}

func (m *segmentMap) mark(start int64) {
	if at, found := slices.BinarySearch(m.changed, start); !found {
		m.changed = slices.Insert(m.changed, at, start)
	}
}

// takeChanges reports what append has changed since the last call. A nil segment was removed.
func (m *segmentMap) takeChanges(report func(start int64, s *mapSegment)) {
	for _, start := range m.changed {
		if at, found := m.find(start); found {
			report(start, &m.segments[at])
		} else {
			report(start, nil)
		}
	}
	m.changed = m.changed[:0]
}

// apply replays a change that takeChanges has reported.
func (m *segmentMap) apply(start int64, s *mapSegment) {
	switch at, found := m.find(start); {
	case found && s == nil:
		m.segments = slices.Delete(m.segments, at, at+1)
	case found:
		m.segments[at] = *s
	case s != nil:
		m.segments = slices.Insert(m.segments, at, *s)
	}
}

func (m *segmentMap) find(start int64) (int, bool) {
	return slices.BinarySearchFunc(m.segments, start, func(s mapSegment, start int64) int {
		return cmp.Compare(s.Start, start)
	})
}

// last returns the most recent segment.
func (m *segmentMap) last() (mapSegment, bool) {
	if len(m.segments) == 0 {
		return mapSegment{}, false
	}
	return m.segments[len(m.segments)-1], true
}

// downstream translates a source offset to a target offset. No record at offset source or later has
// its copy before the result, or will have once it is copied.
func (m *segmentMap) downstream(source int64) int64 {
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

// upstream translates a target offset back to a source offset. Every record whose copy is, or will
// be, at offset target or later is itself at or after the result.
func (m *segmentMap) upstream(target int64) int64 {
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
