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

// advanceClock records what retention and compaction may have removed by now. It is called before
// settings change.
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
				k.mayRetain(t, &p.Log, now)
			}
		}
	}
}

// updateRetention is like advanceClock for one log. It covers newly written records, whose
// partition the same request may list again.
func (k *Kafka) updateRetention(t *Topic, l *Log, now kafka.Timestamp) {
	if strings.Contains(k.Value(t, "cleanup.policy"), "delete") {
		k.mayRetain(t, l, now)
	}
}

// mayRetain advances StartMost as far as retention allows.
func (k *Kafka) mayRetain(t *Topic, l *Log, now kafka.Timestamp) {
	ms, bytes := k.Number(t, "retention.ms"), k.Number(t, "retention.bytes")
	if ms < 0 && bytes < 0 {
		return
	}
	l.StartMost = max(l.StartMost, l.Start)
	stays := int64(0)
	for _, b := range l.Batches {
		stays += b.sizeMost()
	}
	for _, b := range l.Batches {
		stays -= b.sizeMost()
		if b.Last() < l.StartMost {
			continue
		}
		old := ms >= 0 && l.mayBeOld(b, int64(now)-ms)
		if !old && (bytes < 0 || stays < bytes) {
			return
		}
		l.StartMost = b.Last() + 1
	}
}

// withEndRetained returns a copy of the log with just enough pending markers written for retention
// to remove more by now, or nil if markers make no difference.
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

// mayBeOld reports whether every record of a batch that compaction must keep is older than before.
func (l *Log) mayBeOld(b *Batch, before int64) bool {
	if b.TimeUnknown || b.MaxTimestamp < before {
		return true
	}
	return !slices.ContainsFunc(b.Entries, func(r kmsg.Record) bool {
		return int64(b.timeOf(&r)) >= before && !l.mayBeCompacted(b, &r)
	})
}

// sizeMost returns an upper bound on a batch's size in the log.
func (b *Batch) sizeMost() int64 {
	if b.isMarker() {
		return markerBytes
	}
	if b.Repacked {
		return 10 * int64(len(b.Whole)) // allows for no or poor compression
	}
	return int64(len(b.Whole))
}

// startsAt returns the log start offset, first advancing it to the observed value if retention
// allows that.
func (l *Log) startsAt(seen kafka.Offset) kafka.Offset {
	if seen > l.Start && seen <= l.StartMost && slices.ContainsFunc(l.Batches,
		func(b *Batch) bool { return b.Last()+1 == seen }) {
		l.Start = seen
		l.HighWatermark = max(l.HighWatermark, seen)
	}
	return l.Start
}

// reportedStart returns the log start offset expected in a response: the observed one, if possible.
// Retention hides records from readers before the deletion is durable, and responses report the new
// start only afterwards.
func (l *Log) reportedStart(seen kafka.Offset) kafka.Offset {
	if l.startsAt(seen); seen < l.StartTold || seen > l.Start {
		return l.Start
	}
	l.StartTold = seen
	return seen
}

// startsFallBack returns the states in which a restart undid retention that was not yet durable.
// The log start offset never falls below a reported one.
func (k *Kafka) startsFallBack(x *Exchange) (all []*Kafka) {
	switch x.Request.(type) {
	case *kmsg.FetchRequest, *kmsg.ListOffsetsRequest, *kmsg.OffsetForLeaderEpochRequest,
		*kmsg.DeleteRecordsRequest:
	default:
		return nil
	}
	for i, t := range k.Topics {
		for j, p := range t.Partitions {
			if p.Log.StartTold < p.Log.Start && p.Log.Start == p.Log.StartAtRestart {
				next := copyOf(k)
				l := &next.Topics[i].Partitions[j].Log
				l.Start, l.StartAtRestart = l.StartTold, 0
				all = append(all, next)
			}
		}
	}
	return all
}

// startIsAbove reports whether retention may have removed an offset. If so, it advances the log
// start offset past it.
func (l *Log) startIsAbove(offset kafka.Offset) bool {
	if offset < l.Start || offset >= l.StartMost {
		return false
	}
	for _, b := range l.Batches {
		if b.Last() >= offset {
			l.startsAt(b.Last() + 1)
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
