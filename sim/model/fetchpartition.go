package model

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"reflect"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

type fetched = kmsg.FetchResponseTopicPartition

// failedFetch is what is told of a partition that has an error.
func failedFetch(m *Member, code kafka.ErrorCode) fetched {
	p := kmsg.NewFetchResponseTopicPartition()
	p.Partition, p.ErrorCode = m.Partition, int16(code)
	p.HighWatermark, p.LastStableOffset, p.LogStartOffset = -1, -1, -1
	return p
}

// partition reads one partition:
//
//  1. is there such a topic? A session that has found it once tells an id that is gone as a name
//  2. who says that it is a broker is none: NOT_LEADER_OR_FOLLOWER
//  3. is there such a partition, and does the client know its leader's epoch?
//  4. does the client's last batch belong to this log? If not, it is told where the two part
//  5. an offset below the start or above the end: OFFSET_OUT_OF_RANGE
//  6. below the high watermark, and the limit is negative: UNKNOWN_SERVER_ERROR
//  7. whole batches from the one that has the offset, up to the high watermark, or up to the last
//     stable offset for who reads only what is committed
func (f *fetching) partition(m *Member, seen *fetched) fetched {
	t, code := f.k.topicNamed(m.Topic, m.ID, f.q.Version >= 13)
	m.Found = m.Found || t != nil
	if code == kafka.ErrUnknownTopicID && m.Found && f.session != nil {
		code = kafka.ErrUnknownTopicOrPartition
	}
	at := t.partition(m.Partition)
	switch {
	case code != kafka.None:
		return failedFetch(m, code)
	case replica(f.q) >= 0:
		f.known++
		f.failed++
		return failedFetch(m, kafka.ErrNotLeaderOrFollower)
	case at == nil:
		return failedFetch(m, kafka.ErrUnknownTopicOrPartition)
	}
	f.known++
	log := &at.Log
	code = log.checkEpoch(max(m.CurrentLeaderEpoch, kafka.NoLeaderEpoch),
		kafka.ErrorCode(seen.ErrorCode))
	if code != kafka.None {
		f.failed++
		p := failedFetch(m, code)
		if code == kafka.ErrFencedLeaderEpoch && seen.CurrentLeader.LeaderID == int32(f.k.Broker.ID) {
			// Whose epoch is too old may be told who leads.
			epoch := log.epoch(len(log.Later), kafka.LeaderEpoch(seen.CurrentLeader.LeaderEpoch))
			p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = seen.CurrentLeader.LeaderID, int32(epoch)
			log.bound(log.Acknowledged, epoch)
			f.answer.Brokers = f.seen.Brokers
		}
		return p
	}
	return f.log(t, at, m, seen)
}

// replica is who a request says that it comes from.
func replica(q *kmsg.FetchRequest) int32 {
	if q.Version >= 15 {
		return q.ReplicaState.ID
	}
	return q.ReplicaID
}

// log reads the partition's log.
func (f *fetching) log(t *Topic, at *Partition, m *Member, seen *fetched) fetched {
	log := &at.Log
	p := kmsg.NewFetchResponseTopicPartition()
	p.Partition = m.Partition
	if f.q.Version >= 5 {
		log.startsAt(kafka.Offset(seen.LogStartOffset))
	}
	toCome := m.LastFetchedEpoch > log.terms()[len(log.Later)].Least // which is told alike
	if kafka.ErrorCode(seen.ErrorCode) == kafka.ErrOffsetOutOfRange && !toCome {
		log.startIsAbove(m.Offset)
	}
	if p.LogStartOffset = int64(log.Start); f.q.Version >= 5 {
		p.LogStartOffset = int64(log.toldStart(kafka.Offset(seen.LogStartOffset)))
	}
	p.HighWatermark = int64(log.readable(kafka.Offset(seen.HighWatermark)))
	p.LastStableOffset = int64(log.learnStable(kafka.Offset(seen.LastStableOffset)))
	end := log.HighWatermark
	if f.q.IsolationLevel == readCommitted {
		end = kafka.Offset(p.LastStableOffset)
	}
	if seen.DivergingEpoch.EndOffset >= 0 {
		log.reaches(kafka.Offset(seen.DivergingEpoch.EndOffset)) // whatever was asked for
	} else if kafka.ErrorCode(seen.ErrorCode) == kafka.None {
		log.reaches(m.Offset)
	}
	if m.LastFetchedEpoch > kafka.NoLeaderEpoch {
		log.learnDivergence(m, seen)
		epoch, end := log.endOf(m.LastFetchedEpoch)
		if end == kafka.NoOffset || m.Offset < log.Start { // whatever its epoch
			f.failed++
			return failedFetch(m, kafka.ErrOffsetOutOfRange)
		}
		if epoch != m.LastFetchedEpoch || end < m.Offset {
			f.failed++
			p.DivergingEpoch.Epoch, p.DivergingEpoch.EndOffset = int32(epoch), int64(end)
			return p
		}
	}
	if m.Offset < log.Start || m.Offset > log.End {
		f.failed++
		return failedFetch(m, kafka.ErrOffsetOutOfRange)
	}
	told := kafka.ErrorCode(seen.ErrorCode) == kafka.ErrUnknownServerError && m.Offset < log.End
	if m.BytesMax < 0 && (m.Offset < end || told) {
		f.failed++
		return failedFetch(m, kafka.ErrUnknownServerError)
	}
	batches, next, wrong := log.follow(m.Offset, end, seen.RecordBatches)
	if wrong != "" {
		f.k.breaks(fmt.Sprintf("%s-%d from %d: %s", t.Name, at.Number, m.Offset, wrong))
	}
	p.RecordBatches = seen.RecordBatches
	if f.q.IsolationLevel == readCommitted && len(seen.RecordBatches) > 0 {
		p.AbortedTransactions = f.k.aborted(log, m.Offset, next, seen.AbortedTransactions)
	}
	f.records = append(f.records, len(seen.RecordBatches))
	f.batches = append(f.batches, batches)
	f.most = append(f.most, int(m.BytesMax))
	if log.hasMore(next, end, true) {
		f.hungry++
	}
	f.maybeMore = f.maybeMore || log.hasMore(next, end, false)
	return p
}

