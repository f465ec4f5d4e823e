package model

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A partition validates a client's batch with Kafka's checks, in Kafka's order:
//
//	framing    not exactly one complete batch with magic 2                INVALID_RECORD
//	           impossible length or unknown magic                        CORRUPT_MESSAGE
//	           zstd before Produce version 7                UNSUPPORTED_COMPRESSION_TYPE
//	offset     base offset is not 0                                       INVALID_RECORD
//	size       larger than max.message.bytes                           MESSAGE_TOO_LARGE
//	checksum   wrong CRC                                                 CORRUPT_MESSAGE
//	header     inconsistent counts, control batch or missing sequence     INVALID_RECORD
//	records    records do not match the header                            INVALID_RECORD
//	           compressed record above max.decompressed.message.bytes     INVALID_RECORD
//	           missing key in a compacted topic                           INVALID_RECORD
//	           timestamp outside the topic's bounds                    INVALID_TIMESTAMP
//	entry      partition is not in the transaction; see transaction_verification.go
//	segment    larger than segment.bytes                           RECORD_LIST_TOO_LARGE

// verdict is the result of validation: an accepted batch, or an error code with details.
type verdict struct {
	batch   *Batch
	code    kafka.ErrorCode
	message string
	records []kmsg.ProduceResponseTopicPartitionErrorRecord
	// outright is set if the batch was rejected before it reached the log.
	outright bool
}

// accept validates a client's records and converts the batch to the form that the topic stores.
func (a *appending) accept(records []byte) verdict {
	size, v := onlyBatch(records, a.version)
	if v.code != kafka.None {
		v.outright = true
		return v
	}
	b := &Batch{Whole: records[:size]}
	if err := b.ReadFrom(b.Whole); err != nil {
		return verdict{code: kafka.ErrCorruptMessage, outright: true}
	}
	if code := a.checkHeader(b); code != kafka.None {
		return verdict{code: code}
	}
	entries, ok := unpack(&b.RecordBatch)
	if !ok {
		return verdict{code: kafka.ErrInvalidRecord}
	}
	b.Entries = entries
	most := a.k.Number(a.topic, "max.decompressed.message.bytes")
	if b.Attributes&codecBits != 0 &&
		slices.ContainsFunc(entries, func(r kmsg.Record) bool { return int64(r.Length) > most }) {
		return verdict{code: kafka.ErrInvalidRecord}
	}
	if v := a.checkRecords(b); v.code != kafka.None {
		return v
	}
	a.adapt(b)
	if a.tooLargeRepacked(b) {
		return a.rejectRepacked()
	}
	if b.Attributes&transactionalBit != 0 {
		if v := a.checkTransaction(b); v.code != kafka.None {
			return v
		}
	}
	if int64(size) > a.k.Number(a.topic, "segment.bytes") {
		return verdict{code: kafka.ErrRecordListTooLarge}
	}
	return verdict{batch: b}
}

// onlyBatch checks that records holds exactly one batch, and returns its size. A trailing partial
// batch is ignored.
func onlyBatch(records []byte, version int16) (size int, v verdict) {
	size, v = firstBatch(records)
	switch {
	case v.code != kafka.None:
		return 0, v
	case size == 0 || records[16] != 2:
		return 0, verdict{code: kafka.ErrInvalidRecord}
	case size < batchHeaderBytes:
		return 0, verdict{code: kafka.ErrCorruptMessage}
	case version < 7 && records[22]&codecBits == zstd:
		return 0, verdict{code: kafka.ErrUnsupportedCompressionType}
	}
	next, v := firstBatch(records[size:])
	if v.code == kafka.None && next != 0 {
		v.code = kafka.ErrInvalidRecord
	}
	v.message = "" // Kafka sends no message if the error is in the second batch
	return size, v
}

// firstBatch returns the size of the first batch of any format, or 0 if it is incomplete.
func firstBatch(records []byte) (size int, v verdict) {
	if len(records) < beforeLengthBytes {
		return 0, verdict{}
	}
	length := int32(binary.BigEndian.Uint32(records[8:]))
	if length < 14 {
		return 0, verdict{code: kafka.ErrCorruptMessage, message: fmt.Sprintf(
			"Record size %d is less than the minimum record overhead (14)", length)}
	}
	if len(records) <= 16 {
		return 0, verdict{}
	}
	if magic := int8(records[16]); magic < 0 || magic > 2 {
		return 0, verdict{code: kafka.ErrCorruptMessage,
			message: fmt.Sprintf("Invalid magic found in record: %d", magic)}
	}
	if beforeLengthBytes+int64(length) > int64(len(records)) {
		return 0, verdict{}
	}
	return beforeLengthBytes + int(length), verdict{}
}

