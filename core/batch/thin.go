package batch

import (
	"io"
	"math"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// Compaction takes records out of a batch. What is left keeps the batch's place:
// its base and last offset, so that no offset is given twice, its producer's
// sequences, so that the producer is still known by them, its leader epoch and its
// codec. The records left keep their offsets and times; they are copied as they are.

// DeleteHorizon is the time from which compaction may drop the batch's tombstones
// and markers; ok is false where none was set yet. Source: KIP-534.
func (b Batch) DeleteHorizon() (horizon kafka.Timestamp, ok bool) {
	if !b.HasDeleteHorizon() {
		return kafka.NoTimestamp, false
	}
	return b.BaseTimestamp(), true
}

// Selection is which records of a batch stay.
type Selection struct {
	// runs are ranges of the plain bytes: records that follow each other are one.
	runs  []run
	count int32
	// newest is the highest timestamp delta.
	newest int64
}

// run is a range [from, to) of plain records.
type run struct{ from, to int64 }

// Clear makes the selection empty, for another batch.
func (s *Selection) Clear() { *s = Selection{runs: s.runs[:0]} }

// Keep adds a record. Records come in their order.
func (s *Selection) Keep(o *Outline) {
	if s.count == 0 || o.TimestampDelta > s.newest {
		s.newest = o.TimestampDelta
	}
	s.count++
	if n := len(s.runs); n > 0 && s.runs[n-1].to == o.from {
		s.runs[n-1].to = o.to
		return
	}
	s.runs = append(s.runs, run{o.from, o.to})
}

// runsMax bounds the runs of a selection: compressed well, a batch may have a billion
// records, and a hole behind each of them.
const runsMax = 1 << 20

// Full reports whether there is no room for another hole. The rest of the batch's records
// then has to be kept, which compaction may always do.
func (s *Selection) Full() bool { return len(s.runs) >= runsMax }

// Count is how many records stay.
func (s *Selection) Count() int32 { return s.count }

// Thin writes a batch of b's selected records, of which there is one at least, into the
// room of dst, or into more where that is too small. outlines are those that the selection
// was made of. With a horizon that is not NoTimestamp the batch gets that as its delete
// horizon; one that it has, it keeps. The base time is no record's any more, if its record
// went. Source: Kafka, MemoryRecords.filterTo; KIP-534.
func (c *Codecs) Thin(
	dst []byte, b Batch, outlines *Outlines, s *Selection, horizon kafka.Timestamp,
) Batch {
	assert.That(s.count > 0, "the batch retains a record; Emptied handles the other case")
	h := b.header()
	h.attributes &= knownFlags
	h.recordCount = s.count
	if h.attributes.TimestampType() == CreateTime {
		h.maxTimestamp = h.baseTimestamp + kafka.Timestamp(s.newest)
	}
	shift := int64(0)
	if horizon != kafka.NoTimestamp {
		shift = int64(h.baseTimestamp - horizon)
		h.attributes |= deleteHorizonFlag
		h.baseTimestamp = horizon
	}
	w := c.packer(room(dst), h.attributes.Codec(), DefaultLevel, s.size(), math.MaxInt32)
	records := plain{window: outlines.all}
	if outlines.all == nil {
		records = c.open(b, false, outlines.plain.bytesMax)
	}
	err := s.copyTo(w, &records, shift)
	assert.That(err == nil, "parsed records can be copied")
	return assemble(h, w.finish())
}

// room is dst with the bytes of a header, and nothing behind.
func room(dst []byte) []byte {
	if cap(dst) < HeaderSize {
		return make([]byte, HeaderSize)
	}
	return dst[:HeaderSize]
}

// size is that of the selected records.
func (s *Selection) size() (total int64) {
	for _, r := range s.runs {
		total += r.to - r.from
	}
	return total
}

// copyTo copies the selected records, their timestamps relative to a base that is so much
// earlier.
func (s *Selection) copyTo(w *packer, records *plain, shift int64) error {
	for _, r := range s.runs {
		if err := records.copyTo(io.Discard, r.from-records.passed); err != nil {
			return err
		}
		if shift == 0 {
			if err := records.copyTo(w, r.to-r.from); err != nil {
				return err
			}
			continue
		}
		for records.passed < r.to {
			if err := records.copyRecord(w, shift, asNumbered); err != nil {
				return err
			}
		}
	}
	return nil
}

// Emptied is the batch without any of its records: what stays of a batch whose
// place or producer has to be remembered. Its newest time stays as it was. The
// result has memory of its own. Source: Kafka, DefaultRecordBatch.writeEmptyHeader.
func (b Batch) Emptied() Batch {
	h := b.header()
	h.attributes &= knownFlags &^ (codecMask | deleteHorizonFlag)
	h.recordCount, h.baseTimestamp = 0, kafka.NoTimestamp
	return assemble(h, make([]byte, HeaderSize))
}
