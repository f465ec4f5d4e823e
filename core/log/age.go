package log

import (
	"math"

	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
	"odradek/core/protocol/walltime"
)

// A segment's age counts from its newest timestamp. While that is in the future, it counts from the
// creation of the next segment instead, by which time all records had arrived. Otherwise one such
// record would keep its segment and all later ones.

// newest returns the time from which the age of segment i counts, and whether a broker assigned it.
func (l *Log) newest(i int, now kafka.Timestamp) (since kafka.Timestamp, byBroker bool) {
	s := l.chain.Segments[i]
	if s.MaxTimestamp < 0 {
		return s.Created, true // Kafka uses the file's modification time
	}
	if i+1 < len(l.chain.Segments) && walltime.IsFuture(s.MaxTimestamp, now) {
		return l.arrival(i), true
	}
	return s.MaxTimestamp, l.config.LogAppendTime
}

// arrival returns when segment i was closed or, if it is active, created.
func (l *Log) arrival(i int) kafka.Timestamp {
	next := min(i+1, len(l.chain.Segments)-1)
	return max(l.chain.Segments[i].Created, l.chain.Segments[next].Created)
}

// youngSince returns the time from which min.compaction.lag.ms counts for closed segment i.
func (l *Log) youngSince(i int, now kafka.Timestamp) kafka.Timestamp {
	newest := l.chain.Segments[i].MaxTimestamp
	if walltime.IsFuture(newest, now) {
		return min(newest, l.arrival(i))
	}
	return newest
}

// dirtySince returns the time from which max.compaction.lag.ms counts.
func dirtySince(s *segment.Segment, now kafka.Timestamp) kafka.Timestamp {
	if walltime.IsFuture(s.FirstTimestamp, now) {
		return min(s.FirstTimestamp, s.Created) // both are ahead if the clock has moved back
	}
	return s.FirstTimestamp
}

// isTooOld reports whether segment i exceeds retention.ms.
func (l *Log) isTooOld(i int, now kafka.Timestamp) bool {
	since, byBroker := l.newest(i, now)
	if byBroker {
		return int64(now-since) > l.home.extended(l.config.RetentionMs)
	}
	return int64(now-since) > l.config.RetentionMs
}

// extended returns a lifetime plus the time that the clock has skipped within it.
func (h *Home) extended(lifetimeMs int64) int64 {
	skipped := walltime.Guard(h.Clock).SkippedMs(lifetimeMs)
	return lifetimeMs + min(skipped, math.MaxInt64-max(lifetimeMs, 0))
}

// horizonTimes returns the time at which a compaction pass removes tombstones and markers, and the
// distance from there to a new delete horizon. The former may be earlier than the wall time.
// A horizon that is set while the accepted time is ahead keeps its tombstones longer by that error.
func (l *Log) horizonTimes() (now kafka.Timestamp, retentionMs int64) {
	clock := walltime.Guard(l.home.Clock)
	retentionMs = l.config.DeleteRetentionMs
	now = max(clock.Expiry()-kafka.Timestamp(clock.SkippedMs(retentionMs)), 0)
	return now, int64(deadlineAfter(clock.Wall(), retentionMs) - now)
}

// ageFutureSegments makes sure that segments with times in the future grow older. It corrects
// creation times, and closes the active segment if retention could otherwise never delete it.
func (l *Log) ageFutureSegments(expiry kafka.Timestamp) error {
	if expiry == walltime.Suspended {
		return nil
	}
	now := expiry + kafka.Timestamp(walltime.Guard(l.home.Clock).LeadMs())
	for _, s := range l.chain.Segments {
		if walltime.IsFuture(s.Created, now) {
			s.Created = now
			l.notifyChange()
		}
	}
	s, c := l.chain.Active(), &l.config
	isDue := c.Delete && c.RetentionMs >= 0 && int64(now-s.Created) > c.RetentionMs
	if isDue && walltime.IsFuture(s.MaxTimestamp, now) {
		return l.Roll()
	}
	return nil
}
