package batch

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"odradek/core/kafka"
)

// Limits bounds the cost of reading a batch's records.
type Limits struct {
	// DecompressedMax is the most bytes the records may decompress to; 0 means
	// DefaultDecompressedMax.
	DecompressedMax int
	// SkipAbove, if not 0, omits the records of a compressed batch that are larger, in bytes. It
	// bounds the memory that a batch of any size needs.
	SkipAbove int
	// Codecs is scratch memory to reuse. If it is nil, new memory is allocated.
	Codecs *Codecs
	// Passing avoids copying for callers that retain no records. If it is set, Codecs must be set too,
	// and a record is valid only until the next call to Next or the next use of Codecs.
	Passing bool
}

// LargeRecordBytes is the value of Limits.SkipAbove for a broker that reads a client's records. A
// few compressed kilobytes can hold a record of 2 GiB.
const LargeRecordBytes = 64 << 20

// Records iterates over the records of one batch:
//
//	records := b.Records(batch.Limits{})
//	for records.Next() {
//		use(records.Record())
//	}
//	if err := records.Err(); err != nil { ...
//
// Records alias the batch or, if it is compressed, memory allocated for this iterator. The caller
// may retain them unless Limits.Passing is set. If it retains none, memory use is bounded by
// windowBytes plus the largest record.
type Records struct {
	plain     plain
	left      int32
	skipAbove int
	record    Record
	err       error
}

// Records returns an iterator that decompresses the batch as needed, within limits. The batch need
// not have been checked: malformed data stops the iteration with an error.
func (b Batch) Records(limits Limits) Records {
	if limits.DecompressedMax == 0 {
		limits.DecompressedMax = DefaultDecompressedMax
	}
	it := Records{left: b.RecordCount()}
	if it.left == 0 {
		// A batch emptied by compaction has nothing to decompress.
		it.plain.window = b.RecordBytes()
		return it
	}
	codecs := limits.Codecs
	if b.Codec() != Uncompressed {
		it.skipAbove = limits.SkipAbove
		if codecs == nil {
			codecs = new(Codecs)
		}
	}
	it.plain = codecs.open(b, !limits.Passing, int64(limits.DecompressedMax))
	it.err = it.plain.err
	if it.plain.whole() {
		rest := len(it.plain.window)
		if it.err == nil && (it.left < 0 || int64(it.left)*recordMin > int64(rest)) {
			it.err = fmt.Errorf("%w: %d records in %d bytes", ErrCorrupt, it.left, rest)
		}
	}
	return it
}

// Next advances to the next record. It returns false at the end or on an error; see Err.
func (it *Records) Next() bool {
	if it.skipAbove > 0 {
		it.skipLarge()
	}
	if it.err != nil {
		return false
	}
	if it.left <= 0 {
		if it.plain.ensure(1) || it.left < 0 {
			it.err = fmt.Errorf("%w: bytes after the last record", ErrCorrupt)
		}
		it.err = cmp.Or(it.plain.err, it.err)
		return false
	}
	body, err := it.plain.frame()
	if err == nil {
		it.record, err = decodeRecord(body)
	}
	if err != nil {
		it.err = err
		return false
	}
	it.left--
	return true
}

// skipLarge passes the next records that exceed skipAbove, without holding them in memory.
func (it *Records) skipLarge() {
	for ; it.err == nil && it.left > 0; it.left-- {
		it.plain.ensure(binary.MaxVarintLen32)
		if length, _ := varint32(it.plain.window); int(length) <= it.skipAbove {
			return
		}
		_, it.err = it.plain.nextShape()
	}
}

// Record returns the current record.
func (it *Records) Record() Record { return it.record }

// Err returns the error that stopped the iteration, if any. It wraps ErrCorrupt, ErrTooLarge or
// ErrCodec.
func (it *Records) Err() error { return it.err }

// Locate is like Find, but cannot fail. If the batch is malformed (see trust.go), its header stands
// in for the records: the first and last offset count as records with the maximum timestamp. A
// search by timestamp therefore never skips such a batch, and ends at the first one.
func (b Batch) Locate(codecs *Codecs, match func(kafka.Offset, kafka.Timestamp) bool) (
	kafka.Offset, kafka.Timestamp) {
	offset, timestamp, err := b.Find(codecs, match)
	if err == nil {
		return offset, timestamp
	}
	for _, offset := range [...]kafka.Offset{b.BaseOffset(), b.LastOffset()} {
		if match(offset, b.MaxTimestamp()) {
			return offset, b.MaxTimestamp()
		}
	}
	return kafka.NoOffset, kafka.NoTimestamp
}

// Find returns the offset and timestamp of the first matching record, or NoOffset if none matches.
// It skips keys and values. It returns the same errors as Records.Err, and ErrCorrupt if the
// records that it reads contradict the header.
func (b Batch) Find(codecs *Codecs, match func(kafka.Offset, kafka.Timestamp) bool) (
	offset kafka.Offset, timestamp kafka.Timestamp, err error) {
	records := codecs.open(b, false, DefaultDecompressedMax)
	previous, hasMax := int32(-1), false
	for range b.RecordCount() {
		s, err := records.nextShape()
		if err == nil {
			err = checkOrder(previous, s.offsetDelta, b.LastOffsetDelta())
		}
		if err != nil {
			return kafka.NoOffset, kafka.NoTimestamp, err
		}
		r := Record{OffsetDelta: s.offsetDelta, TimestampDelta: s.timestampDelta}
		if match(b.Offset(r), b.Timestamp(r)) {
			return b.Offset(r), b.Timestamp(r), nil
		}
		previous = s.offsetDelta
		hasMax = hasMax || b.Timestamp(r) == b.MaxTimestamp()
	}
	if b.RecordCount() > 0 && !hasMax {
		err = fmt.Errorf("%w: no record has the header's maximum timestamp", ErrCorrupt)
	}
	return kafka.NoOffset, kafka.NoTimestamp, err
}

// checkOrder requires an offset delta in (previous, last]. It is small enough to be inlined.
func checkOrder(previous, delta, last int32) error {
	if delta <= previous || delta > last {
		return outOfOrder()
	}
	return nil
}

//go:noinline
func outOfOrder() error {
	return fmt.Errorf("%w: a record's offset is out of order", ErrCorrupt)
}

// Offset returns a record's absolute offset.
func (b Batch) Offset(r Record) kafka.Offset {
	return b.BaseOffset() + kafka.Offset(r.OffsetDelta)
}

// Timestamp returns a record's timestamp, which under LogAppendTime is the batch's. It returns
// kafka.NoTimestamp if the producer set none.
func (b Batch) Timestamp(r Record) kafka.Timestamp {
	if b.TimestampType() == LogAppendTime {
		return b.MaxTimestamp()
	}
	return b.BaseTimestamp() + kafka.Timestamp(r.TimestampDelta)
}
