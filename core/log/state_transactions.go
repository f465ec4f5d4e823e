package log

import (
	"encoding/binary"

	"odradek/core/kafka"
)

// What a State has of transactions, behind all that earlier versions have:
//
//	how many producers follow; each: producerId, coordinatorEpoch, transactionStart
//	for each segment, in order: how many aborted transactions its .txnindex durably has
//	how many aborted transactions follow; each: producerId, first, last, lastStableOffset
//
// Producers that never had a transaction are not among them. The last list starts with the
// checksum of each verified .txnindex, as: entries, segment base, checksumMark, checksum. Versions
// without checksums skip these, as they skip any transaction before the first segment.

// checksumMark takes the place of a marker's offset in the record of a checksum.
const checksumMark = -1

func (w *writer) transactions(s *state) {
	counted := len(w.bytes)
	w.number(0)
	n := int64(0)
	for p := s.producers.oldest; p != nil; p = p.next {
		if p.coordinatorEpoch >= 0 || p.transactionStart >= 0 {
			n++
			w.number(int64(p.id))
			w.number(int64(p.coordinatorEpoch))
			w.number(int64(p.transactionStart))
		}
	}
	binary.LittleEndian.PutUint64(w.bytes[counted:], uint64(n))
	sums := 0
	for i := range s.segments {
		known := s.segments[i].aborted
		if w.number(int64(known.entries)); known.entries > 0 && known.verified {
			sums++
		}
	}
	w.number(int64(sums + len(s.aborted)))
	for i := range s.segments {
		if known := s.segments[i].aborted; known.entries > 0 && known.verified {
			w.number(int64(known.entries))
			w.number(int64(s.segments[i].base))
			w.number(checksumMark)
			w.number(int64(known.sum))
		}
	}
	for _, a := range s.aborted {
		w.number(int64(a.ProducerID))
		w.number(int64(a.FirstOffset))
		w.number(int64(a.LastOffset))
		w.number(int64(a.lastStableOffset))
	}
}

func (r *reader) transactions(s *state) {
	for range r.count(3 * 8) {
		p := s.producers.get(kafka.ProducerID(r.number()))
		p.coordinatorEpoch = kafka.LeaderEpoch(r.number())
		s.producers.restoreTransaction(p, kafka.Offset(r.number()))
	}
	for i := range s.segments {
		s.segments[i].aborted.entries = int(max(r.number(), 0))
	}
	segments := s.segments
	for range r.count(abortedStateSize) {
		first, second, third, fourth := r.number(), r.number(), r.number(), r.number()
		if third != checksumMark {
			s.aborted = append(s.aborted, AbortedTransaction{kafka.ProducerID(first),
				kafka.Offset(second), kafka.Offset(third), kafka.Offset(fourth)})
			continue
		}
		for len(segments) > 0 && segments[0].base < kafka.Offset(second) {
			segments = segments[1:]
		}
		// An older version may have kept the record and changed the file.
		if len(segments) > 0 && segments[0].base == kafka.Offset(second) &&
			segments[0].aborted.entries == int(first) {
			segments[0].aborted.sum, segments[0].aborted.verified = checksum(fourth), true
		}
	}
}
