package segment

import (
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
)

// A batch is checked before it is appended, and again whenever it may have come from the device. A
// cached range is known to be intact, and needs no verification, in three cases:
//
//   - It was appended within the last seconds. This is the case of every caught-up reader.
//   - It was appended to a file that is still tracked; see env.File.Tracked.
//   - It was verified within the last minute.
//
// Data from the device can still be sent unverified. Pages may be evicted while a response waits
// for a slow reader or within seconds of their append, and something other than a fetch may reload
// them within that minute. Linux does not report where a cached page came from, and sendfile can
// reload one after any check, so only copying every response would close these gaps.

const (
	// TrackedBytesMin is the size from which a segment's file is tracked. Verifying a smaller one
	// costs little, and tracking takes kernel resources.
	TrackedBytesMin = 1 << 20
	// An append counts as recent for between one and two recentPeriods.
	recentPeriod = time.Second
	// verifiedFor is how long a segment remembers which of its offsets were verified.
	verifiedFor = time.Minute
	// verifiedSpansMax limits the cached offset ranges of a segment. A sequential reader needs one.
	verifiedSpansMax = 16
)

// verifiedReads holds the offsets of a segment that need no verification.
type verifiedReads struct {
	// recent has the starts of the last two periods of appends, newest first.
	recent [2]appendPeriod
	// tracked is the handle that was asked to track the appends from trackedFrom on, or nil.
	tracked     env.File
	trackedFrom kafka.Offset
	// verified has disjoint offset ranges, least recently extended first. They all expire at once.
	verified []verifiedSpan
	expires  kafka.Instant
}

// appendPeriod marks the offsets starting at from as recent, up to a time.
type appendPeriod struct {
	from  kafka.Offset
	until kafka.Instant
}

type verifiedSpan struct{ from, end kafka.Offset }

// NoteAppend records the append of the batch at an offset. It starts to track the file once the
// segment has trackedBytes.
func (s *Segment) NoteAppend(base kafka.Offset, now kafka.Instant, trackedBytes int) {
	r := &s.reads
	if now.Plus(recentPeriod) >= r.recent[0].until {
		r.recent = [2]appendPeriod{{base, now.Plus(2 * recentPeriod)}, r.recent[0]}
	}
	if r.tracked == nil && s.File != nil && s.Size >= int64(trackedBytes) {
		r.tracked = s.File
		r.trackedFrom = s.Next
		r.tracked.Track()
	}
}

// IsRecent reports whether the batches from an offset on have only just been appended.
func (s *Segment) IsRecent(from kafka.Offset, now kafka.Instant) bool {
	newer, older := s.reads.recent[0], s.reads.recent[1]
	return from >= newer.from && now < newer.until || from >= older.from && now < older.until
}

// NoteCold records a page cache miss. Readahead may now load any other range from the device, so no
// earlier append or verification counts any more. The ends of the verified ranges are kept, to
// recognize sequential readers.
func (s *Segment) NoteCold() {
	r := &s.reads
	r.recent = [2]appendPeriod{}
	for i := range r.verified {
		r.verified[i].from = r.verified[i].end
	}
}

// NeedsVerification reports whether [from, end) must be verified before a read, even if it is in
// the page cache.
func (s *Segment) NeedsVerification(from, end kafka.Offset, now kafka.Instant) bool {
	r := &s.reads
	switch {
	case s.IsRecent(from, now), s.wasVerified(from, end, now):
		return false
	case r.tracked != nil && from >= r.trackedFrom:
		return !r.tracked.Tracked()
	}
	return true
}

func (s *Segment) wasVerified(from, end kafka.Offset, now kafka.Instant) bool {
	return now < s.reads.expires && slices.ContainsFunc(s.reads.verified,
		func(v verifiedSpan) bool { return v.from <= from && end <= v.end })
}

// HasReaderBefore reports whether some reader's latest verified read has ended before an offset.
func (s *Segment) HasReaderBefore(offset kafka.Offset) bool {
	return slices.ContainsFunc(s.reads.verified, func(v verifiedSpan) bool { return v.end < offset })
}

// NoteVerified records that the offsets [from, end) have just been verified. It reports whether
// they continue an earlier range, as the reads of a sequential reader do.
func (s *Segment) NoteVerified(from, end kafka.Offset, now kafka.Instant) (continues bool) {
	r := &s.reads
	if now >= r.expires {
		r.verified, r.expires = r.verified[:0], now.Plus(verifiedFor)
	}
	kept := r.verified[:0]
	for _, v := range r.verified {
		if v.from <= end && from <= v.end {
			continues = continues || end > v.end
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
	return continues
}
