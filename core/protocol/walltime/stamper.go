package walltime

import "odradek/core/kafka"

// Stamper bounds the age of timestamps in the future, for a component that is the only one to
// assign them. They date from before its start, or from before its time last moved back.
//
// They are not rewritten instead, because it may be the present time that is wrong.
type Stamper struct {
	started bool
	since   kafka.Instant
	latest  Origin
}

// FutureAgeMs returns the minimum age of any timestamp in the future. Call it with every time that
// the component may assign.
func (s *Stamper) FutureAgeMs(wall kafka.Timestamp, now kafka.Instant) int64 {
	origin := OriginOf(wall, now)
	s.latest = max(s.latest, origin)
	if !s.started || !origin.Matches(s.latest) {
		*s = Stamper{started: true, since: now, latest: origin}
	}
	return now.Since(s.since).Milliseconds()
}
