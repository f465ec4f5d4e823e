package batch

import (
	"encoding/binary"
	"fmt"

	"odradek/core/kafka"
)

// Validate checks the records that a client produced to one partition, and returns the batch to
// append. All client data passes through it before reaching a log.
// A false record count or an undecodable payload would block every consumer of the partition.
//
// records must be exactly one v2 batch. As in Kafka, an incomplete trailing batch is dropped and
// every record is checked. A valid batch is normally returned as is, without allocating; if it is
// uncompressed, its records are checked in the same pass as the CRC. Setting the batch's timestamp,
// as under LogAppendTime, modifies the caller's bytes in place. The batch is rebuilt if the topic
// requires another codec or the offsets have gaps. The records of a batch that r trusts are not
// read at all; see Rules.Trusts.
//
// Errors use Kafka's codes:
//
//	INVALID_RECORD                no batch, more than one, another format; base
//	                              offset not 0; inconsistent counts; a control
//	                              batch; a producer without a sequence; malformed
//	                              records; a compressed record above
//	                              RecordBytesMax; no key in a compacted topic
//	                              (with RecordErrors)
//	CORRUPT_MESSAGE               invalid length or CRC
//	MESSAGE_TOO_LARGE             more than MaxMessageBytes, or decompresses to
//	                              more than DecompressedMax
//	UNSUPPORTED_COMPRESSION_TYPE  zstd before Produce version 7; unknown codec
//	INVALID_TIMESTAMP             out of bounds, or marked LogAppendTime by the
//	                              client (with RecordErrors)
//
// Differences from Kafka:
//   - Offset gaps are closed by rebuilding the batch. Kafka stores the gaps in an uncompressed
//     batch, and fails a compressed one with UNKNOWN_SERVER_ERROR unless it recompresses it anyway.
//   - A batch marked LogAppendTime by the client is always rejected. Kafka clears the flag and
//     accepts the batch if the topic uses CreateTime.
//   - A compressed record whose length does not match its fields is rejected. Kafka stores it, and
//     consumers fail on it.
//   - An LZ4 frame that declares a wrong content size is rejected. Kafka stores it.
//   - Undecompressable records get INVALID_RECORD, and unknown codecs get
//     UNSUPPORTED_COMPRESSION_TYPE. Kafka returns UNKNOWN_SERVER_ERROR for both.
//
// validate_kafka_test.go checks this list against results recorded from Kafka.
//
// Source: Kafka 4.4, ProduceRequest, UnifiedLog and LogValidator; KIP-467.
func Validate(records []byte, r *Rules) (v Verdict) {
	v.Validate(records, r)
	return v
}

// Validate is like the function Validate, but fills in v, which must be zero, to avoid a copy.
func (v *Verdict) Validate(records []byte, r *Rules) {
	v.LogAppendTime = kafka.NoTimestamp
	b, f := singleBatch(records, r.ProduceVersion)
	if f.code != kafka.None {
		v.reject(f)
		v.Outright, v.Message = true, framingMessage(records)
		return
	}
	if f = checkOffsetAndSize(b, r); f.code != kafka.None {
		v.reject(f)
		return
	}
	var s scanner
	var sum uint32
	if b.Codec() == Uncompressed {
		s.begin(b, b.RecordBytes())
		sum = b.checksumAndScan(&s)
	} else {
		sum = b.checksum()
	}
	if f = checkHeader(b, sum); f.code != kafka.None {
		v.reject(f)
		return
	}
	if r.Trusts(b) {
		v.validateTrusted(b, r)
		return
	}
	v.validateRecords(b, &s, r.Compression.target(b.Codec()), r)
}

// fault is a reason to reject a whole batch. The zero value means no error.
type fault struct {
	code   kafka.ErrorCode
	reason string
}

func (v *Verdict) reject(f fault) { v.Error, v.Reason = f.code, f.reason }

// accept records b as the batch to append. Under LogAppendTime it sets b's timestamp to r.Now.
func (v *Verdict) accept(b Batch, r *Rules) {
	v.Batch = b
	if r.TimestampType == LogAppendTime {
		b.SetMaxTimestamp(LogAppendTime, r.Now)
		v.LogAppendTime = r.Now
	}
}

