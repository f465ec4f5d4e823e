package log

import (
	"math"

	"odradek/core/kafka"
)

// Special results of RetentionDeadline and CompactionDeadline.
const (
	// AlwaysDue precedes every wall time.
	AlwaysDue = kafka.Timestamp(math.MinInt64)
	// NeverDue means that only a change of the log can create work.
	NeverDue = kafka.Timestamp(math.MaxInt64)
)

// RetentionDeadline returns a wall time before which RetentionStep does nothing, as long as the
// log, its configuration and the high watermark are unchanged.
func (l *Log) RetentionDeadline(highWatermark kafka.Offset) kafka.Timestamp {
	if l.failed != nil {
		return NeverDue
	}
	if l.producers.len() > l.home.limits.producersPerStep {
		return AlwaysDue // too many to scan in one step
	}
	deadline := l.oldestSegmentDeadline(highWatermark)
	for p := l.producers.oldest; p != nil; p = p.next {
		if p.transactionStart < 0 {
			deadline = min(deadline, deadlineAfter(p.lastTimestamp, l.config.ProducerExpirationMs))
		}
	}
	return deadline
}

func (l *Log) oldestSegmentDeadline(highWatermark kafka.Offset) kafka.Timestamp {
	s, c := l.chain.segments[0], &l.config
	end, active := s.next, len(l.chain.segments) == 1
	if !active {
		end = l.chain.segments[1].base
	}
	switch {
	case end > highWatermark || active && s.size == 0:
		return NeverDue
	case !active && end <= l.logStartOffset,
		c.Delete && c.RetentionBytes >= 0 && l.chain.sizeBytes()-c.RetentionBytes >= s.size:
		return AlwaysDue
	case !c.Delete || c.RetentionMs < 0:
		return NeverDue
	case s.maxTimestamp < 0:
		return deadlineAfter(s.created, c.RetentionMs)
	}
	return deadlineAfter(s.maxTimestamp, c.RetentionMs)
}

// CompactionDeadline returns a wall time before which Dirt is not due and RollForCompaction does
// nothing, as long as the log, its configuration and upTo are unchanged.
func (l *Log) CompactionDeadline(now kafka.Timestamp, upTo kafka.Offset) kafka.Timestamp {
	if l.failed != nil || !l.config.Compact {
		return NeverDue
	}
	dirt, c := l.Dirt(now, upTo), &l.compaction
	if dirt.Due() || c.held || c.uncleanable != nil || l.home.Clock.Now() < c.putOffUntil {
		return AlwaysDue
	}
	deadline := NeverDue
	if s := l.chain.active(); s.size > 0 && s.firstTimestamp > 0 {
		deadline = deadlineAfter(s.firstTimestamp, l.config.MaxCompactionLagMs)
	}
	for i, s := range l.chain.segments[:len(l.chain.segments)-1] {
		if l.chain.segments[i+1].base <= dirt.from {
			continue
		}
		for _, at := range [...]kafka.Timestamp{
			deadlineAfter(s.maxTimestamp, l.config.MinCompactionLagMs),
			deadlineAfter(s.firstTimestamp, l.config.MaxCompactionLagMs),
		} {
			if at >= now { // dirt reflects the earlier ones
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
// deletion, a swap, a truncation or a new configuration. The change may still be in progress, so
// the function must only schedule work.
func (l *Log) OnChange(fn func()) { l.onChange = fn }

func (l *Log) notifyChange() {
	if l.onChange != nil {
		l.onChange()
	}
}