// checkHeader runs the checks that need no decoded records.
func (a *appending) checkHeader(b *Batch) kafka.ErrorCode {
	switch {
	case b.FirstOffset != 0:
		return kafka.ErrInvalidRecord
	case int64(len(b.Whole)) > a.k.Number(a.topic, "max.message.bytes"):
		return kafka.ErrMessageTooLarge
	case uint32(b.CRC) != checksum(b.Whole):
		return kafka.ErrCorruptMessage
	case b.Attributes&codecBits > zstd:
		return kafka.ErrUnsupportedCompressionType
	case b.LastOffsetDelta < 0 || b.NumRecords <= 0 ||
		int64(b.NumRecords) != int64(b.LastOffsetDelta)+1:
		return kafka.ErrInvalidRecord
	case b.Attributes&controlBit != 0:
		return kafka.ErrInvalidRecord
	case b.ProducerID >= 0 && b.FirstSequence < 0:
		return kafka.ErrInvalidRecord
	}
	return kafka.None
}

// checkRecords validates each record. INVALID_TIMESTAMP takes precedence over other errors.
func (a *appending) checkRecords(b *Batch) (v verdict) {
	appended := a.k.Value(a.topic, "message.timestamp.type") == "LogAppendTime"
	now := a.now(b)
	for i := range b.Entries {
		r := &b.Entries[i]
		message, code := "", kafka.ErrInvalidTimestamp
		switch {
		case a.lacksKey(r):
			code = kafka.ErrInvalidRecord
			message = fmt.Sprintf("Compacted topic cannot accept message without key in topic partition "+
				"%s-%d", a.topic.Name, a.at.Number)
		case b.Attributes&logAppendTimeBit != 0:
			message = a.markedAppended(b, r)
		case !appended && a.timestampOutOfRange(b.timeOf(r), now):
			message = fmt.Sprintf("Timestamp %d of message with offset %d is out of range. "+
				"The timestamp should be within [%d, %d]", b.timeOf(r), r.OffsetDelta,
				int64(now)-a.before(), int64(now)+a.after())
		default:
			continue
		}
		v.records = append(v.records, recordError(i, message))
		if v.code != kafka.ErrInvalidTimestamp {
			v.code = code
		}
	}
	switch v.code {
	case kafka.ErrInvalidTimestamp:
		v.message = "One or more records have been rejected due to invalid timestamp"
	case kafka.ErrInvalidRecord:
		v.message = summary(v.records)
	}
	return v
}

// lacksKey reports whether a record has no key although the topic is compacted.
func (a *appending) lacksKey(r *kmsg.Record) bool {
	return r.Key == nil && strings.Contains(a.k.Value(a.topic, "cleanup.policy"), "compact")
}

func recordError(index int, message string) kmsg.ProduceResponseTopicPartitionErrorRecord {
	e := kmsg.NewProduceResponseTopicPartitionErrorRecord()
	e.RelativeOffset, e.ErrorMessage = int32(index), &message
	return e
}

// summary returns the error message for a batch with record errors.
func summary(errors []kmsg.ProduceResponseTopicPartitionErrorRecord) string {
	var shown []string
	for _, e := range errors[:min(3, len(errors))] {
		shown = append(shown, fmt.Sprintf("RecordError(batchIndex=%d, message='%s')",
			e.RelativeOffset, *e.ErrorMessage))
	}
	return fmt.Sprintf("One or more records have been rejected due to %d record errors in "+
		"total, and only showing the first three errors at most: [%s]", len(errors),
		strings.Join(shown, ", "))
}

// markedAppended returns the error message for a record in a batch on which the producer set the
// LogAppendTime flag. The message contains Kafka's Java class for the record: PartialDefaultRecord
// if the batch is compressed and keeps its codec, and otherwise DefaultRecord.
func (a *appending) markedAppended(b *Batch, r *kmsg.Record) string {
	class, keyBytes, valueBytes := "DefaultRecord", len(r.Key), len(r.Value)
	if codec := int(b.Attributes & codecBits); codec != 0 && a.codec(codec) == codec {
		class = "PartialDefaultRecord"
		if r.Key == nil {
			keyBytes = -1
		}
		if r.Value == nil {
			valueBytes = -1
		}
	}
	return fmt.Sprintf("Invalid timestamp type in message %s(offset=%d, timestamp=%d, key=%d bytes, "+
		"value=%d bytes). Producer should not set timestamp type to LogAppendTime.", class,
		r.OffsetDelta, b.timeOf(r), keyBytes, valueBytes)
}

