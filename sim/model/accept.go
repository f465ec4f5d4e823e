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

// Which bytes a partition takes from a client. The questions are Kafka's, in its order:
//
//	whole      is there a batch, of format 2, and nothing whole behind it?     INVALID_RECORD
//	           is its length impossible, or its format unknown?                CORRUPT_MESSAGE
//	           is it zstd, in a Produce before version 7?          UNSUPPORTED_COMPRESSION_TYPE
//	place      does it count from offset 0?                                    INVALID_RECORD
//	           is it larger than max.message.bytes?                         MESSAGE_TOO_LARGE
//	checksum   is the CRC right?                                               CORRUPT_MESSAGE
//	header     do its counts agree; is it no control batch; has a producer a sequence?
//	                                                                           INVALID_RECORD
//	records    are they what the header says?                                  INVALID_RECORD
//	           has each a key, if the topic is compacted?                      INVALID_RECORD
//	           is each of them within the topic's bounds of time?           INVALID_TIMESTAMP
//	entry      is it in its producer's transaction? See transactionentry.go.
//	segment    is it larger than segment.bytes?                       RECORD_LIST_TOO_LARGE

// verdict is what becomes of a client's bytes: a batch, or a code with what is told besides.
type verdict struct {
	batch   *Batch
	code    kafka.ErrorCode
	message string
	records []kmsg.ProduceResponseTopicPartitionErrorRecord
	// outright is set if the log was not even asked.
	outright bool
}

// accept decides about the bytes, and puts the batch into the form in which the topic keeps it.
func (w *appending) accept(records []byte) verdict {
	size, v := onlyBatch(records, w.version)
	if v.code != kafka.None {
		v.outright = true
		return v
	}
	b := &Batch{Whole: records[:size]}
	if err := b.ReadFrom(b.Whole); err != nil {
		return verdict{code: kafka.ErrCorruptMessage, outright: true}
	}
	if code := w.checkHeader(b); code != kafka.None {
		return verdict{code: code}
	}
	entries, ok := unpack(&b.RecordBatch)
	if !ok {
		return verdict{code: kafka.ErrInvalidRecord}
	}
	b.Entries = entries
	if v := w.checkRecords(b); v.code != kafka.None {
		return v
	}
	w.adapt(b)
	if w.tooLargeAnew(b) {
		return w.refuseAnew()
	}
	if b.Attributes&transactionalBit != 0 {
		if v := w.enter(b); v.code != kafka.None {
			return v
		}
	}
	if int64(size) > w.k.Number(w.topic, "segment.bytes") {
		return verdict{code: kafka.ErrRecordListTooLarge}
	}
	return verdict{batch: b}
}

// onlyBatch finds the one batch that the bytes have to be. Part of another one behind it does no
// harm.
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
	v.message = "" // that of the first batch only is told
	return size, v
}

// firstBatch is the size of the first batch of any format, 0 if it is not whole.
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

