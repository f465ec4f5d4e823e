package model

import (
	"slices"
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The timing of retention and compaction, and the segment boundaries, are up to the broker. The
// model tracks what may have been removed, and responses reveal what was.
//
// Retention (cleanup.policy includes delete) removes leading batches if:
//   - each is older than retention.ms, by its maximum timestamp after compaction, or
//   - the remaining log is at least retention.bytes.
//
// Compaction (cleanup.policy includes compact) removes a record if:
//   - a newer record has the same key,
//   - it is a tombstone or has no key, or
//   - it belongs to an aborted transaction or is a transaction marker.

// advanceClock records which records retention and compaction may have removed by now. It runs
// before each request, so that it sees the settings before the request changes them.
func (k *Kafka) advanceClock(now kafka.Timestamp) {
	k.Peak = max(k.Peak, now)
	for _, t := range k.Transactions {
		t.Clock = max(t.Clock, now)
	}
	for _, t := range k.Topics {
		policy := k.Value(t, "cleanup.policy")
		for _, p := range t.Partitions {
			if strings.Contains(policy, "compact") {
				p.Log.Compacted = p.Log.End
			}
			if strings.Contains(policy, "delete") {
				k.advanceStartBound(t, &p.Log, now)
			}
		}
	}
}

// updateRetention is like advanceClock for one log. It runs after an append, because the same
// request may list the partition again.
func (k *Kafka) updateRetention(t *Topic, l *Log, now kafka.Timestamp) {
	if strings.Contains(k.Value(t, "cleanup.policy"), "delete") {
		k.advanceStartBound(t, l, now)
	}
}

// advanceStartBound advances l.StartMost, the upper bound on the log start offset, as far as
// retention allows.
func (k *Kafka) advanceStartBound(t *Topic, l *Log, now kafka.Timestamp) {
	ms, bytes := k.Number(t, "retention.ms"), k.Number(t, "retention.bytes")
	if ms < 0 && bytes < 0 {
		return
	}
	l.StartMost = max(l.StartMost, l.Start)
	byArrival := k.mayAgeByArrival(l)
	cutoff := int64(now) - ms
	stays := int64(0)
	for _, b := range l.Batches {
		stays += b.maxSize()
	}
	for _, b := range l.Batches {
		stays -= b.maxSize()
		if b.Last() < l.StartMost {
			continue
		}
		arrivedBefore := byArrival && k.lowestSince(b.arrived) < cutoff
		old := ms >= 0 && (arrivedBefore || l.mayBeOld(b, cutoff))
		if !old && (bytes < 0 || stays < bytes) {
			return
		}
		l.StartMost = b.Last() + 1
	}
}

// withEndRetained handles the case that pending transaction markers enlarge the log enough for
// retention to remove more batches. It writes the markers one by one to a copy of the log, and
// returns the copy as soon as retention at time now can remove more. It returns nil if that never
// happens.
func (k *Kafka) withEndRetained(t *Topic, l *Log, now kafka.Timestamp) []*Log {
	if len(l.Ending) == 0 {
		return nil
	}
	other := copyOf(l)
	k.updateRetention(t, other, now)
	for most := other.StartMost; len(other.Ending) > 0; {
		other.writeNext()
		if k.updateRetention(t, other, now); other.StartMost > most {
			return []*Log{other}
		}
	}
	return nil
}

// mayBeOld reports whether a batch may be old enough for retention: every record that compaction
// cannot have removed is older than the cutoff timestamp before.
func (l *Log) mayBeOld(b *Batch, before int64) bool {
	if b.TimeUnknown || b.MaxTimestamp < before {
		return true
	}
	return !slices.ContainsFunc(b.Entries, func(r kmsg.Record) bool {
		return int64(b.timeOf(&r)) >= before && !l.mayBeCompacted(b, &r)
	})
}

// maxSize returns an upper bound on a batch's size in the log.
func (b *Batch) maxSize() int64 {
	if b.isMarker() {
		return markerBytes
	}
	if b.Repacked {
		return 10 * int64(len(b.Whole)) // allows for no or poor compression
	}
	return int64(len(b.Whole))
}

// learnStart returns the log start offset, first advancing it to the observed value if retention
// allows that.
func (l *Log) learnStart(seen kafka.Offset) kafka.Offset {
	if seen > l.Start && seen <= l.StartMost && slices.ContainsFunc(l.Batches,
		func(b *Batch) bool { return b.Last()+1 == seen }) {
		l.Start = seen
		l.HighWatermark = max(l.HighWatermark, seen)
	}
	return l.Start
}

// reportedStart returns the log start offset expected in a response, which is the observed offset
// if that is possible. It may lag behind Start: retention hides records from readers at once, but
// responses report the new offset only when the deletion is durable.
func (l *Log) reportedStart(seen kafka.Offset) kafka.Offset {
	if l.learnStart(seen); seen < l.StartReported || seen > l.Start {
		return l.Start
	}
	l.StartReported = seen
	return seen
}

// revertedStartStates returns the states in which a restart undid retention that was not yet
// durable. The log start offset never falls below an offset that a response has reported.
func (k *Kafka) revertedStartStates(x *Exchange) (all []*Kafka) {
	switch x.Request.(type) {
	case *kmsg.FetchRequest, *kmsg.ListOffsetsRequest, *kmsg.OffsetForLeaderEpochRequest,
		*kmsg.DeleteRecordsRequest:
	default:
		return nil
	}
	for i, t := range k.Topics {
		for j, p := range t.Partitions {
			if p.Log.StartReported < p.Log.Start && p.Log.Start == p.Log.StartAtRestart {
				next := copyOf(k)
				l := &next.Topics[i].Partitions[j].Log
				l.Start, l.StartAtRestart = l.StartReported, 0
				all = append(all, next)
			}
		}
	}
	return all
}

// tryAdvanceStartPast reports whether retention may have removed an offset. If so, it advances the
// log start offset past it.
func (l *Log) tryAdvanceStartPast(offset kafka.Offset) bool {
	if offset < l.Start || offset >= l.StartMost {
		return false
	}
	for _, b := range l.Batches {
		if b.Last() >= offset {
			l.learnStart(b.Last() + 1)
			return true
		}
	}
	return false
}

// mayBeCompacted reports whether compaction may have removed a record.
func (l *Log) mayBeCompacted(b *Batch, r *kmsg.Record) bool {
	at := b.offsetOf(r)
	if at >= l.Compacted {
		return false
	}
	if r.Key == nil || r.Value == nil || b.isMarker() || l.isAborted(b) {
		return true
	}
	for _, later := range l.Batches {
		for i := range later.Entries {
			one := &later.Entries[i]
			if later.offsetOf(one) > at && one.Key != nil && string(one.Key) == string(r.Key) {
				return true
			}
		}
	}
	return false
}

// mayBeGone reports whether compaction may have removed all records of a batch.
func (l *Log) mayBeGone(b *Batch) bool {
	for i := range b.Entries {
		if !l.mayBeCompacted(b, &b.Entries[i]) {
			return false
		}
	}
	return true
}