// learnDivergence takes in what an answer tells of the epoch of the client's last batch: where that
// ends, or that it is to come, or by silence that it is an epoch of this log.
func (l *Log) learnDivergence(m *Member, seen *fetched) {
	asked, last := m.LastFetchedEpoch, len(l.Later)-1
	switch {
	case seen.DivergingEpoch.EndOffset >= 0:
		l.learnEnd(asked, kafka.LeaderEpoch(seen.DivergingEpoch.Epoch),
			kafka.Offset(seen.DivergingEpoch.EndOffset))
	case last < 0 || m.Offset < l.Start || m.Offset > l.End:
	case seen.ErrorCode != 0 && m.Offset < l.StartMost:
		// The log may start above the offset by now.
	case seen.ErrorCode != 0:
		l.learnEnd(asked, kafka.NoLeaderEpoch, kafka.NoOffset)
	case m.Offset == l.Start:
		// An epoch before all that the log has ends there, too.
		if newest := &l.Later[last]; asked <= newest.Most {
			newest.Least = max(newest.Least, asked)
		}
		if epoch, _ := l.endOf(asked); epoch == asked {
			return
		}
		fallthrough
	default:
		end := l.End
		for i := last; i >= 0 && end >= m.Offset; i-- {
			if asked >= l.Later[i].Least {
				l.learnEnd(asked, asked, end)
				return
			}
			end = l.Later[i].Start
		}
		if l.mayBeOfLeaderBefore(m.Offset - 1) { // an unobserved leader may have written that marker
			l.learnEnd(asked, asked, m.Offset)
		}
	}
}

// follow holds records that were fetched from an offset against the log: whole batches, one after
// the other, byte for byte, up to an end. The last may be cut short. Next is the offset behind
// them.
func (l *Log) follow(offset, end kafka.Offset, records []byte) (batches int, next kafka.Offset,
	wrong string) {
	next = offset
	for _, b := range l.Batches {
		if b.Last() < next {
			continue
		}
		if len(records) == 0 {
			return batches, next, ""
		}
		another := len(records) >= 8 && binary.BigEndian.Uint64(records) != uint64(b.FirstOffset)
		if another && l.mayBeGone(b) {
			continue
		}
		size := wholeBatch(records)
		if size == 0 {
			return batches, next, l.cut(b, records)
		}
		if b.Last() >= end {
			return batches, next, fmt.Sprintf("a batch at %d is above %d, up to where the reader may see",
				b.FirstOffset, end)
		}
		if wrong := l.same(b, records[:size]); wrong != "" {
			return batches, next, wrong
		}
		batches, next, records = batches+1, b.Last()+1, records[size:]
	}
	if wholeBatch(records) > 0 {
		return batches, next, fmt.Sprintf("there is no batch behind %d", next)
	}
	return batches, next, ""
}

// hasMore reports whether there is a batch behind an offset and before an end, for sure or perhaps.
func (l *Log) hasMore(from, end kafka.Offset, surely bool) bool {
	for _, b := range l.Batches {
		if b.Last() >= from && b.Last() < end && !(surely && l.mayBeGone(b)) {
			return true
		}
	}
	return false
}

// wholeBatch is the size of the first batch, 0 if it is cut short.
func wholeBatch(records []byte) int {
	if len(records) < batchHeaderBytes {
		return 0
	}
	size := beforeLengthBytes + int64(int32(binary.BigEndian.Uint32(records[8:])))
	if size < batchHeaderBytes || size > int64(len(records)) {
		return 0
	}
	return int(size)
}

// cut holds the beginning of a batch against the log.
func (l *Log) cut(b *Batch, piece []byte) string {
	epoch := kafka.NoLeaderEpoch
	if len(piece) >= 16 {
		epoch = kafka.LeaderEpoch(binary.BigEndian.Uint32(piece[12:]))
	}
	whole := b.stored(l.epochAt(kafka.Offset(b.FirstOffset), epoch))
	if whole == nil || b.TimeUnknown {
		return ""
	}
	if !bytes.HasPrefix(whole, piece) {
		return fmt.Sprintf("the piece behind %d is not the beginning of the next batch", b.FirstOffset-1)
	}
	return ""
}

