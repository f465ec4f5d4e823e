package batch

import (
	"encoding/binary"

	"odradek/core/kafka"
)

// HeaderSize is the size of a batch without its records, in bytes.
const HeaderSize = 61

// PrefixSize is the size of the base offset and length fields, which the length excludes.
const PrefixSize = 12

// MagicV2 is the only supported message format. Kafka 4.0 removed formats 0 and 1 (KIP-724).
const MagicV2 = 2

// Byte positions of the header fields. See doc.go for the layout.
const (
	baseOffsetAt      = 0
	lengthAt          = 8
	leaderEpochAt     = 12
	magicAt           = 16
	crcAt             = 17
	attributesAt      = 21
	lastOffsetDeltaAt = 23
	baseTimestampAt   = 27
	maxTimestampAt    = 35
	producerIDAt      = 43
	producerEpochAt   = 51
	baseSequenceAt    = 53
	recordCountAt     = 57
)

// Attribute bits. Bits 7 to 15 are unused: Kafka ignores them, and clears them when it sets a
// timestamp.
//
//	15          7   6         5         4         3          2    0
//	+------------+---------+---------+---------+-----------+------+
//	|   unused   | horizon | control | transac-| timestamp | codec|
//	|            |         |         | tional  | type      |      |
//	+------------+---------+---------+---------+-----------+------+
const (
	codecMask         = 0x07
	logAppendTimeFlag = 0x08
	transactionalFlag = 0x10
	controlFlag       = 0x20
	deleteHorizonFlag = 0x40
	knownFlags        = 0x7f
)

// Attributes are a batch's flags.
type Attributes int16

// Codec returns the compression codec. It may be an unknown one; check Codec.Valid.
func (a Attributes) Codec() Codec { return Codec(a & codecMask) }

// TimestampType returns the batch's timestamp type.
func (a Attributes) TimestampType() TimestampType {
	if a&logAppendTimeFlag != 0 {
		return LogAppendTime
	}
	return CreateTime
}

// TimestampType identifies the clock that set a record's timestamp (KIP-32).
type TimestampType int8

const (
	// CreateTime is the producer's clock: each record has its own timestamp.
	CreateTime TimestampType = 0
	// LogAppendTime is the leader's clock: all records of a batch have the
	// batch's maxTimestamp.
	LogAppendTime TimestampType = 1
)

// Batch is one complete encoded batch, including its 12-byte prefix. It aliases the buffer it came
// from. Accessors do not allocate, and are safe on any Batch returned by Next, which checks that
// the header is complete.
type Batch []byte

// BaseOffset returns the offset of the batch's original first record, which compaction may have
// removed.
func (b Batch) BaseOffset() kafka.Offset {
	return kafka.Offset(binary.BigEndian.Uint64(b[baseOffsetAt:]))
}

// LastOffset returns the offset of the batch's original last record, which compaction may have
// removed.
func (b Batch) LastOffset() kafka.Offset {
	return b.BaseOffset() + kafka.Offset(b.LastOffsetDelta())
}

// NextOffset returns LastOffset + 1.
func (b Batch) NextOffset() kafka.Offset { return b.LastOffset() + 1 }

// LeaderEpoch returns the epoch of the leader that appended the batch.
func (b Batch) LeaderEpoch() kafka.LeaderEpoch {
	return kafka.LeaderEpoch(binary.BigEndian.Uint32(b[leaderEpochAt:]))
}

// Magic returns the message format version.
func (b Batch) Magic() int8 { return int8(b[magicAt]) }

// CRC returns the checksum stored in the header. Check verifies it.
func (b Batch) CRC() uint32 { return binary.BigEndian.Uint32(b[crcAt:]) }

// Attributes returns the batch's flags.
func (b Batch) Attributes() Attributes {
	return Attributes(binary.BigEndian.Uint16(b[attributesAt:]))
}

// Codec returns the compression codec.
func (b Batch) Codec() Codec { return b.Attributes().Codec() }

// TimestampType returns the batch's timestamp type.
func (b Batch) TimestampType() TimestampType { return b.Attributes().TimestampType() }

// IsTransactional reports whether the batch belongs to a transaction.
func (b Batch) IsTransactional() bool { return b.Attributes()&transactionalFlag != 0 }

// IsControl reports whether the batch holds control records, which brokers write and consumers hide
// from the application.
func (b Batch) IsControl() bool { return b.Attributes()&controlFlag != 0 }

// HasDeleteHorizon reports whether baseTimestamp is the time from which
// compaction may drop the batch's tombstones and markers. Source: KIP-534.
func (b Batch) HasDeleteHorizon() bool { return b.Attributes()&deleteHorizonFlag != 0 }

// LastOffsetDelta returns LastOffset - BaseOffset.
func (b Batch) LastOffsetDelta() int32 {
	return int32(binary.BigEndian.Uint32(b[lastOffsetDeltaAt:]))
}

// BaseTimestamp returns the base of the timestamp deltas: the first record's timestamp, or the
// delete horizon if HasDeleteHorizon is true.
func (b Batch) BaseTimestamp() kafka.Timestamp {
	return kafka.Timestamp(binary.BigEndian.Uint64(b[baseTimestampAt:]))
}

// MaxTimestamp returns the header's maximum record timestamp, which under LogAppendTime is the
// leader's append time.
func (b Batch) MaxTimestamp() kafka.Timestamp {
	return kafka.Timestamp(binary.BigEndian.Uint64(b[maxTimestampAt:]))
}

// ProducerID returns the idempotent producer's ID, or kafka.NoProducerID.
func (b Batch) ProducerID() kafka.ProducerID {
	return kafka.ProducerID(binary.BigEndian.Uint64(b[producerIDAt:]))
}

// ProducerEpoch returns the producer's epoch, or kafka.NoProducerEpoch.
func (b Batch) ProducerEpoch() kafka.ProducerEpoch {
	return kafka.ProducerEpoch(binary.BigEndian.Uint16(b[producerEpochAt:]))
}

// BaseSequence returns the first record's sequence number, or kafka.NoSequence.
func (b Batch) BaseSequence() kafka.Sequence {
	return kafka.Sequence(binary.BigEndian.Uint32(b[baseSequenceAt:]))
}

// LastSequence returns the last record's sequence number, or kafka.NoSequence. It wraps around.
func (b Batch) LastSequence() kafka.Sequence {
	base := b.BaseSequence()
	if base == kafka.NoSequence {
		return kafka.NoSequence
	}
	return base.Plus(b.LastOffsetDelta())
}

// RecordCount returns the header's record count, which can be 0 after compaction.
func (b Batch) RecordCount() int32 {
	return int32(binary.BigEndian.Uint32(b[recordCountAt:]))
}

// RecordBytes returns the encoded records, without decompressing them.
func (b Batch) RecordBytes() []byte { return b[HeaderSize:] }
