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

// failedFetch returns a partition result with an error.
func failedFetch(m *Member, code kafka.ErrorCode) fetched {
	p := kmsg.NewFetchResponseTopicPartition()
	p.Partition, p.ErrorCode = m.Partition, int16(code)
	p.HighWatermark, p.LastStableOffset, p.LogStartOffset = -1, -1, -1
	return p
}

// partition reads one partition:
//  1. The topic must exist. If the session resolved its ID earlier, a deleted topic yields
//     UNKNOWN_TOPIC_OR_PARTITION instead of UNKNOWN_TOPIC_ID.
//  2. A fetch with a replica ID fails with NOT_LEADER_OR_FOLLOWER.
//  3. The partition must exist, and the current leader epoch must match.
//  4. If the last fetched epoch does not match the log, the result is the diverging epoch.
//  5. An offset outside the log fails with OFFSET_OUT_OF_RANGE.
//  6. A negative byte limit, with a fetch offset below the high watermark, fails with
//     UNKNOWN_SERVER_ERROR.
//  7. The result has whole batches, from the one containing the offset up to the high watermark, or
//     up to the last stable offset for read_committed.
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
			// FENCED_LEADER_EPOCH may include the current leader.
			epoch := log.epoch(len(log.Later), kafka.LeaderEpoch(seen.CurrentLeader.LeaderEpoch))
			p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = seen.CurrentLeader.LeaderID, int32(epoch)
			log.bound(log.Acknowledged, epoch)
			f.response.Brokers = f.seen.Brokers
		}
		return p
	}
	return f.log(t, at, m, seen)
}

// replica returns the request's replica ID.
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
		log.learnStart(kafka.Offset(seen.LogStartOffset))
	}
	// OFFSET_OUT_OF_RANGE suggests that the log start offset has passed the fetch offset, unless the
	// last fetched epoch may be newer than the log's latest epoch, which causes the same error.
	futureEpoch := m.LastFetchedEpoch > log.terms()[len(log.Later)].Least
	if kafka.ErrorCode(seen.ErrorCode) == kafka.ErrOffsetOutOfRange && !futureEpoch {
		log.tryAdvanceStartPast(m.Offset)
	}
	if p.LogStartOffset = int64(log.Start); f.q.Version >= 5 {
		p.LogStartOffset = int64(log.reportedStart(kafka.Offset(seen.LogStartOffset)))
	}
	p.HighWatermark = int64(log.learnHighWatermark(kafka.Offset(seen.HighWatermark)))
	p.LastStableOffset = int64(log.learnStable(kafka.Offset(seen.LastStableOffset)))
	end := log.HighWatermark
	if f.q.IsolationLevel == readCommitted {
		end = kafka.Offset(p.LastStableOffset)
	}
	if seen.DivergingEpoch.EndOffset >= 0 {
		// The log extends to the diverging epoch's end offset, whatever the fetch offset is, so any
		// markers below that offset have been written.
		log.writeMarkersUpTo(kafka.Offset(seen.DivergingEpoch.EndOffset))
	} else if kafka.ErrorCode(seen.ErrorCode) == kafka.None {
		log.writeMarkersUpTo(m.Offset)
	}
	if m.LastFetchedEpoch > kafka.NoLeaderEpoch {
		log.learnDivergence(m, seen)
		epoch, end := log.endOf(m.LastFetchedEpoch)
		// A fetch offset below the log start offset is out of range even if the last fetched epoch
		// diverges.
		if end == kafka.NoOffset || m.Offset < log.Start {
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
	observed := kafka.ErrorCode(seen.ErrorCode) == kafka.ErrUnknownServerError && m.Offset < log.End
	if m.BytesMax < 0 && (m.Offset < end || observed) {
		f.failed++
		return failedFetch(m, kafka.ErrUnknownServerError)
	}
	batches, next, problem := log.matchRecords(m.Offset, end, seen.RecordBatches)
	if problem != "" {
		f.k.recordViolation(fmt.Sprintf("%s-%d from %d: %s", t.Name, at.Number, m.Offset, problem))
	}
	p.RecordBatches = seen.RecordBatches
	if f.q.IsolationLevel == readCommitted && len(seen.RecordBatches) > 0 {
		p.AbortedTransactions = f.k.aborted(log, m.Offset, next, seen.AbortedTransactions)
	}
	f.records = append(f.records, len(seen.RecordBatches))
	f.batches = append(f.batches, batches)
	f.most = append(f.most, int(m.BytesMax))
	if log.hasMore(next, end, true) {
		f.unfinished++
	}
	f.maybeMore = f.maybeMore || log.hasMore(next, end, false)
	return p
}

// learnDivergence updates the log's leader epochs from the response to a fetch with a last fetched
// epoch. A response with a diverging epoch reveals that epoch's end offset. An error means that the
// last fetched epoch is newer than the log's latest epoch. A normal response means that the log
// contains the last fetched epoch, unless the fetch is at the log start offset.
func (l *Log) learnDivergence(m *Member, seen *fetched) {
	requested, last := m.LastFetchedEpoch, len(l.Later)-1
	switch {
	case seen.DivergingEpoch.EndOffset >= 0:
		l.learnEnd(requested, kafka.LeaderEpoch(seen.DivergingEpoch.Epoch),
			kafka.Offset(seen.DivergingEpoch.EndOffset))
	case last < 0 || m.Offset < l.Start || m.Offset > l.End:
	case seen.ErrorCode != 0 && m.Offset < l.StartMost:
		// The error may instead mean that retention has removed the offset.
	case seen.ErrorCode != 0:
		l.learnEnd(requested, kafka.NoLeaderEpoch, kafka.NoOffset)
	case m.Offset == l.Start:
		// A fetch at the log start offset also succeeds if its last fetched epoch is older than every
		// epoch in the log. Success therefore proves only that the log's latest epoch is at least the
		// requested one.
		if newest := &l.Later[last]; requested <= newest.Most {
			newest.Least = max(newest.Least, requested)
		}
		if epoch, _ := l.endOf(requested); epoch == requested {
			return
		}
		fallthrough
	default:
		end := l.End
		for i := last; i >= 0 && end >= m.Offset; i-- {
			if requested >= l.Later[i].Least {
				l.learnEnd(requested, requested, end)
				return
			}
			end = l.Later[i].Start
		}
		// The batch before the fetch offset may be a transaction marker written in a leader epoch that
		// the client never observed.
		if l.isMarkerOfUnknownEpoch(m.Offset - 1) {
			l.learnEnd(requested, requested, m.Offset)
		}
	}
}

// matchRecords checks that fetched records equal the log's consecutive batches from offset up to
// end, byte for byte. The last batch may be truncated. next is the offset after the last complete
// batch.
func (l *Log) matchRecords(offset, end kafka.Offset, records []byte) (batches int,
	next kafka.Offset, problem string) {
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
			return batches, next, l.matchPrefix(b, records)
		}
		if b.Last() >= end {
			return batches, next, fmt.Sprintf("a batch at %d is above %d, up to where the reader may see",
				b.FirstOffset, end)
		}
		if problem := l.matchBatch(b, records[:size]); problem != "" {
			return batches, next, problem
		}
		batches, next, records = batches+1, b.Last()+1, records[size:]
	}
	if wholeBatch(records) > 0 {
		return batches, next, fmt.Sprintf("there is no batch behind %d", next)
	}
	return batches, next, ""
}