// same holds a batch that came against the one that the log has. It says what differs.
func (l *Log) same(b *Batch, came []byte) string {
	var header kmsg.RecordBatch
	if err := header.ReadFrom(came); err != nil {
		return fmt.Sprintf("the batch at %d cannot be read: %v", b.FirstOffset, err)
	}
	if uint32(header.CRC) != checksum(came) {
		return fmt.Sprintf("the batch at %d has a wrong CRC", b.FirstOffset)
	}
	b = l.learnWriter(b, kafka.LeaderEpoch(header.PartitionLeaderEpoch))
	epoch := l.epochAt(kafka.Offset(b.FirstOffset), kafka.LeaderEpoch(header.PartitionLeaderEpoch))
	if b.TimeUnknown {
		b = l.learnTime(b, header.MaxTimestamp)
	}
	if b.isMarker() {
		return l.sameMarker(b, &header, epoch)
	}
	if stored := b.stored(epoch); stored != nil {
		if string(stored) == string(came) {
			return ""
		}
		if b.Last() < l.Compacted {
			return l.sameRecords(b, &header, epoch)
		}
		var right kmsg.RecordBatch
		if err := right.ReadFrom(stored); err != nil {
			return err.Error()
		}
		return fmt.Sprintf("the batch at %d: %s", b.FirstOffset,
			differ("", reflect.ValueOf(right), reflect.ValueOf(header)))
	}
	return l.sameRecords(b, &header, epoch)
}

// learnTime takes in the time that the broker has given a batch.
func (l *Log) learnTime(b *Batch, at int64) *Batch {
	return l.learn(b, func(b *Batch) {
		b.MaxTimestamp, b.TimeUnknown = at, false
		if b.isMarker() {
			b.FirstTimestamp = at
		}
	})
}

// sameRecords holds a batch that the broker has packed anew against what its producer has sent: all
// but the base of its times, and its compressed bytes. Records that compaction may take may be
// gone, and then a bit may say how long tombstones stay, and the base be that time.
func (l *Log) sameRecords(b *Batch, came *kmsg.RecordBatch, epoch kafka.LeaderEpoch) string {
	right := b.RecordBatch
	right.PartitionLeaderEpoch = int32(epoch)
	right.CRC, right.Length, right.Records = came.CRC, came.Length, came.Records
	right.FirstTimestamp = came.FirstTimestamp
	if b.Last() < l.Compacted {
		if came.Attributes&^meaningfulBits == 0 {
			right.Attributes &= meaningfulBits // who writes the header anew knows no others
		}
		right.Attributes |= came.Attributes & deleteHorizonBit
		right.NumRecords, right.MaxTimestamp = came.NumRecords, newestLeft(b, came)
		if came.NumRecords == 0 {
			right.Attributes &^= codecBits // there is nothing to compress
		}
	}
	if d := differ("", reflect.ValueOf(right), reflect.ValueOf(*came)); d != "" {
		return fmt.Sprintf("the batch at %d: %s", b.FirstOffset, d)
	}
	records, ok := unpack(came)
	if !ok {
		return fmt.Sprintf("the records at %d cannot be unpacked", b.FirstOffset)
	}
	for i := range b.Entries {
		wanted := b.Entries[i]
		if len(records) == 0 || records[0].OffsetDelta != wanted.OffsetDelta {
			if l.mayBeCompacted(b, &wanted) {
				continue
			}
			return fmt.Sprintf("the record at %d is not there", b.offsetOf(&wanted))
		}
		wanted.TimestampDelta64 += b.FirstTimestamp - came.FirstTimestamp
		wanted.TimestampDelta, wanted.Length = int32(wanted.TimestampDelta64), records[0].Length
		if d := differ("", reflect.ValueOf(wanted), reflect.ValueOf(records[0])); d != "" {
			return fmt.Sprintf("the record at %d: %s", b.offsetOf(&wanted), d)
		}
		records = records[1:]
	}
	if len(records) > 0 {
		return fmt.Sprintf("the batch at %d has records that nobody has written", b.FirstOffset)
	}
	return ""
}

// newestLeft is the greatest timestamp of what compaction has left of a batch: that of its records,
// or its own if the broker gave it. If no record is left, it is that of those which were there
// last: they may have gone one after the other.
func newestLeft(b *Batch, left *kmsg.RecordBatch) int64 {
	records, ok := unpack(left)
	if !ok || b.Attributes&logAppendTimeBit != 0 {
		return b.MaxTimestamp
	}
	newest := int64(kafka.NoTimestamp)
	if len(records) == 0 {
		for i := range b.Entries {
			if at := int64(b.timeOf(&b.Entries[i])); at == left.MaxTimestamp {
				return at
			}
		}
		return b.MaxTimestamp
	}
	for i := range records {
		newest = max(newest, left.FirstTimestamp+records[i].TimestampDelta64)
	}
	return newest
}