// singleBatch returns the batch in records, which must contain exactly one.
func singleBatch(records []byte, version int16) (Batch, fault) {
	size, code := firstSize(records)
	switch {
	case code != kafka.None:
		return nil, fault{code, "the first batch has an invalid length or magic"}
	case size == 0:
		return nil, fault{kafka.ErrInvalidRecord, "there is no complete batch"}
	case records[magicAt] != MagicV2:
		return nil, fault{kafka.ErrInvalidRecord, "the batch is not in message format v2"}
	case size < HeaderSize:
		return nil, fault{kafka.ErrCorruptMessage, "the batch is shorter than its header"}
	}
	b, rest := Batch(records[:size:size]), records[size:]
	if version < ZstdVersionMin && b.Codec() == Zstd {
		return nil, fault{kafka.ErrUnsupportedCompressionType,
			"zstd needs a newer version of Produce"}
	}
	switch size, code := firstSize(rest); {
	case code != kafka.None:
		return nil, fault{code, "the second batch has an invalid length or magic"}
	case size != 0:
		return nil, fault{kafka.ErrInvalidRecord, "there is more than one batch"}
	}
	return b, fault{}
}

// legacySizeMin is the smallest valid length field in any message format. A smaller value means
// corruption, not an incomplete batch.
const legacySizeMin = 14

// firstSize returns the size of the first batch in b, or 0 if that batch is incomplete. It accepts
// message formats 0 to 2, so that the caller can distinguish an old format from corrupt data.
func firstSize(b []byte) (int, kafka.ErrorCode) {
	if len(b) < PrefixSize {
		return 0, kafka.None
	}
	length := int64(int32(binary.BigEndian.Uint32(b[lengthAt:])))
	if length < legacySizeMin {
		return 0, kafka.ErrCorruptMessage
	}
	if len(b) <= magicAt {
		return 0, kafka.None
	}
	if b[magicAt] > MagicV2 {
		return 0, kafka.ErrCorruptMessage
	}
	if PrefixSize+length > int64(len(b)) {
		return 0, kafka.None
	}
	return int(PrefixSize + length), kafka.None
}

// framingMessage returns Kafka's error message if the first batch has an invalid length or magic,
// and "" otherwise.
func framingMessage(b []byte) string {
	if _, code := firstSize(b); code == kafka.None {
		return ""
	}
	length := int32(binary.BigEndian.Uint32(b[lengthAt:]))
	if length < legacySizeMin {
		return fmt.Sprintf("Record size %d is less than the minimum record overhead (%d)",
			length, legacySizeMin)
	}
	return fmt.Sprintf("Invalid magic found in record: %d", int8(b[magicAt]))
}

// checkOffsetAndSize runs the checks that precede the CRC check.
func checkOffsetAndSize(b Batch, r *Rules) fault {
	switch {
	case b.BaseOffset() != 0:
		return fault{kafka.ErrInvalidRecord, "a client's base offset is not 0"}
	case len(b) > r.MaxMessageBytes:
		return fault{kafka.ErrMessageTooLarge, "the batch is larger than max.message.bytes"}
	}
	return fault{}
}

// checkHeader validates the header in the same order as Kafka. sum is the computed CRC.
func checkHeader(b Batch, sum uint32) fault {
	switch {
	case sum != b.CRC():
		return fault{kafka.ErrCorruptMessage, "the CRC does not match"}
	case !b.Codec().Valid():
		return fault{kafka.ErrUnsupportedCompressionType, "the compression codec is unknown"}
	}
	count, delta := b.RecordCount(), b.LastOffsetDelta()
	switch {
	case delta < 0 || count <= 0 || int64(count) != int64(delta)+1:
		return fault{kafka.ErrInvalidRecord, "the record count contradicts the last offset"}
	case b.IsControl():
		return fault{kafka.ErrInvalidRecord, "a client may not write control records"}
	case b.ProducerID() > kafka.NoProducerID && b.BaseSequence() < 0:
		return fault{kafka.ErrInvalidRecord, "a producer's batch has no sequence"}
	}
	return fault{}
}

// timestampOutOfRange reports whether a record's timestamp is outside the topic's bounds. For
// extreme timestamps the subtraction overflows; this is deliberate, to match Kafka.
func (r *Rules) timestampOutOfRange(timestamp kafka.Timestamp) bool {
	if timestamp == kafka.NoTimestamp {
		return false
	}
	age := int64(r.Now - timestamp)
	return age > r.BeforeMaxMs || -age > r.AfterMaxMs
}

// ValidationWork estimates from the header how many microseconds Validate needs for the batch,
// which must have at least HeaderSize bytes. The estimate is too low for a batch with an unusually
// high compression ratio; see Rules.AtOnce.
func (b Batch) ValidationWork() int {
	// These rates are in compressed bytes per microsecond. They are below those of
	// BenchmarkValidateEvents, to allow for a slower CPU.
	rate := 1024
	switch b.Codec() {
	case Gzip, Zstd:
		rate = 128
	case Snappy, LZ4:
		rate = 256
	}
	return len(b)/rate + 1
}