// checkHeader asks what can be answered without the records.
func (w *appending) checkHeader(b *Batch) kafka.ErrorCode {
	switch {
	case b.FirstOffset != 0:
		return kafka.ErrInvalidRecord
	case int64(len(b.Whole)) > w.k.Number(w.topic, "max.message.bytes"):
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

// checkRecords asks of each record whether the topic takes it. One wrong time decides what the
// batch is refused for.
func (w *appending) checkRecords(b *Batch) (v verdict) {
	appended := w.k.Value(w.topic, "message.timestamp.type") == "LogAppendTime"
	now := w.now(b)
	for i := range b.Entries {
		r := &b.Entries[i]
		wrong, code := "", kafka.ErrInvalidTimestamp
		switch {
		case w.lacksKey(r):
			code = kafka.ErrInvalidRecord
			wrong = fmt.Sprintf("Compacted topic cannot accept message without key in topic partition "+
				"%s-%d", w.topic.Name, w.at.Number)
		case b.Attributes&logAppendTimeBit != 0:
			wrong = w.markedAppended(b, r)
		case !appended && w.outOfTime(b.timeOf(r), now):
			wrong = fmt.Sprintf("Timestamp %d of message with offset %d is out of range. "+
				"The timestamp should be within [%d, %d]", b.timeOf(r), r.OffsetDelta,
				int64(now)-w.before(), int64(now)+w.after())
		default:
			continue
		}
		v.records = append(v.records, recordError(i, wrong))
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

// lacksKey reports whether a record can't be in the topic, as nothing says what it would replace.
func (w *appending) lacksKey(r *kmsg.Record) bool {
	return r.Key == nil && strings.Contains(w.k.Value(w.topic, "cleanup.policy"), "compact")
}

func recordError(index int, message string) kmsg.ProduceResponseTopicPartitionErrorRecord {
	e := kmsg.NewProduceResponseTopicPartitionErrorRecord()
	e.RelativeOffset, e.ErrorMessage = int32(index), &message
	return e
}

// summary is the message about a batch whose records have errors.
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

// markedAppended is the message about a record whose batch says that the broker gave the time.
// It names the class with which Kafka reads records: another one where it skips their contents.
func (w *appending) markedAppended(b *Batch, r *kmsg.Record) string {
	class, keyBytes, valueBytes := "DefaultRecord", len(r.Key), len(r.Value)
	if codec := int(b.Attributes & codecBits); codec != 0 && w.codec(codec) == codec {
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

func (w *appending) before() int64 { return w.k.Number(w.topic, "message.timestamp.before.max.ms") }
func (w *appending) after() int64  { return w.k.Number(w.topic, "message.timestamp.after.max.ms") }

// outOfTime reports whether a record is too old or too new for the topic. No time is fine.
func (w *appending) outOfTime(at, now kafka.Timestamp) bool {
	return at != kafka.NoTimestamp && (int64(now-at) > w.before() || int64(at-now) > w.after())
}

// now is what the broker's clock said when it looked at a batch. A refusal tells; otherwise it is
// the first moment for which the answer is right, if there is one. Of a request without an answer
// it is the first at which the batch is taken: one that is refused changes nothing.
func (w *appending) now(b *Batch) kafka.Timestamp {
	at, until := w.x.WallFrom, w.x.WallUntil
	if !w.answered {
		until = max(until, w.k.Peak)
	} else if told, ok := toldNow(w.seen, w.after()); ok && told >= at && told <= until {
		return told
	} else if kafka.ErrorCode(w.seen.ErrorCode) == kafka.ErrInvalidTimestamp {
		// Older versions do not tell: a record was too old at last, or too new at first.
		for _, moment := range []kafka.Timestamp{until, at} {
			if w.refuses(b, moment) {
				return moment
			}
		}
	}
	for i := range b.Entries {
		if sent := b.timeOf(&b.Entries[i]); sent != kafka.NoTimestamp {
			at = max(at, sent-kafka.Timestamp(w.after()))
		}
	}
	return min(at, until)
}

// refuses reports whether a record of the batch is refused for its time at a moment. Nobody looks
// at the time of one that lacks its key.
func (w *appending) refuses(b *Batch, now kafka.Timestamp) bool {
	return slices.ContainsFunc(b.Entries, func(r kmsg.Record) bool {
		return !w.lacksKey(&r) && w.outOfTime(b.timeOf(&r), now)
	})
}

// toldNow reads the broker's time from the message about a record that is out of time.
func toldNow(seen *produced, after int64) (kafka.Timestamp, bool) {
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

// codec is the one in which the topic keeps a batch that came with another.
func (w *appending) codec(came int) int {
	switch w.k.Value(w.topic, "compression.type") {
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
	return came
}

// adapt puts a batch into the form that the topic keeps: with its codec, with records that count
// from 0, with the greatest timestamp that its records really have, or with the broker's time.
func (w *appending) adapt(b *Batch) {
	greatest := int64(kafka.NoTimestamp)
	for i := range b.Entries {
		if b.Entries[i].OffsetDelta != int32(i) {
			b.Repacked = true
			b.Entries[i].OffsetDelta = int32(i)
		}
		greatest = max(greatest, b.FirstTimestamp+b.Entries[i].TimestampDelta64)
	}
	came := int(b.Attributes & codecBits)
	b.Codec = w.codec(came)
	b.Repacked = b.Repacked || b.Codec != came
	appended := w.k.Value(w.topic, "message.timestamp.type") == "LogAppendTime"
	if appended || greatest != b.MaxTimestamp || b.Repacked {
		b.Attributes &= meaningfulBits // who writes the header anew knows no others
	}
	if appended {
		b.Attributes |= logAppendTimeBit
	} else {
		b.MaxTimestamp = greatest
	}
	b.Attributes = b.Attributes&^codecBits | int16(b.Codec)
}
