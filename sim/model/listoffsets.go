package model

import (
	"math"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// listOffsets finds offsets by time, in each partition:
//
//  1. an isolation level that is none: UNKNOWN_SERVER_ERROR
//  2. named twice: INVALID_REQUEST, once
//  3. a special time that the version does not know: UNSUPPORTED_VERSION
//  4. is there such a partition, and does the client know its leader's epoch?
//  5. special times: the end, the start, the greatest time
//  6. any other time: the first record that is not older
//
// Nothing above the high watermark is found, and nothing above the last stable offset for who reads
// only what is committed. Nothing found is -1.
func (k *Kafka) listOffsets(x *Exchange, q *kmsg.ListOffsetsRequest) kmsg.Response {
	answer := kmsg.NewPtrListOffsetsResponse()
	named := mentions{}
	for i := range q.Topics {
		asked := &q.Topics[i]
		badIsolation := q.IsolationLevel < 0 || q.IsolationLevel > 1
		if len(asked.Partitions) == 0 && !(badIsolation && k.Broker.Apache) {
			continue
		}
		one := kmsg.NewListOffsetsResponseTopic()
		one.Topic = asked.Topic
		times := map[int32]int{}
		for _, p := range asked.Partitions {
			times[p.Partition]++
		}
		for j := range asked.Partitions {
			from := &asked.Partitions[j]
			count := times[from.Partition]
			if count == 0 {
				continue
			}
			times[from.Partition] = 0
			p := kmsg.NewListOffsetsResponseTopicPartition()
			p.Partition = from.Partition
			l := lookup{k: k, x: x, version: q.Version, answer: &p,
				committed: q.IsolationLevel == readCommitted}
			l.seen, _ = toldAgain[listedOffset](x.Seen, asked.Topic, kafka.TopicID{}, from.Partition,
				named.count(asked.Topic, kafka.TopicID{}, from.Partition))
			switch {
			case badIsolation:
				p.ErrorCode = int16(kafka.ErrUnknownServerError)
			case count > 1:
				p.ErrorCode = int16(kafka.ErrInvalidRequest)
			case q.Version < knownSince(kafka.Timestamp(from.Timestamp)):
				p.ErrorCode = int16(kafka.ErrUnsupportedVersion)
			default:
				l.do(k.topic(asked.Topic), from)
			}
			one.Partitions = append(one.Partitions, p)
		}
		answer.Topics = append(answer.Topics, one)
	}
	asSeen(answer, x.Seen)
	return answer
}

type listedOffset = kmsg.ListOffsetsResponseTopicPartition

// lookup is the search for one offset.
type lookup struct {
	k            *Kafka
	x            *Exchange
	version      int16
	committed    bool
	answer, seen *listedOffset
}

func (l *lookup) do(t *Topic, asked *kmsg.ListOffsetsRequestTopicPartition) {
	at := t.partition(asked.Partition)
	if at == nil {
		l.answer.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
		return
	}
	log, wanted := &at.Log, kafka.Timestamp(asked.Timestamp)
	code := kafka.None
	if l.version >= 4 {
		code = log.checkEpoch(kafka.LeaderEpoch(asked.CurrentLeaderEpoch),
			kafka.ErrorCode(l.seen.ErrorCode))
	}
	if code != kafka.None {
		l.answer.ErrorCode = int16(code)
		return
	}
	switch wanted {
	case kafka.LatestTimestamp:
		end := log.readable(kafka.Offset(l.seen.Offset))
		if l.committed {
			end = log.learnStable(kafka.Offset(l.seen.Offset))
		}
		l.found(log, end, kafka.NoTimestamp, len(log.Later))
		log.bound(end, kafka.LeaderEpoch(l.answer.LeaderEpoch))
	case kafka.EarliestTimestamp, kafka.EarliestLocalTimestamp:
		start := log.toldStart(kafka.Offset(l.seen.Offset))
		for _, b := range log.Batches {
			if b.FirstOffset == int64(start) && l.version >= 4 {
				log.learnWriter(b, kafka.LeaderEpoch(l.seen.LeaderEpoch))
				log.learnSuccessor(start, kafka.LeaderEpoch(l.seen.LeaderEpoch))
			}
		}
		l.found(log, start, kafka.NoTimestamp, log.termAt(start))
		if start < max(log.Start, log.StartMost) && l.seen.LeaderEpoch == int32(kafka.NoLeaderEpoch) {
			l.answer.LeaderEpoch = l.seen.LeaderEpoch // it is forgotten with the records
		}
	case kafka.LatestTieredTimestamp, kafka.EarliestPendingUpload:
		// nothing is tiered
	case kafka.MaxTimestamp:
		log.reaches(kafka.Offset(l.seen.Offset) + 1)
		l.newest(log)
	default:
		log.reaches(kafka.Offset(l.seen.Offset) + 1)
		if l.k.Broker.Apache && l.seen.Offset < 0 && log.hides(wanted) {
			return
		}
		l.first(log, log.Batches, func(b *Batch, r *kmsg.Record) bool {
			return b.offsetOf(r) >= log.Start && (b.timeOf(r) >= wanted || b.TimeUnknown)
		})
	}
}

// hides reports whether a batch before the log's start is not older than a time. As long as its
// segment is there, Apache Kafka looks for the time in that segment, and finds nothing.
func (l *Log) hides(wanted kafka.Timestamp) bool {
	for _, b := range l.Batches {
		if b.Last() < l.Start && b.MaxTimestamp >= int64(wanted) {
			return true
		}
	}
	return false
}

// found fills in the answer. Versions before 4 do not tell the epoch.
func (l *lookup) found(log *Log, offset kafka.Offset, at kafka.Timestamp, term int) {
	l.answer.Offset, l.answer.Timestamp = int64(offset), int64(at)
	if l.version >= 4 {
		l.answer.LeaderEpoch = int32(log.epoch(term, kafka.LeaderEpoch(l.seen.LeaderEpoch)))
	}
}

// first finds the first record that matches. The answer tells a time that the client did not know.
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
					log.startIsAbove(at) || at < log.Start && log.startIsAbove(b.Last()) {
					continue
				}
				// The answer is about another record, and tells nothing of this one.
				l.answer.Offset, l.answer.Timestamp = int64(at), int64(b.timeOf(r))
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

// newest finds the first record with the greatest time. Kafka asks the segments, which may still
// hold batches from before the log's start. A batch whose time nobody has told may have it, too.
func (l *lookup) newest(log *Log) {
	if l.seen.Offset < 0 && log.hidesNewest(l.x.WallUntil) {
		return
	}
	for from, b := range log.Batches {
		l.answer.Offset, l.answer.Timestamp, l.answer.LeaderEpoch = -1, -1, -1
		greatest, unknown := int64(math.MinInt64), false
		for _, later := range log.Batches[from:] {
			if unknown = unknown || later.TimeUnknown; !later.TimeUnknown {
				greatest = max(greatest, l.newestIn(log, later))
			}
		}
		if greatest >= 0 || unknown {
			newer := unknown && l.seen.Timestamp > greatest // than all whose time is known
			l.first(log, log.Batches[from:], func(b *Batch, r *kmsg.Record) bool {
				return b.TimeUnknown && l.seen.Timestamp >= greatest ||
					!newer && int64(b.timeOf(r)) == greatest
			})
		}
		if l.answer.Offset == l.seen.Offset || b.Last() >= log.Start {
			return
		}
	}
	l.answer.Offset, l.answer.Timestamp, l.answer.LeaderEpoch = -1, -1, -1
}

// newestIn is the greatest time in a batch. Compaction has taken the records that are newer than
// the one that was told, if it may have.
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

// knownSince is the first version that knows a special time.
func knownSince(at kafka.Timestamp) int16 {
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
	return math.MaxInt16 // nobody knows it
}

// readable is the high watermark: that which was seen, if it may be, and else the least.
func (l *Log) readable(seen kafka.Offset) kafka.Offset {
	l.reaches(seen)
	if seen > l.HighWatermark && seen <= l.End {
		l.HighWatermark = seen
	}
	return l.HighWatermark
}
