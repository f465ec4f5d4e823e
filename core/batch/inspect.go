package batch

import (
	"errors"
	"fmt"
	"strings"

	"odradek/core/kafka"
)

// recordErrorsMax limits the record errors in a response. A record can be as small as 7 bytes,
// while its error takes about 100.
const recordErrorsMax = 1000

// errorsShown is the number of record errors quoted in the response's error message.
const errorsShown = 3

// invalidTimestampMessage is Kafka's error message for INVALID_TIMESTAMP.
const invalidTimestampMessage = "One or more records have been rejected due to invalid timestamp"

// plainKeptMax is the capacity of the largest decompression buffer kept for reuse: windowBytes,
// plus the readStep extra bytes that readBounded allocates to detect that the output exceeds
// windowBytes.
const plainKeptMax = windowBytes + readStep

// rebuildAtOnceMax is the largest uncompressed size of the records, in bytes, for which Validate
// rebuilds a batch if Rules.AtOnce is set. gzip compresses that much in a few milliseconds.
const rebuildAtOnceMax = 256 << 10

// validateRecords finishes Validate for a batch with a valid header. It checks the records, and
// rebuilds the batch if target is a different codec or the offsets have gaps. For an uncompressed
// batch, s must already have scanned the records.
func (v *Verdict) validateRecords(b Batch, s *scanner, target Codec, r *Rules) {
	size := int64(len(b.RecordBytes()))
	if b.Codec() != Uncompressed {
		p := r.Codecs.openProduced(b, r.DecompressedMax)
		if r.AtOnce && !p.whole() {
			v.Deferred = true
			return
		}
		s.begin(b, p.window)
		s.scanAll(&p)
		size = p.consumed
		if p.err != nil {
			v.reject(p.fault())
			if v.Error == kafka.ErrMessageTooLarge {
				v.Message = fmt.Sprintf("The decompressed records exceed the limit of %d bytes",
					r.DecompressedMax)
			}
			return
		}
	}
	if !s.wellFormed() {
		v.reject(fault{kafka.ErrInvalidRecord, "the records do not match the batch header"})
		return
	}
	if v.rejectLargeRecord(b, size, r) || s.mayBreakRules(b, r) && v.rejectInvalidRecords(b, r) {
		return
	}
	if s.dense && target == b.Codec() {
		if r.TimestampType == CreateTime {
			b.SetMaxTimestamp(CreateTime, s.maxTimestamp)
		}
		v.accept(b, r)
		return
	}
	if r.AtOnce && size > rebuildAtOnceMax {
		v.Deferred = true
		return
	}
	rebuilt := r.Codecs.rebuild(b, size, &s.scanResult, target, r)
	if rebuilt == nil {
		v.reject(fault{kafka.ErrMessageTooLarge,
			"the batch is larger than max.message.bytes after recompression"})
		v.Message = fmt.Sprintf("The batch is larger than the topic's max.message.bytes (%d) "+
			"with its compression.type (%v)", r.MaxMessageBytes, r.Compression)
		return
	}
	v.accept(rebuilt, r)
	v.Rebuilt = true
}

// fault returns the rejection for records that failed to decompress.
func (p *plain) fault() fault {
	if errors.Is(p.err, ErrTooLarge) {
		return fault{kafka.ErrMessageTooLarge, "the decompressed records are too large"}
	}
	return fault{kafka.ErrInvalidRecord, "the records cannot be decompressed"}
}

// rejectLargeRecord rejects a compressed batch with a record above r.RecordBytesMax. The records
// must be well-formed, and size is their decompressed size.
func (v *Verdict) rejectLargeRecord(b Batch, size int64, r *Rules) (rejected bool) {
	if b.Codec() == Uncompressed || r.RecordBytesMax == 0 || size <= int64(r.RecordBytesMax) {
		return false
	}
	records := r.Codecs.open(b, false, r.DecompressedMax)
	for range b.RecordCount() {
		if records.shape().size > r.RecordBytesMax {
			v.reject(fault{kafka.ErrInvalidRecord,
				"a record is larger than max.decompressed.message.bytes"})
			return true
		}
	}
	return false
}

// mayBreakRules reports whether any record may break the rules, in which case each must be checked.
func (s *scanResult) mayBreakRules(b Batch, r *Rules) bool {
	if r.CompactedTopic && !s.keyed || b.TimestampType() == LogAppendTime {
		return true
	}
	return r.TimestampType == CreateTime &&
		(r.timestampOutOfRange(s.minTimestamp) || r.timestampOutOfRange(s.maxTimestamp))
}

