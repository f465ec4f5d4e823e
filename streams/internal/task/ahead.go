package task

import "time"

// lead is the state that keeps a timestamp far in the future from advancing time.
type lead struct {
	// earliest is durable. It is the lowest time among the records that have been ahead since the last
	// one that was not, or 0.
	earliest int64

	// The remaining fields describe the current step.
	standIn int64 // the time that operators observe instead of one that is ahead
	found   bool  // a time was ahead
	time    int64 // that time
}

// ahead reports whether a timestamp exceeds both now and stream time by more than the limit. The
// record's Kafka timestamp is no evidence: in a repartition topic it is the event time itself.
func (t *Task) ahead(timestamp, now int64) bool {
	limit := t.config.Graph.AheadMillis
	return limit > 0 && timestamp > max(now, t.streamTime)+limit
}

// observe advances stream time for an input record. A record that is ahead does not advance it even
// to the limit, since that would make the following records late.
//
// If all input is ahead, time must still pass. So once the wall clock has reached one of those
// records, and no other kind has arrived, stream time follows the wall clock.
func (t *Task) observe(timestamp int64) {
	l := &t.timing.lead
	if !t.ahead(timestamp, t.step.Now) {
		l.standIn, l.earliest = timestamp, 0
	} else {
		l.standIn, l.found, l.time = 0, true, timestamp
		if l.earliest == 0 || timestamp < l.earliest {
			l.earliest = timestamp
		}
		if l.earliest <= t.step.Now {
			l.standIn = t.step.Now
		}
	}
	t.setStreamTime(max(t.streamTime, l.standIn))
}

// Observed returns the time to which a record with this timestamp may advance an operator's own
// clock, which is at clock. That is the timestamp itself, unless it is too far ahead.
func (o *Operator) Observed(timestamp, clock int64) int64 {
	t := o.task
	if !t.ahead(timestamp, max(t.step.Now, clock)) {
		return timestamp
	}
	t.timing.lead.found, t.timing.lead.time = true, timestamp
	return t.timing.lead.standIn
}

func (t *Task) reportAhead() {
	t.counters.Ahead++
	if t.config.Warn == nil {
		return
	}
	args := []any{"event_time", time.UnixMilli(t.timing.lead.time).UTC()}
	if t.step.Kind == RecordStep {
		args = append(args,
			"topic", t.step.Topic, "partition", t.config.Partition, "offset", t.step.Record.Offset)
	}
	t.config.Warn("a record's time is far in the future, so it does not advance stream time; fix "+
		"the clock that is wrong, or raise the limit with Topology.LimitTimeAhead", args...)
}
