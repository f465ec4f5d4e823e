package model

import (
	"slices"
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// What disappears from a log by itself. When the broker looks, and where a segment ends, is its
// business; so the model knows what may be gone by now, and an answer tells what is.
//
// Retention (cleanup.policy has delete) takes batches from the front, if
//
//   - each of them is older than retention.ms, by the greatest timestamp in it that compaction has
//     left, or
//   - what stays behind it is at least retention.bytes
//
// Compaction (cleanup.policy has compact) takes a record if
//
//   - there is a newer one with its key, or
//   - it says that its key was deleted, or has no key
//   - its transaction was aborted, or it is an end marker

// ages takes note of what may have disappeared by a time. It is called before settings change.
func (k *Kafka) ages(now kafka.Timestamp) {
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

// agesAtOnce is ages for records that were just written to a log, which the same request may name
// again.
func (k *Kafka) agesAtOnce(t *Topic, l *Log, now kafka.Timestamp) {
	if strings.Contains(k.Value(t, "cleanup.policy"), "delete") {
		k.mayRetain(t, l, now)
	}
}

// mayRetain moves up how far the start of a log may be.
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

// withEndRetained is a log with as many of the end markers that are to come as let retention take
// more of it by a time; none if they do not.
func (k *Kafka) withEndRetained(t *Topic, l *Log, now kafka.Timestamp) []*Log {
	if len(l.Ending) == 0 {
		return nil
	}
	other := copyOf(l)
	k.agesAtOnce(t, other, now)
	for most := other.StartMost; len(other.Ending) > 0; {
		other.writeNext()
		if k.agesAtOnce(t, other, now); other.StartMost > most {
			return []*Log{other}
		}
	}
	return nil
}

// mayBeOld reports whether all that compaction must have left of a batch is from before a time.
func (l *Log) mayBeOld(b *Batch, before int64) bool {
	if b.TimeUnknown || b.MaxTimestamp < before {
		return true
	}
	return !slices.ContainsFunc(b.Entries, func(r kmsg.Record) bool {
		return int64(b.timeOf(&r)) >= before && !l.mayBeCompacted(b, &r)
	})
}

// sizeMost is how large a batch may be in the log.
func (b *Batch) sizeMost() int64 {
	if b.isMarker() {
		return markerBytes
	}
	if b.Repacked {
		return 10 * int64(len(b.Whole)) // what it is without compression, or with a bad one
	}
	return int64(len(b.Whole))
}

// startsAt is the first offset of a log: that which was seen, if retention may have moved it there.
func (l *Log) startsAt(seen kafka.Offset) kafka.Offset {
	if seen > l.Start && seen <= l.StartMost && slices.ContainsFunc(l.Batches,
		func(b *Batch) bool { return b.Last()+1 == seen }) {
		l.Start = seen
		l.HighWatermark = max(l.HighWatermark, seen)
	}
	return l.Start
}

// toldStart is what an answer says of the start: that which was seen, if it may be. What retention
// has taken is gone for readers before it is gone for good, and only then answers speak of it.
func (l *Log) toldStart(seen kafka.Offset) kafka.Offset {
	if l.startsAt(seen); seen < l.StartTold || seen > l.Start {
		return l.Start
	}
	l.StartTold = seen
	return seen
}

// startsFallBack are the states in which a restart has undone what retention had not yet made
// durable. No answer had told that start, and a log never starts below one that was told.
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

// startIsAbove reports whether retention may have taken an offset, and takes in that it has.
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

// mayBeCompacted reports whether compaction may have taken a record away.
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

// mayBeGone reports whether compaction may have taken all records of a batch away.
func (l *Log) mayBeGone(b *Batch) bool {
	for i := range b.Entries {
		if !l.mayBeCompacted(b, &b.Entries[i]) {
			return false
		}
	}
	return true
}
