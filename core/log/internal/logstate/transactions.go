package logstate

import (
	"odradek/core/kafka"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
)

// Version 3 appends three lists to the fields of the earlier versions:
//
//	the producers' transactions; see producer.Table.AppendTransactions
//	for each segment, the number of durable entries in its .txnindex
//	a count, and for each aborted transaction: producer ID, first, last and last stable offset
//
// The last list also has a checksum record for each non-empty, verified .txnindex. Such a record
// reuses the four fields of an aborted transaction for the entry count, the segment's base offset,
// checksumMark and the checksum.
//
// A segment's producer.SnapshotSum is a checksum record too. The records of both kinds are in the
// order of their segments.

// checksumMark replaces the last offset in a checksum record.
const checksumMark = -1

// snapshotMark replaces the entry count in the checksum record of a producer snapshot.
const snapshotMark = -1

// hasSnapshotRecord reports whether a segment needs that record. No producer precedes offset 0.
func hasSnapshotRecord(s *segment.State) bool {
	return s.Base > 0 && s.Snapshot != producer.Adopted
}

func (w *writer) transactions(s *State) {
	w.bytes = s.Producers.AppendTransactions(w.bytes)
	sums := 0
	for i := range s.Segments {
		known := s.Segments[i].Aborted
		if w.number(int64(known.Entries)); known.Entries > 0 && known.Verified {
			sums++
		}
		if hasSnapshotRecord(&s.Segments[i]) {
			sums++
		}
	}
	w.number(int64(sums + s.spanCount() + len(s.Aborted)))
	w.spans(s)
	for i := range s.Segments {
		if known := s.Segments[i].Aborted; known.Entries > 0 && known.Verified {
			w.number(int64(known.Entries))
			w.number(int64(s.Segments[i].Base))
			w.number(checksumMark)
			w.number(int64(known.Sum))
		}
		if hasSnapshotRecord(&s.Segments[i]) {
			w.number(snapshotMark)
			w.number(int64(s.Segments[i].Base))
			w.number(checksumMark)
			w.number(int64(s.Segments[i].Snapshot))
		}
	}
	for _, a := range s.Aborted {
		w.number(int64(a.ProducerID))
		w.number(int64(a.FirstOffset))
		w.number(int64(a.LastOffset))
		w.number(int64(a.LastStableOffset))
	}
}

func (r *reader) transactions(s *State) {
	for i := range s.Segments {
		s.Segments[i].Aborted.Entries = int(max(r.Number(), 0))
	}
	segments := s.Segments
	var spans spanRecords
	for range r.Count(abortedStateSize) {
		first, second, third, fourth := r.Number(), r.Number(), r.Number(), r.Number()
		if third != checksumMark {
			s.Aborted = append(s.Aborted, producer.AbortedTransaction{ProducerID: kafka.ProducerID(first),
				FirstOffset: kafka.Offset(second), LastOffset: kafka.Offset(third),
				LastStableOffset: kafka.Offset(fourth)})
			continue
		}
		if second < 0 {
			spans.add(first, kafka.Offset(-second), fourth)
			continue
		}
		for len(segments) > 0 && segments[0].Base < kafka.Offset(second) {
			segments = segments[1:]
		}
		if len(segments) == 0 || segments[0].Base != kafka.Offset(second) {
			continue
		}
		if first == snapshotMark {
			segments[0].Snapshot = producer.SnapshotSum(fourth)
		}
		// Use the checksum only if the entry count still matches. Odradek 0.2 or 0.3 may have changed the
		// .txnindex while keeping this record.
		if segments[0].Aborted.Entries == int(first) {
			segments[0].Aborted.Sum, segments[0].Aborted.Verified = index.Checksum(fourth), true
		}
	}
	spans.assignTo(s)
}