// hasMore reports whether there is a batch between from and end. If surely is set, it ignores
// batches that compaction may have removed.
func (l *Log) hasMore(from, end kafka.Offset, surely bool) bool {
	for _, b := range l.Batches {
		if b.Last() >= from && b.Last() < end && !(surely && l.mayBeGone(b)) {
			return true
		}
	}
	return false
}

// wholeBatch returns the size of the first batch, or 0 if it is truncated.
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

// matchPrefix describes how piece, a truncated batch at the end of a fetch response, differs from
// the start of b, or returns "".
func (l *Log) matchPrefix(b *Batch, piece []byte) string {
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

// matchBatch describes how a fetched batch differs from the log's, or returns "".
func (l *Log) matchBatch(b *Batch, actual []byte) string {
	var header kmsg.RecordBatch
	if err := header.ReadFrom(actual); err != nil {
		return fmt.Sprintf("the batch at %d cannot be read: %v", b.FirstOffset, err)
	}
	if uint32(header.CRC) != checksum(actual) {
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
		if string(stored) == string(actual) {
			return ""
		}
		if b.Last() < l.Compacted {
			return l.sameRecords(b, &header, epoch)
		}
		var expected kmsg.RecordBatch
		if err := expected.ReadFrom(stored); err != nil {
			return err.Error()
		}
		return fmt.Sprintf("the batch at %d: %s", b.FirstOffset,
			differ("", reflect.ValueOf(expected), reflect.ValueOf(header)))
	}
	return l.sameRecords(b, &header, epoch)
}

// learnTime records the timestamp that the broker assigned to a batch.
func (l *Log) learnTime(b *Batch, at int64) *Batch {
	return l.learn(b, func(b *Batch) {
		b.MaxTimestamp, b.TimeUnknown = at, false
		if b.isMarker() {
			b.FirstTimestamp = at
		}
	})
}

// sameRecords compares a re-encoded batch with the produced one, ignoring the base timestamp and
// the compressed bytes. Records that compaction may have removed are allowed to be missing. A
// compacted batch may have the delete horizon bit set, with the horizon as its base timestamp.
func (l *Log) sameRecords(b *Batch, actual *kmsg.RecordBatch, epoch kafka.LeaderEpoch) string {
	expected := b.RecordBatch
	expected.PartitionLeaderEpoch = int32(epoch)
	expected.CRC, expected.Length, expected.Records = actual.CRC, actual.Length, actual.Records
	expected.FirstTimestamp = actual.FirstTimestamp
	if b.Last() < l.Compacted {
		if actual.Attributes&^meaningfulBits == 0 {
			expected.Attributes &= meaningfulBits // rewriting the header clears unknown bits
		}
		expected.Attributes |= actual.Attributes & deleteHorizonBit
		expected.NumRecords, expected.MaxTimestamp = actual.NumRecords, compactedMaxTimestamp(b, actual)
		if actual.NumRecords == 0 {
			expected.Attributes &^= codecBits // there is nothing to compress
		}
	}
	if d := differ("", reflect.ValueOf(expected), reflect.ValueOf(*actual)); d != "" {
		return fmt.Sprintf("the batch at %d: %s", b.FirstOffset, d)
	}
	records, ok := unpack(actual)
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
		wanted.TimestampDelta64 += b.FirstTimestamp - actual.FirstTimestamp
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

// compactedMaxTimestamp returns the expected maximum timestamp of left, which is batch b after
// compaction: the maximum over the remaining records, or the log append time. If no records remain,
// the timestamp of any original record is accepted, because the records may have been removed in
// several passes.
func compactedMaxTimestamp(b *Batch, left *kmsg.RecordBatch) int64 {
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
