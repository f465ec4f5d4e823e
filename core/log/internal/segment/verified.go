package segment

import (
	"slices"
	"time"

	"odradek/core/kafka"
)

const (
	// verifiedFor is how long a segment remembers which of its offsets were verified.
	verifiedFor = time.Minute
	// verifiedSpansMax limits the cached offset ranges of a segment. A sequential reader needs one.
	verifiedSpansMax = 16
	// rollGrace is how long reads of a just-rolled segment still skip verification, counted from the
	// last read while the segment was active.
	rollGrace = time.Second
)

// verifiedReads caches the recently verified offsets of a segment, so that not every read is
// verified.
type verifiedReads struct {
	// verified has disjoint offset ranges, least recently extended first. They all expire at once.
	verified            []verifiedSpan
	expires, graceUntil kafka.Instant
}

type verifiedSpan struct{ from, end kafka.Offset }

// NoteActiveRead records a read of the active segment. If the segment is rolled, reads skip
// verification until rollGrace after this call, so that its readers can finish it cheaply.
func (s *Segment) NoteActiveRead(now kafka.Instant) { s.reads.graceUntil = now.Plus(rollGrace) }

// NeedsVerification reports whether [from, end) of a closed segment must be verified before a read.
func (s *Segment) NeedsVerification(from, end kafka.Offset, now kafka.Instant) bool {
	if now < s.reads.graceUntil {
		return false
	}
	return now >= s.reads.expires || !slices.ContainsFunc(s.reads.verified,
		func(v verifiedSpan) bool { return v.from <= from && end <= v.end })
}

// NoteVerified records that the offsets [from, end) have just been verified.
func (s *Segment) NoteVerified(from, end kafka.Offset, now kafka.Instant) {
	r := &s.reads
	if now >= r.expires {
		r.verified, r.expires = r.verified[:0], now.Plus(verifiedFor)
	}
	kept := r.verified[:0]
	for _, v := range r.verified {
		if v.from <= end && from <= v.end {
			from, end = min(from, v.from), max(end, v.end)
		} else {
			kept = append(kept, v)
		}
	}
	if len(kept) == verifiedSpansMax {
		kept = slices.Delete(kept, 0, 1)
	}
	kept = append(kept, verifiedSpan{from, end})
	r.verified = kept
}
