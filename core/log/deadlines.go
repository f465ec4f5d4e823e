package log

import (
	"math"

	"odradek/core/kafka"
	"odradek/core/protocol/walltime"
)

// Special results of RetentionDeadline and CompactionDeadline.
const (
	// AlwaysDue precedes every wall time.
	AlwaysDue = kafka.Timestamp(math.MinInt64)
	// NeverDue means that no work becomes due until the log changes.
	NeverDue = kafka.Timestamp(math.MaxInt64)
)

// RetentionDeadline returns a wall time before which RetentionStep does nothing, as long as the
// log, its configuration and the high watermark are unchanged.
func (l *Log) RetentionDeadline(highWatermark kafka.Offset) kafka.Timestamp {
	if l.failed != nil {
		return NeverDue
	}
	if l.producers.Len() > l.home.limits.producersPerStep {
		return AlwaysDue // too many producers to scan here for the oldest one
	}
	deadline := l.oldestSegmentDeadline(highWatermark)
	if oldest, ok := l.producers.OldestExpirable(); ok {
		deadline = min(deadline, deadlineAfter(oldest, l.config.ProducerExpirationMs))
	}
	return deadline
}

func (l *Log) oldestSegmentDeadline(highWatermark kafka.Offset) kafka.Timestamp {
	s, c := l.chain.Segments[0], &l.config
	end, active := s.Next, len(l.chain.Segments) == 1
	if !active {
		end = l.chain.Segments[1].Base
	}
	switch {
	case l.HasOffloaded() && !c.Tiered:
		return AlwaysDue
	case end > highWatermark || active && s.Size == 0 || l.HasOffloaded():
		return NeverDue
	case !active && end <= l.logStartOffset,
		c.Delete && c.RetentionBytes >= 0 && l.chain.SizeBytes()-c.RetentionBytes >= s.Size:
		return AlwaysDue
	case !c.Delete || c.RetentionMs < 0:
		return NeverDue
	case s.MaxTimestamp < 0:
		return deadlineAfter(s.Created, c.RetentionMs)
	}
	byArrival := deadlineAfter(l.arrival(0), c.RetentionMs)
	if walltime.IsFuture(s.MaxTimestamp, byArrival) {
		return byArrival
	}
	return deadlineAfter(s.MaxTimestamp, c.RetentionMs)
}

// CompactionDeadline returns a wall time before which Dirt is not due and RollForCompaction does
// nothing, as long as the log, its configuration and upTo are unchanged.
func (l *Log) CompactionDeadline(now kafka.Timestamp, upTo kafka.Offset) kafka.Timestamp {
	if l.failed != nil || !l.config.Compact {
		return NeverDue
	}
	dirt, c := l.Dirt(now, upTo), &l.compaction
	if dirt.Due() || c.held || c.uncleanable != nil || l.home.Clock.Now() < c.backoffUntil {
		return AlwaysDue
	}
	deadline := NeverDue
	if s := l.chain.Active(); s.Size > 0 && s.FirstTimestamp > 0 {
		deadline = deadlineAfter(dirtySince(s, now), l.config.MaxCompactionLagMs)
	}
	for i, s := range l.chain.Segments[:len(l.chain.Segments)-1] {
		if l.chain.Segments[i+1].Base <= dirt.from {
			continue
		}
		for _, at := range [...]kafka.Timestamp{
			deadlineAfter(l.youngSince(i, now), l.config.MinCompactionLagMs),
			deadlineAfter(dirtySince(s, now), l.config.MaxCompactionLagMs),
		} {
			if at >= now { // a deadline in the past is already accounted for by dirt.Due above
				deadline = min(deadline, at)
			}
		}
	}
	return deadline
}

// deadlineAfter adds a duration that is not negative to a timestamp, without overflow.
func deadlineAfter(from kafka.Timestamp, ms int64) kafka.Timestamp {
	return min(from, NeverDue-kafka.Timestamp(ms)) + kafka.Timestamp(ms)
}

// OnChange sets the function that is called when a deadline may have moved: at an append, a roll, a
// deletion, a compaction, a truncation or a new configuration. The change may still be in progress,
// so the function must only schedule work.
func (l *Log) OnChange(fn func()) { l.onChange = fn }

func (l *Log) notifyChange() {
	if l.onChange != nil {
		l.onChange()
	}
}
