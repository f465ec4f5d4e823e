package batch

import (
	"math"

	"odradek/core/kafka"
)

// With Rules.HeaderOnly, Validate accepts a compressed batch without decompressing it. A log can
// then hold a malformed batch: one whose CRC and header are valid, but whose records cannot be
// decoded or contradict the header. Every replica has the same bytes, so this is not corruption,
// and no repair can help. Code that decodes the records of a client's topic must get past such a
// batch in bounded memory: see Batch.Locate, Batch.Outlines and Limits.SkipAbove.

// recordBytesUnlimited is the default and highest value of max.decompressed.message.bytes.
const recordBytesUnlimited = math.MaxInt32 - 8

// Trusts reports whether Validate checks only the CRC and header of b, which must have at least
// HeaderSize bytes. The result does not depend on r.Now.
func (r *Rules) Trusts(b Batch) bool {
	return r.HeaderOnly && b.Codec() != Uncompressed && !r.needsRecords() && r.headerSuffices(b)
}

// needsRecords reports whether the topic has a setting that concerns each record.
func (r *Rules) needsRecords() bool {
	recompresses := r.Compression != ProducerCompression
	limitsSize := r.RecordBytesMax > 0 && r.RecordBytesMax < recordBytesUnlimited
	// The header lacks the oldest timestamp.
	limitsAge := r.TimestampType == CreateTime && r.BeforeMaxMs != math.MaxInt64
	return r.CompactedTopic || recompresses || limitsSize || limitsAge
}

// headerSuffices reports whether b's header is plausible, and has all that a log needs.
func (r *Rules) headerSuffices(b Batch) bool {
	if b.TimestampType() == LogAppendTime || b.HasDeleteHorizon() {
		return false // only brokers set these flags
	}
	if int(b.RecordCount()) > len(b.RecordBytes()) {
		// A false count would let a few bytes take billions of offsets, each of which a share group
		// must deliver or dead-letter.
		return false
	}
	if r.TimestampType == LogAppendTime {
		return true
	}
	// Retention and lookups need the maximum timestamp, which some clients leave at -1 or 0.
	return b.MaxTimestamp() > 0 && b.MaxTimestamp() >= b.BaseTimestamp()
}

// validateTrusted finishes Validate for a batch with a valid header that r trusts.
func (v *Verdict) validateTrusted(b Batch, r *Rules) {
	if r.TimestampType == CreateTime && r.timestampOutOfRange(b.MaxTimestamp()) {
		v.reject(fault{kafka.ErrInvalidTimestamp, "the maximum timestamp is out of bounds"})
		v.Message = invalidTimestampMessage
		return
	}
	v.accept(b, r)
}