// rejectInvalidRecords checks each record, and rejects the batch if any breaks the rules. The scan
// must have found the records well-formed.
func (v *Verdict) rejectInvalidRecords(b Batch, r *Rules) (rejected bool) {
	var found []RecordError
	code, total := kafka.None, 0
	records := r.Codecs.open(b, false, r.DecompressedMax)
	for i := range b.RecordCount() {
		record, keyBytes, valueBytes := records.lengths()
		violation := checkRecord(b, &record, r)
		if violation == noFault {
			continue
		}
		if total++; total <= recordErrorsMax {
			lengths := [2]int32{keyBytes, valueBytes}
			found = append(found, RecordError{i, violation.message(b, &record, lengths, r)})
		}
		// INVALID_TIMESTAMP takes precedence over other errors.
		if code != kafka.ErrInvalidTimestamp {
			code = violation.code()
		}
	}
	if code == kafka.None {
		return false
	}
	v.reject(fault{code, "some records fail the topic's validation"})
	v.RecordErrors = found
	v.Message = invalidTimestampMessage
	if code == kafka.ErrInvalidRecord {
		v.Message = summary(found, total)
	}
	return true
}

// recordFault is a reason to reject a record.
type recordFault int8

const (
	noFault recordFault = iota
	noKey
	timestampOutOfBounds
	markedLogAppendTime
)

func (f recordFault) code() kafka.ErrorCode {
	if f == noKey {
		return kafka.ErrInvalidRecord
	}
	return kafka.ErrInvalidTimestamp
}

// checkRecord returns the first rule that a record breaks, or noFault.
func checkRecord(b Batch, record *shape, r *Rules) recordFault {
	switch {
	case r.CompactedTopic && !record.keyed:
		return noKey
	case b.TimestampType() == LogAppendTime:
		return markedLogAppendTime
	case r.TimestampType == CreateTime && r.timestampOutOfRange(timestampAt(b, record)):
		return timestampOutOfBounds
	}
	return noFault
}

// timestampAt returns a record's absolute timestamp.
func timestampAt(b Batch, s *shape) kafka.Timestamp {
	return b.Timestamp(Record{TimestampDelta: s.timestampDelta})
}

// message returns Kafka's error message for the fault, which some clients display and some tools
// match. lengths holds the key and value lengths, -1 for null.
func (f recordFault) message(b Batch, record *shape, lengths [2]int32, r *Rules) string {
	timestamp := timestampAt(b, record)
	switch f {
	case noKey:
		return "Compacted topic cannot accept message without key in topic partition " +
			r.Partition
	case markedLogAppendTime:
		// Reproduce Kafka's message, which includes the name of the record's Java class. Kafka uses
		// PartialDefaultRecord if a compressed batch keeps its codec, and DefaultRecord otherwise. The
		// length of a null key or value is printed as -1 by PartialDefaultRecord, and as 0 by
		// DefaultRecord.
		class, least := "DefaultRecord", int32(0)
		if b.Codec() != Uncompressed && r.Compression.target(b.Codec()) == b.Codec() {
			class, least = "PartialDefaultRecord", -1
		}
		return fmt.Sprintf("Invalid timestamp type in message %s(offset=%d, timestamp=%d, "+
			"key=%d bytes, value=%d bytes). Producer should not set timestamp type to "+
			"LogAppendTime.", class, record.offsetDelta, timestamp,
			max(lengths[0], least), max(lengths[1], least))
	}
	return fmt.Sprintf("Timestamp %d of message with offset %d is out of range. "+
		"The timestamp should be within [%d, %d]", timestamp, record.offsetDelta,
		int64(r.Now)-r.BeforeMaxMs, int64(r.Now)+r.AfterMaxMs)
}

// summary returns Kafka's error message for the whole batch.
func summary(found []RecordError, total int) string {
	shown := make([]string, 0, errorsShown)
	for _, e := range found[:min(len(found), errorsShown)] {
		shown = append(shown, fmt.Sprintf("RecordError(batchIndex=%d, message=%s)",
			e.Index, quoted(e.Message)))
	}
	return fmt.Sprintf("One or more records have been rejected due to %d record errors in "+
		"total, and only showing the first three errors at most: [%s]",
		total, strings.Join(shown, ", "))
}

func quoted(message string) string { return "'" + message + "'" }
