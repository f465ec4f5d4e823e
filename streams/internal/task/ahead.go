package task

import (
	"sort"
	"time"
)

// skewMillisMax is how far apart clocks may be without one of them counting as wrong.
const skewMillisMax = 5000

// lead is the state that keeps a timestamp in the future from advancing time.
type lead struct {
	// earliest is durable. It is the lowest time among the records that have been ahead since the last
	// one that was not, or 0.
	earliest int64

	// The remaining fields describe the current step.
	standIn int64 // the time that operators observe instead of one that is ahead
	found   bool  // a time was ahead
	time    int64 // that time
}

// farAhead reports whether a timestamp exceeds both now and stream time by more than the limit. The
// record's Kafka timestamp is no evidence: in a repartition topic it is the event time itself.
func (t *Task) farAhead(timestamp, now int64) bool {
	limit := t.config.Graph.AheadMillis
	return limit > 0 && timestamp > max(now, t.streamTime)+limit
}

// ahead reports whether a timestamp must not advance a clock that is at clock.
func (t *Task) ahead(timestamp, clock int64) bool {
	if t.config.Graph.ClockBound {
		return timestamp > t.step.Now+skewMillisMax
	}
	return t.farAhead(timestamp, max(t.step.Now, clock))
}

// bounded returns the time to which a timestamp that is not ahead advances a clock.
func (t *Task) bounded(timestamp, now int64) int64 {
	if t.config.Graph.ClockBound {
		return min(timestamp, now)
	}
	return timestamp
}

// observe advances stream time for an input record. A record that is ahead does not advance it even
// to the wall clock, since that would make the rest of a backlog late.
//
// If all input is ahead, time must still pass. So once the wall clock has reached one of those
// records, and no other kind has arrived, stream time follows the wall clock.
func (t *Task) observe(timestamp int64) {
	l := &t.timing.lead
	if !t.ahead(timestamp, t.streamTime) {
		l.standIn = t.bounded(timestamp, t.step.Now)
		l.earliest = 0
	} else {
		l.standIn, l.found, l.time = 0, true, timestamp
		if l.earliest == 0 || timestamp < l.earliest {
			l.earliest = timestamp
		}
		if l.earliest <= t.step.Now {
			l.standIn = t.step.Now
		}
	}
	t.advanceTo(l.standIn)
}

// Observed returns the time to which a record with this timestamp may advance an operator's own
// clock, which is at clock. That is the timestamp itself, unless it is in the future.
func (o *Operator) Observed(timestamp, clock int64) int64 {
	t := o.task
	if !t.ahead(timestamp, clock) {
		return t.bounded(timestamp, t.step.Now)
	}
	t.timing.lead.found, t.timing.lead.time = true, timestamp
	return t.timing.lead.standIn
}

// placeHead returns the time by which the head record, which has been decoded, is ordered among
// those of other partitions. A record that is ahead takes that of the next queued one that is not.
// It then follows the table rows that preceded it, but does not hold its successors back until the
// other partitions have made them late.
func (in *Input) placeHead() int64 {
	t, next := in.task, &in.punctual
	isFollowed := in.merger == nil && in.Buffered() > 1
	if !t.config.Graph.ClockBound || !isFollowed || !t.ahead(in.headTime, NoTime) {
		return in.headTime
	}
	head := &in.records[in.head]
	if next.offset <= head.Offset || t.ahead(next.time, NoTime) {
		in.findPunctual()
		in.source.Decode(head)
	}
	if t.ahead(next.time, NoTime) {
		return in.headTime
	}
	return next.time
}

// punctual is where the latest search of an input's queue for a record that is not ahead has ended.
type punctual struct{ offset, time int64 }

// findPunctual continues the search. A record that fails to decode does so again in its own step.
func (in *Input) findPunctual() {
	t, next := in.task, &in.punctual
	caught := t.caught
	defer func() { t.caught = caught }()
	queue := in.records[in.head+1:]
	searched := sort.Search(len(queue), func(i int) bool { return queue[i].Offset > next.offset })
	for i := searched; i < len(queue); i++ {
		next.offset = queue[i].Offset
		next.time = TimeMax
		_ = t.try(func() { next.time = in.source.Decode(&queue[i]) }) // see above
		if !t.ahead(next.time, NoTime) {
			return
		}
	}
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
	t.config.Warn("a record's time is in the future, so it does not advance stream time; fix "+
		"the clock that is wrong, or allow such times with Topology.LimitTimeAhead", args...)
}
