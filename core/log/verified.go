package log

import (
	"slices"
	"time"

	"odradek/core/kafka"
)

const (
	// verifiedFor is how long a segment remembers which of its offsets were verified.
	verifiedFor = time.Minute
	// verifiedSpansMax bounds that memory. A sequential reader needs one span.
	verifiedSpansMax = 16
	// rollGrace is how long readers of the active segment have to finish it after it is closed.
	rollGrace = time.Second
)

// verifiedReads is what a segment remembers to avoid verifying every read.
type verifiedReads struct {
	// verified are disjoint, least recently extended first. They all expire at once.
	verified            []verifiedSpan
	expires, graceUntil kafka.Instant
}

type verifiedSpan struct{ from, end kafka.Offset }

// NoteRead records a read of the offsets from from to end, and reports whether to verify them
// first: they are in a closed segment, and were not passed to NoteVerifiedRead recently.
func (l *Log) NoteRead(from, end kafka.Offset, now kafka.Instant) (verify bool) {
	if active := l.chain.segments[len(l.chain.segments)-1]; end > active.base {
		active.reads.graceUntil = now.Plus(rollGrace)
		return false
	}
	s := l.chain.batchesFrom(from)
	if s == nil || now < s.reads.graceUntil {
		return false
	}
	return now >= s.reads.expires || !slices.ContainsFunc(s.reads.verified,
		func(v verifiedSpan) bool { return v.from <= from && end <= v.end })
}

// NoteVerifiedRead records the offsets that one call of Verify has just covered.
func (l *Log) NoteVerifiedRead(from, end kafka.Offset, now kafka.Instant) {
	s := l.chain.batchesFrom(from)
	if s == nil || end <= from {
		return
	}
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
