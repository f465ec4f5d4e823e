package index

import "odradek/core/kafka"

// RecentReads caches the positions at which recent reads ended, because most reads of a closed
// segment start where an earlier one ended.
type RecentReads struct {
	// ends is a ring, allocated at the first read.
	ends []recentRead
	next int
}

const recentReadsMax = 8

type recentRead struct {
	segment kafka.Offset
	end     Boundary
}

// Add records where a read ended in the segment with the given base offset.
func (r *RecentReads) Add(segment kafka.Offset, end Boundary) {
	if r.ends == nil {
		r.ends = make([]recentRead, recentReadsMax)
	}
	r.ends[r.next] = recentRead{segment, end}
	r.next = (r.next + 1) % len(r.ends)
}

// Find returns the position of an offset if a recent read of the segment ended there.
func (r *RecentReads) Find(segment, offset kafka.Offset) (position int64, ok bool) {
	for i := range r.ends {
		e := &r.ends[i]
		if e.segment == segment && e.end.Base == offset && e.end.Position > 0 {
			return e.end.Position, true
		}
	}
	return 0, false
}

// Clear empties the cache. Call it when batches change their positions.
func (r *RecentReads) Clear() { *r = RecentReads{} }
