package batch

import (
	"encoding/binary"

	"odradek/core/kafka"
)

// SetBaseOffset sets the base offset. The CRC does not cover it, so the leader can assign offsets
// without rereading the records.
func (b Batch) SetBaseOffset(offset kafka.Offset) {
	binary.BigEndian.PutUint64(b[baseOffsetAt:], uint64(offset))
}

// SetLeaderEpoch sets the partition leader epoch, which the CRC does not cover (KIP-101).
func (b Batch) SetLeaderEpoch(epoch kafka.LeaderEpoch) {
	binary.BigEndian.PutUint32(b[leaderEpochAt:], uint32(epoch))
}

// SetMaxTimestamp sets the timestamp type and the maximum timestamp. If either changes, it clears
// the unused attribute bits, as Kafka does, and updates the CRC, which must be valid on entry.
func (b Batch) SetMaxTimestamp(timestampType TimestampType, timestamp kafka.Timestamp) {
	if b.TimestampType() == timestampType && b.MaxTimestamp() == timestamp {
		return
	}
	before := b.headerSum()
	attributes := b.Attributes() & knownFlags &^ logAppendTimeFlag
	if timestampType == LogAppendTime {
		attributes |= logAppendTimeFlag
	}
	binary.BigEndian.PutUint16(b[attributesAt:], uint16(attributes))
	binary.BigEndian.PutUint64(b[maxTimestampAt:], uint64(timestamp))
	b.reseal(before)
}

// ClearProducer makes the batch one of a producer that is neither idempotent nor transactional. A
// control batch must have no records.
func (b Batch) ClearProducer() {
	h := b.header()
	h.attributes &^= transactionalFlag | controlFlag
	h.producerID, h.producerEpoch = kafka.NoProducerID, kafka.NoProducerEpoch
	h.baseSequence = kafka.NoSequence
	assemble(h, b)
}
