package batch

import (
	"io"
	"math"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// Compaction removes records from a batch. The result keeps the base and last offsets, so that no
// offset is reused, and the sequence numbers, so that producer state can be rebuilt. It also keeps
// the leader epoch and the codec. The retained records keep their offsets and timestamps.

// DeleteHorizon returns the time from which compaction may drop the batch's tombstones and
// transaction markers. ok is false if none is set (KIP-534).
func (b Batch) DeleteHorizon() (horizon kafka.Timestamp, ok bool) {
	if !b.HasDeleteHorizon() {
		return kafka.NoTimestamp, false
	}
	return b.BaseTimestamp(), true
}

// Selection is the set of records to retain from a batch.
type Selection struct {
	// runs holds byte ranges of the uncompressed records. Adjacent records share a run.
	runs  []run
	count int32
	// newest is the highest timestamp delta.
	newest int64
}

// run is a byte range [from, to) of uncompressed records.
type run struct{ from, to int64 }

// Clear empties the selection for reuse.
func (s *Selection) Clear() { *s = Selection{runs: s.runs[:0]} }

// Keep adds a record. Records must be added in order.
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

// runsMax limits the byte ranges in a Selection, to bound its memory. A highly compressed batch can
// hold a billion records, and each retained one may need a range of its own.
const runsMax = 1 << 20

// Full reports whether the selection has reached runsMax. The caller must then retain the rest of
// the batch, which is always safe for compaction.
func (s *Selection) Full() bool { return len(s.runs) >= runsMax }

// Count returns the number of selected records.
func (s *Selection) Count() int32 { return s.count }

// Thin builds a batch from the selected records of b, reusing dst if it is large enough. s must be
// non-empty, and outlines must be the iterator that returned the selected records. If horizon is
// not NoTimestamp, it becomes the delete horizon; otherwise an existing horizon is kept. The base
// timestamp stays even if the first record is removed. Source: Kafka, MemoryRecords.filterTo;
// KIP-534.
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
	w := c.packer(reserveHeader(dst), h.attributes.Codec(), DefaultLevel, s.size(), math.MaxInt32)
	records := plain{window: outlines.all}
	if outlines.all == nil {
		records = c.open(b, false, outlines.plain.bytesMax)
	}
	err := s.copyTo(w, &records, shift)
	assert.That(err == nil, "parsed records can be copied")
	return assemble(h, w.finish())
}

// reserveHeader returns a slice of HeaderSize bytes, reusing dst if possible.
func reserveHeader(dst []byte) []byte {
	if cap(dst) < HeaderSize {
		return make([]byte, HeaderSize)
	}
	return dst[:HeaderSize]
}

// size returns the total size of the selected records.
func (s *Selection) size() (total int64) {
	for _, r := range s.runs {
		total += r.to - r.from
	}
	return total
}

// copyTo copies the selected records to w, adding shift to their timestamp deltas.
func (s *Selection) copyTo(w *packer, records *plain, shift int64) error {
	for _, r := range s.runs {
		if err := records.copyTo(io.Discard, r.from-records.consumed); err != nil {
			return err
		}
		if shift == 0 {
			if err := records.copyTo(w, r.to-r.from); err != nil {
				return err
			}
			continue
		}
		for records.consumed < r.to {
			if err := records.copyRecord(w, shift, keepOffsetDelta); err != nil {
				return err
			}
		}
	}
	return nil
}

// Emptied returns a copy of the batch without records. Compaction uses it to preserve a batch's
// offsets or producer state. The maximum timestamp is unchanged. Source: Kafka,
// DefaultRecordBatch.writeEmptyHeader.
func (b Batch) Emptied() Batch {
	h := b.header()
	h.attributes &= knownFlags &^ (codecMask | deleteHorizonFlag)
	h.recordCount, h.baseTimestamp = 0, kafka.NoTimestamp
	return assemble(h, make([]byte, HeaderSize))
}
