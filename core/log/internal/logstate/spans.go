package logstate

import (
	"odradek/core/kafka"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/segment"
)

// A span of a segment (package digest) is stored like a checksum record; see transactions.go:
//
//	upper half of Sum, end position | negated end offset | checksumMark | lower half, First, Last
//
// The position has 32 bits, and is negated for the durable point.
//
// The negative offset tells it from a checksum record.

// spanCount returns the number of records that writer.spans writes.
func (s *State) spanCount() int {
	count := s.Durable.Segment.Spans.Len()
	for i := range s.Segments {
		count += s.Segments[i].Spans.Len()
	}
	return count
}

func (w *writer) spans(s *State) {
	w.spansOf(&s.Durable.Segment.Spans, -1)
	for i := range s.Segments {
		w.spansOf(&s.Segments[i].Spans, 1)
	}
}

func (w *writer) spansOf(spans *digest.Spans, sign int64) {
	for i := range spans.Len() {
		span := spans.At(i)
		w.number(int64(span.Sum>>32)<<32 | int64(uint32(sign*span.End)))
		w.number(-int64(span.Next))
		w.number(checksumMark)
		w.number(int64(span.Sum.Content())<<32 | int64(span.First)<<16 | int64(span.Last))
	}
}

// spanRecords collects the spans of a State that is being decoded.
type spanRecords struct {
	durable, segments []digest.Span
}

func (r *spanRecords) add(first int64, next kafka.Offset, packed int64) {
	end := int64(int32(first))
	span := digest.Span{End: max(end, -end), Next: next}
	if first != end { // a record without the upper half leaves the span unknown
		span.Sum = digest.Sum(first>>32)<<32 | digest.Sum(packed)>>32
		span.First = uint16(packed >> 16)
		span.Last = uint16(packed)
	}
	if end < 0 {
		r.durable = append(r.durable, span)
	} else {
		r.segments = append(r.segments, span)
	}
}

func (r *spanRecords) assignTo(s *State) {
	takeSpans(&s.Durable.Segment, r.durable)
	rest := r.segments
	for i := range s.Segments {
		rest = takeSpans(&s.Segments[i], rest)
	}
}

// takeSpans gives a segment its spans from a list in offset order, and returns the later ones. The
// recovery of Odradek 0.2 or 0.3 may have deleted or extended segments while keeping the list.
func takeSpans(s *segment.State, all []digest.Span) []digest.Span {
	for len(all) > 0 && all[0].Next <= s.Base {
		all = all[1:]
	}
	n := 0
	for end := int64(0); end < s.Size && n < len(all) && all[n].Next <= s.Next; n++ {
		end = all[n].End
	}
	s.Spans = digest.NewSpans(all[:n])
	return all[n:]
}
