package record

import (
	"encoding/binary"

	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// OffsetCommit stores a group's committed offset for a partition.
type OffsetCommit struct {
	Group     string
	Topic     string
	Partition kafka.Partition
	// Legacy is set for key type 0, which brokers before 0.9 wrote. Type 0 means the same as type 1.
	// The flag exists so that the record is re-encoded with its original type.
	Legacy bool
	Value  *OffsetCommitValue
}

// OffsetCommitValue is a committed offset with its metadata.
type OffsetCommitValue struct {
	// Offset is the next offset to consume.
	Offset kafka.Offset
	// LeaderEpoch is the epoch of the last consumed record (since version 3, KIP-320), or
	// kafka.NoLeaderEpoch.
	LeaderEpoch kafka.LeaderEpoch
	// Metadata is an opaque string from the client.
	Metadata string
	// CommitTimestamp is from the coordinator's clock or, with OffsetCommit version 1, from the
	// client.
	CommitTimestamp kafka.Timestamp
	// ExpireTimestamp overrides the group's retention, unless it is kafka.NoTimestamp. It is set only
	// if the client requested a retention time (value version 1).
	ExpireTimestamp kafka.Timestamp
	// TopicID is zero if unknown (since version 4, KIP-848; see also appendTopicID).
	TopicID kafka.TopicID
}

// AppendKey implements Record. This is the most frequent record, so it avoids appendKey, whose
// interface call allocates.
func (r *OffsetCommit) AppendKey(dst []byte) []byte {
	k := kindOffsetCommit
	if r.Legacy {
		k = kindLegacyOffsetCommit
	}
	c := fields.Writer(binary.BigEndian.AppendUint16(dst, uint16(k)))
	r.keyFields(&c)
	return c.Bytes()
}

// AppendValue implements Record. It writes version 4, as Kafka has since 4.1, except for legacy
// records and for values with an ExpireTimestamp, which only version 1 can hold.
func (r *OffsetCommit) AppendValue(dst []byte) []byte {
	switch {
	case r.Value == nil:
		return nil
	case r.Legacy:
		return appendValue(dst, 0, r.Value)
	case r.Value.ExpireTimestamp != kafka.NoTimestamp:
		return r.Value.appendTopicID(appendValue(dst, 1, r.Value))
	}
	return appendValue(dst, 4, r.Value)
}

// appendTopicID appends the topic ID to a value of version 1, which has no field for it. Without
// it, a recreated topic could inherit the offset. Kafka ignores trailing bytes.
func (v *OffsetCommitValue) appendTopicID(dst []byte) []byte {
	if v.TopicID.IsZero() {
		return dst
	}
	return append(dst, v.TopicID[:]...)
}

// readTopicID reads what appendTopicID has written, if anything.
func (v *OffsetCommitValue) readTopicID(trailing []byte) {
	if len(trailing) == len(v.TopicID) {
		v.TopicID = kafka.TopicID(trailing)
	}
}

func (r *OffsetCommit) keyFields(c *fields.Coder) {
	c.Text(&r.Group)
	c.Text(&r.Topic)
	fields.Int32(c, &r.Partition)
}

func (r *OffsetCommit) newValue() valued {
	r.Value = &OffsetCommitValue{LeaderEpoch: kafka.NoLeaderEpoch, ExpireTimestamp: kafka.NoTimestamp}
	return r.Value
}

func (v *OffsetCommitValue) fields(c *fields.Coder, version int16) {
	c.Compact = version >= 4
	fields.Int64(c, &v.Offset)
	if version >= 3 {
		fields.Int32(c, &v.LeaderEpoch)
	}
	c.Text(&v.Metadata)
	fields.Int64(c, &v.CommitTimestamp)
	if version == 1 {
		fields.Int64(c, &v.ExpireTimestamp)
	}
	c.Tags(fields.Tag(0, !v.TopicID.IsZero(), &v.TopicID, fields.UUID))
}