func (a *appending) before() int64 { return a.k.Number(a.topic, "message.timestamp.before.max.ms") }
func (a *appending) after() int64  { return a.k.Number(a.topic, "message.timestamp.after.max.ms") }

// timestampOutOfRange reports whether a timestamp is too old or too new for the topic. NoTimestamp
// is valid.
func (a *appending) timestampOutOfRange(at, now kafka.Timestamp) bool {
	return at != kafka.NoTimestamp && (int64(now-at) > a.before() || int64(at-now) > a.after())
}

// now infers the broker's clock reading when it validated a batch. If the response has an
// INVALID_TIMESTAMP message, the reading is taken from that message. Otherwise the result is the
// earliest time consistent with the response. If there was no response, it is the earliest time at
// which the batch would be accepted: a rejection changes no state, so it need not be modelled.
func (a *appending) now(b *Batch) kafka.Timestamp {
	at, until := a.x.WallFrom, a.x.WallUntil
	if !a.responded {
		until = max(until, a.k.Peak)
	} else if clock, ok := reportedNow(a.seen, a.after()); ok && clock >= at && clock <= until {
		return clock
	} else if kafka.ErrorCode(a.seen.ErrorCode) == kafka.ErrInvalidTimestamp {
		// Older Produce versions carry no error message. Either a record was too old when the request
		// ended, or it was too new when the request started.
		for _, moment := range []kafka.Timestamp{until, at} {
			if a.rejectsAt(b, moment) {
				return moment
			}
		}
	}
	for i := range b.Entries {
		if sent := b.timeOf(&b.Entries[i]); sent != kafka.NoTimestamp {
			at = max(at, sent-kafka.Timestamp(a.after()))
		}
	}
	return min(at, until)
}

// rejectsAt reports whether any timestamp in the batch is out of range at now. Records that lack a
// required key are skipped.
func (a *appending) rejectsAt(b *Batch, now kafka.Timestamp) bool {
	return slices.ContainsFunc(b.Entries, func(r kmsg.Record) bool {
		return !a.lacksKey(&r) && a.timestampOutOfRange(b.timeOf(&r), now)
	})
}

// reportedNow extracts the broker's time from a timestamp-out-of-range message.
func reportedNow(seen *produced, after int64) (kafka.Timestamp, bool) {
	for _, e := range seen.ErrorRecords {
		if e.ErrorMessage == nil {
			continue
		}
		_, bounds, _ := strings.Cut(*e.ErrorMessage, "should be within [")
		_, last, ok := strings.Cut(strings.TrimSuffix(bounds, "]"), ", ")
		if newest, err := strconv.ParseInt(last, 10, 64); ok && err == nil {
			return kafka.Timestamp(newest - after), true
		}
	}
	return 0, false
}

// codec returns the compression codec in which the topic stores a batch that the producer
// compressed with received.
func (a *appending) codec(received int) int {
	switch a.k.Value(a.topic, "compression.type") {
	case "uncompressed":
		return 0
	case "gzip":
		return 1
	case "snappy":
		return 2
	case "lz4":
		return 3
	case "zstd":
		return zstd
	}
	return received
}

// adapt converts a batch to its stored form: the topic's codec, offset deltas counted from 0, and
// either the records' actual maximum timestamp or the log append time.
func (a *appending) adapt(b *Batch) {
	greatest := int64(kafka.NoTimestamp)
	for i := range b.Entries {
		if b.Entries[i].OffsetDelta != int32(i) {
			b.Repacked = true
			b.Entries[i].OffsetDelta = int32(i)
		}
		greatest = max(greatest, b.FirstTimestamp+b.Entries[i].TimestampDelta64)
	}
	received := int(b.Attributes & codecBits)
	b.Codec = a.codec(received)
	b.Repacked = b.Repacked || b.Codec != received
	appended := a.k.Value(a.topic, "message.timestamp.type") == "LogAppendTime"
	if appended || greatest != b.MaxTimestamp || b.Repacked {
		b.Attributes &= meaningfulBits // rewriting the header clears unknown bits
	}
	if appended {
		b.Attributes |= logAppendTimeBit
	} else {
		b.MaxTimestamp = greatest
	}
	b.Attributes = b.Attributes&^codecBits | int16(b.Codec)
}
