package record

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"

	"odradek/core/coordinator"
	"odradek/core/wire"
	"odradek/core/wire/fields"
)

// ErrUnknown is returned for a record whose key type this broker does not know. The record stays
// in the log and is otherwise ignored.
var ErrUnknown = errors.New("unknown record type")

// ErrMalformed is wrapped by the error for a record that cannot be read.
var ErrMalformed = errors.New("malformed __consumer_offsets record")

// StringBytesMax is the maximum length of a string in a record, in bytes. Callers must check client
// input against it.
const StringBytesMax = wire.TextBytesMax

// Record is a record of __consumer_offsets. Each record type is a pointer to a struct with the
// key's fields and a Value pointer, which is nil for a tombstone. The encoded key starts with the
// type as an int16.
type Record = coordinator.Record

// keyed is implemented by every record type. keyFields defines the key layout for both reading and
// writing.
type keyed interface {
	Record
	keyFields(c *fields.Coder)
	// newValue gives the record an empty value and returns it.
	newValue() valued
}

// valued is implemented by every record value.
type valued interface {
	fields(c *fields.Coder, version int16)
}

// kind is the type of a record: the first two bytes of its key.
type kind int16

// Record types, numbered as in Kafka. See share_group.go and streams_group.go for the others.
const (
	kindLegacyOffsetCommit             kind = 0
	kindOffsetCommit                   kind = 1
	kindGroupMetadata                  kind = 2
	kindConsumerGroupMetadata          kind = 3
	kindConsumerGroupPartitionMetadata kind = 4
	kindConsumerGroupMemberMetadata    kind = 5
	kindTargetAssignmentMetadata       kind = 6
	kindTargetAssignmentMember         kind = 7
	kindCurrentMemberAssignment        kind = 8
	kindRegularExpression              kind = 16
)

// newRecord returns an empty record of type k and its latest value version. It returns nil for an
// unknown type.
func newRecord(k kind) (record keyed, versionMax int16) {
	switch k {
	case kindLegacyOffsetCommit:
		return &OffsetCommit{Legacy: true}, 0
	case kindOffsetCommit:
		return &OffsetCommit{}, 4
	case kindGroupMetadata:
		return &GroupMetadata{}, 4
	case kindConsumerGroupMetadata:
		return &ConsumerGroupMetadata{}, 0
	case kindConsumerGroupPartitionMetadata:
		return &ConsumerGroupPartitionMetadata{}, 0
	case kindConsumerGroupMemberMetadata:
		return &ConsumerGroupMemberMetadata{}, 0
	case kindTargetAssignmentMetadata:
		return &ConsumerGroupTargetAssignmentMetadata{}, 0
	case kindTargetAssignmentMember:
		return &ConsumerGroupTargetAssignmentMember{}, 0
	case kindCurrentMemberAssignment:
		return &ConsumerGroupCurrentMemberAssignment{}, 0
	case kindRegularExpression:
		return &ConsumerGroupRegularExpression{}, 0
	}
	return cmp.Or(newShareRecord(k), newStreamsRecord(k)), 0
}

// Parse decodes a record, which shares no memory with the arguments. A nil value is a tombstone.
// Errors wrap ErrUnknown, after which replay can continue, or ErrMalformed. As in Kafka, unknown
// trailing bytes are ignored.
func Parse(key, value []byte) (Record, error) {
	c := fields.Reader(key)
	var k kind
	fields.Int16(&c, &k)
	if c.Err() != nil {
		return nil, fmt.Errorf("%w: key has no record type: %w", ErrMalformed, c.Err())
	}
	record, versionMax := newRecord(k)
	if record == nil {
		return nil, fmt.Errorf("%w: %d", ErrUnknown, k)
	}
	record.keyFields(&c)
	if c.Err() != nil {
		return nil, fmt.Errorf("%w: key of type %d: %w", ErrMalformed, k, c.Err())
	}
	if value == nil {
		return record, nil
	}
	c = fields.Reader(value)
	var version int16
	fields.Int16(&c, &version)
	if c.Err() != nil || version < 0 || version > versionMax {
		return nil, fmt.Errorf("%w: value of type %d has version %d, want 0 to %d",
			ErrMalformed, k, version, versionMax)
	}
	record.newValue().fields(&c, version)
	if c.Err() != nil {
		return nil, fmt.Errorf("%w: value of type %d, version %d: %w", ErrMalformed, k, version, c.Err())
	}
	if commit, ok := record.(*OffsetCommit); ok && version == 1 {
		commit.Value.readTopicID(c.Bytes())
	}
	return record, nil
}

// appendKey appends a record's key. Keys never use the compact encoding.
func appendKey(dst []byte, k kind, record keyed) []byte {
	c := fields.Writer(binary.BigEndian.AppendUint16(dst, uint16(k)))
	record.keyFields(&c)
	return c.Bytes()
}

// appendValue appends a value in the given version.
func appendValue(dst []byte, version int16, value valued) []byte {
	c := fields.Writer(binary.BigEndian.AppendUint16(dst, uint16(version)))
	value.fields(&c, version)
	return c.Bytes()
}
