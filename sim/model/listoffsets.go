package model

import (
	"math"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// listOffsets looks up an offset by timestamp in each partition:
//  1. An invalid isolation level is UNKNOWN_SERVER_ERROR.
//  2. A duplicated partition gets a single INVALID_REQUEST.
//  3. A special timestamp that the version lacks is UNSUPPORTED_VERSION.
//  4. The partition must exist, and the current leader epoch must match.
//  5. Special timestamps select the latest offset, the earliest offset or the maximum timestamp.
//  6. Any other timestamp selects the first record at or after it.
//
// The search stops at the high watermark, or at the last stable offset for read_committed. Without
// a match the offset is -1.
func (k *Kafka) listOffsets(x *Exchange, q *kmsg.ListOffsetsRequest) kmsg.Response {
	response := kmsg.NewPtrListOffsetsResponse()
	named := occurrences{}
	for i := range q.Topics {
		requested := &q.Topics[i]
		badIsolation := q.IsolationLevel < 0 || q.IsolationLevel > 1
		if len(requested.Partitions) == 0 && !(badIsolation && k.Broker.Apache) {
			continue
		}
		one := kmsg.NewListOffsetsResponseTopic()
		one.Topic = requested.Topic
		times := map[int32]int{}
		for _, p := range requested.Partitions {
			times[p.Partition]++
		}
		for j := range requested.Partitions {
			from := &requested.Partitions[j]
			count := times[from.Partition]
			if count == 0 {
				continue
			}
			times[from.Partition] = 0
			p := kmsg.NewListOffsetsResponseTopicPartition()
			p.Partition = from.Partition
			l := lookup{k: k, x: x, version: q.Version, result: &p,
				committed: q.IsolationLevel == readCommitted}
			l.seen, _ = nthResultFor[listedOffset](x.Seen, requested.Topic, kafka.TopicID{}, from.Partition,
				named.count(requested.Topic, kafka.TopicID{}, from.Partition))
			switch {
			case badIsolation:
				p.ErrorCode = int16(kafka.ErrUnknownServerError)
			case count > 1:
				p.ErrorCode = int16(kafka.ErrInvalidRequest)
			case q.Version < firstVersionFor(kafka.Timestamp(from.Timestamp)):
				p.ErrorCode = int16(kafka.ErrUnsupportedVersion)
			default:
				l.do(k.topic(requested.Topic), from)
			}
			one.Partitions = append(one.Partitions, p)
		}
		response.Topics = append(response.Topics, one)
	}
	sortLikeObserved(response, x.Seen)
	return response
}

type listedOffset = kmsg.ListOffsetsResponseTopicPartition

// lookup is the search for one offset.
type lookup struct {
	k            *Kafka
	x            *Exchange
	version      int16
	committed    bool
	result, seen *listedOffset
}

func (l *lookup) do(t *Topic, requested *kmsg.ListOffsetsRequestTopicPartition) {
	at := t.partition(requested.Partition)
	if at == nil {
		l.result.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
		return
	}
	log, wanted := &at.Log, kafka.Timestamp(requested.Timestamp)
	code := kafka.None
	if l.version >= 4 {
		code = log.checkEpoch(kafka.LeaderEpoch(requested.CurrentLeaderEpoch),
			kafka.ErrorCode(l.seen.ErrorCode))
	}
	if code != kafka.None {
		l.result.ErrorCode = int16(code)
		return
	}
	switch wanted {
	case kafka.LatestTimestamp:
		end := log.learnHighWatermark(kafka.Offset(l.seen.Offset))
		if l.committed {
			end = log.learnStable(kafka.Offset(l.seen.Offset))
		}
		l.found(log, end, kafka.NoTimestamp, len(log.Later))
		log.bound(end, kafka.LeaderEpoch(l.result.LeaderEpoch))
	case kafka.EarliestTimestamp, kafka.EarliestLocalTimestamp:
		start := log.reportedStart(kafka.Offset(l.seen.Offset))
		for _, b := range log.Batches {
			if b.FirstOffset == int64(start) && l.version >= 4 {
				log.learnWriter(b, kafka.LeaderEpoch(l.seen.LeaderEpoch))
				log.learnSuccessor(start, kafka.LeaderEpoch(l.seen.LeaderEpoch))
			}
		}
		l.found(log, start, kafka.NoTimestamp, log.termAt(start))
		if start < max(log.Start, log.StartMost) && l.seen.LeaderEpoch == int32(kafka.NoLeaderEpoch) {
			l.result.LeaderEpoch = l.seen.LeaderEpoch // the epoch was deleted with the records
		}
	case kafka.LatestTieredTimestamp, kafka.EarliestPendingUpload:
		// The result is offset -1, because there is no tiered storage.
	case kafka.MaxTimestamp:
		log.writeMarkersUpTo(kafka.Offset(l.seen.Offset) + 1)
		l.newest(log)
	default:
		log.writeMarkersUpTo(kafka.Offset(l.seen.Offset) + 1)
		if l.k.Broker.Apache && l.seen.Offset < 0 && log.hides(wanted) {
			return
		}
		l.first(log, log.Batches, func(b *Batch, r *kmsg.Record) bool {
			return b.offsetOf(r) >= log.Start && (b.timeOf(r) >= wanted || b.TimeUnknown)
		})
	}
}

// hides reports whether a batch below the log start offset has a timestamp at or after wanted. Such
// a batch can hide later matches: as long as its segment exists, Apache Kafka searches only that
// segment and finds no offset.
func (l *Log) hides(wanted kafka.Timestamp) bool {
	for _, b := range l.Batches {
		if b.Last() < l.Start && b.MaxTimestamp >= int64(wanted) {
			return true
		}
	}
	return false
}

// found fills in the result. The leader epoch is included from version 4.
func (l *lookup) found(log *Log, offset kafka.Offset, at kafka.Timestamp, term int) {
	l.result.Offset, l.result.Timestamp = int64(offset), int64(at)
	if l.version >= 4 {
		l.result.LeaderEpoch = int32(log.epoch(term, kafka.LeaderEpoch(l.seen.LeaderEpoch)))
	}
}

// first sets the result to the first record in the given batches that satisfies match, and reports
// whether there is one. It takes unknown timestamps from the observed response.
func (l *lookup) first(log *Log, in []*Batch, match func(*Batch, *kmsg.Record) bool) bool {
	for _, b := range in {
		for j := range b.Entries {
			r := &b.Entries[j]
			if !match(b, r) {
				continue
			}
			if at := b.offsetOf(r); l.committed && at >= log.learnStable(kafka.Offset(l.seen.Offset)+1) {
				return false
			} else if l.seen.Offset != int64(at) {
				if at >= log.HighWatermark {
					return false
				}
				if b.TimeUnknown || log.mayBeCompacted(b, r) ||
					log.tryAdvanceStartPast(at) || at < log.Start && log.tryAdvanceStartPast(b.Last()) {
					continue
				}
				// The response names a different record, so this is a mismatch. Learn nothing from it.
				l.result.Offset, l.result.Timestamp = int64(at), int64(b.timeOf(r))
				return true
			}
			if b.TimeUnknown {
				b = log.learnTime(b, l.seen.Timestamp)
			}
			if l.version >= 4 {
				b = log.learnWriter(b, kafka.LeaderEpoch(l.seen.LeaderEpoch))
				log.epochAt(kafka.Offset(b.FirstOffset), kafka.LeaderEpoch(l.seen.LeaderEpoch))
			}
			l.found(log, b.offsetOf(r), b.timeOf(r), log.termAt(b.offsetOf(r)))
			return true
		}
	}
	return false
}

// newest finds the first record with the maximum timestamp. Kafka searches whole segments, which
// may still hold batches below the log start offset, so newest tries each of those batches as the
// start of the search. A batch whose timestamp the client has not observed yet may also hold the
// maximum.
func (l *lookup) newest(log *Log) {
	if l.seen.Offset < 0 && log.hidesNewest(l.x.WallUntil) {
		return
	}
	for from, b := range log.Batches {
		l.result.Offset, l.result.Timestamp, l.result.LeaderEpoch = -1, -1, -1
		greatest, unknown := int64(math.MinInt64), false
		for _, later := range log.Batches[from:] {
			if unknown = unknown || later.TimeUnknown; !later.TimeUnknown {
				greatest = max(greatest, l.newestIn(log, later))
			}
		}
		if greatest >= 0 || unknown {
			newer := unknown && l.seen.Timestamp > greatest // the observed timestamp exceeds all known ones
			l.first(log, log.Batches[from:], func(b *Batch, r *kmsg.Record) bool {
				return b.TimeUnknown && l.seen.Timestamp >= greatest ||
					!newer && int64(b.timeOf(r)) == greatest
			})
		}
		if l.result.Offset == l.seen.Offset || b.Last() >= log.Start {
			return
		}
	}
	l.result.Offset, l.result.Timestamp, l.result.LeaderEpoch = -1, -1, -1
}

// newestIn returns a batch's maximum timestamp. It assumes that compactable records newer than the
// observed timestamp have been removed.
func (l *lookup) newestIn(log *Log, b *Batch) int64 {
	if l.seen.Offset < 0 || b.MaxTimestamp <= l.seen.Timestamp || b.Last() >= log.Compacted {
		return b.MaxTimestamp
	}
	newest := int64(math.MinInt64)
	for i := range b.Entries {
		at := int64(b.timeOf(&b.Entries[i]))
		if at <= l.seen.Timestamp || !log.mayBeCompacted(b, &b.Entries[i]) {
			newest = max(newest, at)
		}
	}
	return newest
}

// firstVersionFor returns the first version that supports a special timestamp.
func firstVersionFor(at kafka.Timestamp) int16 {
	switch {
	case at >= kafka.EarliestTimestamp:
		return 0
	case at == kafka.MaxTimestamp:
		return 7
	case at == kafka.EarliestLocalTimestamp:
		return 8
	case at == kafka.LatestTieredTimestamp:
		return 9
	case at == kafka.EarliestPendingUpload:
		return 11
	}
	return math.MaxInt16 // no version supports it
}

// learnHighWatermark advances the high watermark to the observed value seen, if the log can have
// reached that offset. It returns the resulting high watermark.
func (l *Log) learnHighWatermark(seen kafka.Offset) kafka.Offset {
	l.writeMarkersUpTo(seen)
	if seen > l.HighWatermark && seen <= l.End {
		l.HighWatermark = seen
	}
	return l.HighWatermark
}
