package digest

import (
	"sort"

	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
)

const (
	// SpanBytes is the usual length at which a new span is closed.
	SpanBytes = 256 << 10
	// mergedMax limits a merged span to this multiple of that length.
	mergedMax = 32
	// lagPerByte is the number of bytes that must follow a merged span, for each of its own. A
	// reader's first read thus costs a fraction of its lag.
	lagPerByte = 8
)

// Digest identifies consecutive batches. The zero value means that they are unknown.
type Digest struct {
	// Sum is the sum of their fingerprints.
	Sum Sum
	// First and Last identify the outer batches, for when a corrupt header makes Sum useless. They are
	// never 0.
	First, Last uint16
}

// Sum is a sum of fingerprints. Its lower half covers the positions and CRCs of the batches, and
// its upper half their base offsets.
type Sum uint64

// Content returns the part that does not depend on the base offsets.
func (s Sum) Content() uint32 { return uint32(s) }

// Of returns the digest of one batch.
func Of(position int64, h batchfile.Header) Digest {
	content := mix(uint64(position)<<32 | uint64(h.CRC))
	offset := mix(uint64(position)<<32 + ^uint64(h.Base))
	short := max(uint16(content>>16), 1)
	return Digest{Sum: Sum(offset)<<32 | Sum(content), First: short, Last: short}
}

func mix(x uint64) uint32 {
	const odd = 0x9e3779b97f4a7c15
	x *= odd
	x = (x ^ x>>32) * odd
	return uint32(x >> 32)
}

// IsKnown reports whether d has any batch.
func (d Digest) IsKnown() bool { return d.First != 0 }

// Plus returns the digest of d's batches, if any, followed by those of next.
func (d Digest) Plus(next Digest) Digest {
	if !d.IsKnown() {
		return next
	}
	return Digest{Sum: d.Sum + next.Sum, First: d.First, Last: next.Last}
}

// Range is the positions [From, End) of a segment.
type Range struct{ From, End int64 }

// Span describes the batches between the end of the previous span and its own.
type Span struct {
	// End is the position and Next the offset after the last batch.
	End  int64
	Next kafka.Offset
	Digest
}

// Spans covers a segment from its start, without gaps. A copy is independent of the original.
type Spans struct {
	// closed is nil or never changes. It is a pointer so that Spans is comparable.
	closed *[]Span
	// last begins at lastFrom. Its End is 0 if there is no span.
	last     Span
	lastFrom int64
}

// NewSpans takes ownership of a list of spans.
func NewSpans(all []Span) (s Spans) {
	n := len(all)
	if n > 0 {
		s.last = all[n-1]
	}
	if n > 1 {
		closed := all[:n-1]
		s.closed = &closed
		s.lastFrom = all[n-2].End
	}
	return s
}

// Len returns the number of spans.
func (s *Spans) Len() int {
	switch {
	case s.closed != nil:
		return len(*s.closed) + 1
	case s.last.End > 0:
		return 1
	}
	return 0
}

// At returns the span with an index.
func (s *Spans) At(i int) Span {
	if i == s.Len()-1 {
		return s.last
	}
	return (*s.closed)[i]
}

// Find returns the index of the span that contains a position, or Len.
func (s *Spans) Find(position int64) int {
	return sort.Search(s.Len(), func(i int) bool { return s.At(i).End > position })
}

// End returns the position after the last span.
func (s *Spans) End() int64 { return s.last.End }

// AreKnown reports whether every span has a digest.
func (s *Spans) AreKnown() bool {
	for i := range s.Len() {
		if !s.At(i).IsKnown() {
			return false
		}
	}
	return true
}

// Add appends a batch. It starts a new span if the last one has spanBytes.
func (s *Spans) Add(h batchfile.Header, spanBytes int64) {
	position := s.last.End
	added := Span{End: position + h.Size, Next: h.Next, Digest: Of(position, h)}
	hasSpace := s.last.IsKnown() && position-s.lastFrom < spanBytes
	if hasSpace || position == 0 {
		added.Digest = s.last.Plus(added.Digest)
		s.last = added
		return
	}
	*s = NewSpans(append(merge(s.first(s.Len()), mergedMax*spanBytes), added))
}

// merge joins neighbours in place, as far as bytesMax and lagPerByte allow.
func merge(all []Span, bytesMax int64) []Span {
	end := all[len(all)-1].End
	kept := all[:1]
	var from int64
	for _, next := range all[1:] {
		last := &kept[len(kept)-1]
		fits := next.End-from <= min(bytesMax, (end-next.End)/lagPerByte)
		if fits && last.IsKnown() && next.IsKnown() {
			next.Digest = last.Plus(next.Digest)
			*last = next
			continue
		}
		from = last.End
		kept = append(kept, next)
	}
	return kept
}

// Resized returns the spans of a segment that ends at a position and offset. A span that it has to
// shorten or add gets the digest rest.
func (s *Spans) Resized(end int64, next kafka.Offset, rest Digest) Spans {
	if end == s.last.End && next >= s.last.Next {
		return *s
	}
	if end == 0 {
		return Spans{}
	}
	i := s.Find(end - 1)
	if i < s.Len() && s.At(i).End == end {
		rest = s.At(i).Digest
	}
	return NewSpans(append(s.first(i), Span{End: end, Next: next, Digest: rest}))
}

// Discard discards the digests of the spans that overlap a range.
func (s *Spans) Discard(r Range) {
	all := s.first(s.Len())
	for i := s.Find(r.From); i <= s.Find(r.End-1); i++ {
		all[i].Digest = Digest{}
	}
	*s = NewSpans(all)
}

// first returns a copy of the first n spans, with capacity for another.
func (s *Spans) first(n int) []Span {
	all := make([]Span, n, n+1)
	if s.closed != nil {
		copy(all, *s.closed)
	}
	if n > 0 {
		all[n-1] = s.At(n - 1)
	}
	return all
}
