package record

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"

	"odradek/core/coordinator"
	"odradek/core/wire"
	"odradek/core/wire/schema"
)

// ErrUnknown is returned for a record whose key type this broker does not know. The record stays
// in the log and is otherwise ignored.
var ErrUnknown = errors.New("unknown record type")

// ErrMalformed is wrapped by the error for a record that cannot be read.
var ErrMalformed = errors.New("malformed __consumer_offsets record")

// StringBytesMax is the longest string that a record can hold, in bytes. Whoever makes a record
// of what a client sent checks first.
const StringBytesMax = wire.TextBytesMax

// Record is one record of __consumer_offsets. Every kind is a struct with the key's fields
// and Value, a pointer: nil is a tombstone. A Record is a pointer to one of these structs.
// The key begins with the kind as an int16.
type Record = coordinator.Record

// keyed is what the kinds have in common: each states the layout of its key once, for
// reading and for writing.
type keyed interface {
	Record
	keyFields(c *schema.Coder)
	// newValue gives the record an empty value and returns it.
	newValue() valued
}

// valued is the value of a kind.
type valued interface {
	fields(c *schema.Coder, version int16)
}

// kind is the type of a record: the first two bytes of its key.
type kind int16

// The kinds, as Kafka numbers them. Those between and above are of share and streams
// groups.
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

// newRecord returns an empty record of a kind and the newest version of its value, nil
// when there is no such kind.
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

// Parse reads a record. A nil value is a tombstone's. The record shares no memory with
// the bytes. The errors are ErrUnknown, after which the log can be read on, and
// ErrMalformed. As Kafka does, it ignores what stands behind the last field.
func Parse(key, value []byte) (Record, error) {
	c := schema.Reader(key)
	var k kind
	schema.Int16(&c, &k)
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
	c = schema.Reader(value)
	var version int16
	schema.Int16(&c, &version)
	if c.Err() != nil || version < 0 || version > versionMax {
		return nil, fmt.Errorf("%w: value of type %d has version %d, want 0 to %d",
			ErrMalformed, k, version, versionMax)
	}
	record.newValue().fields(&c, version)
	if c.Err() != nil {
		return nil, fmt.Errorf("%w: value of type %d, version %d: %w", ErrMalformed, k, version, c.Err())
	}
	return record, nil
}

// appendKey appends a record's key. No kind's key is in the compact encoding.
func appendKey(dst []byte, k kind, record keyed) []byte {
	c := schema.Writer(binary.BigEndian.AppendUint16(dst, uint16(k)))
	record.keyFields(&c)
	return c.Bytes()
}

// appendValue appends a value in a version.
func appendValue(dst []byte, version int16, value valued) []byte {
	c := schema.Writer(binary.BigEndian.AppendUint16(dst, uint16(version)))
	value.fields(&c, version)
	return c.Bytes()
}
