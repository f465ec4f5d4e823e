package record

import (
	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// Streams is a record of a streams group (KIP-1071).
type Streams interface {
	Record
	// StreamsGroup returns the group ID and whether the record is a tombstone.
	StreamsGroup() (id string, tombstone bool)
}

// The key types of streams groups. Kafka does not use 18.
const (
	kindStreamsGroupMetadata                 kind = 17
	kindStreamsGroupMemberMetadata           kind = 19
	kindStreamsGroupTargetAssignmentMetadata kind = 20
	kindStreamsGroupTargetAssignmentMember   kind = 21
	kindStreamsGroupCurrentMemberAssignment  kind = 22
	kindStreamsGroupTopology                 kind = 23
)

// newStreamsRecord returns an empty record, or nil if k is not a key type of streams groups.
func newStreamsRecord(k kind) keyed {
	switch k {
	case kindStreamsGroupMetadata:
		return &StreamsGroupMetadata{}
	case kindStreamsGroupMemberMetadata:
		return &StreamsGroupMemberMetadata{}
	case kindStreamsGroupTargetAssignmentMetadata:
		return &StreamsGroupTargetAssignmentMetadata{}
	case kindStreamsGroupTargetAssignmentMember:
		return &StreamsGroupTargetAssignmentMember{}
	case kindStreamsGroupCurrentMemberAssignment:
		return &StreamsGroupCurrentMemberAssignment{}
	case kindStreamsGroupTopology:
		return &StreamsGroupTopology{}
	}
	return nil
}

// StreamsGroupMetadata holds the group epoch and the assignment inputs at that epoch.
type StreamsGroupMetadata struct {
	GroupID string
	Value   *StreamsGroupMetadataValue
}

// StreamsGroupMetadataValue is the value of the record.
type StreamsGroupMetadataValue struct {
	Epoch kafka.MemberEpoch
	// MetadataHash is the hash of the metadata of the topology's topics, omitting those that do not
	// exist.
	MetadataHash int64
	// ValidatedTopologyEpoch is -1 while topics are missing or incorrectly partitioned.
	ValidatedTopologyEpoch int32
	LastAssignmentConfigs  []KeyValue
	// StoredDescriptionTopologyEpoch and FailedDescriptionTopologyEpoch are the topology epochs whose
	// descriptions Kafka's plugin has stored and rejected (KIP-1331). They are nil if absent.
	StoredDescriptionTopologyEpoch, FailedDescriptionTopologyEpoch *int32 `json:",omitempty"`
}

// AppendKey implements Record.
func (r *StreamsGroupMetadata) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindStreamsGroupMetadata, r)
}

// AppendValue implements Record.
func (r *StreamsGroupMetadata) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

// StreamsGroup implements Streams.
func (r *StreamsGroupMetadata) StreamsGroup() (id string, tombstone bool) {
	return r.GroupID, r.Value == nil
}

func (r *StreamsGroupMetadata) keyFields(c *fields.Coder) { c.Text(&r.GroupID) }

func (r *StreamsGroupMetadata) newValue() valued {
	r.Value = &StreamsGroupMetadataValue{ValidatedTopologyEpoch: -1}
	return r.Value
}

func (v *StreamsGroupMetadataValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	fields.Int32(c, &v.Epoch)
	fields.Int64(c, &v.MetadataHash)
	c.Tags(fields.Tag(0, v.ValidatedTopologyEpoch != -1, &v.ValidatedTopologyEpoch, fields.Int32),
		fields.Tag(1, v.LastAssignmentConfigs != nil, &v.LastAssignmentConfigs,
			func(c *fields.Coder, pairs *[]KeyValue) { fields.NullableArray(c, pairs, 3, keyValue) }),
		optionalInt32(2, &v.StoredDescriptionTopologyEpoch),
		optionalInt32(3, &v.FailedDescriptionTopologyEpoch))
}

func optionalInt32(tag int, value **int32) fields.Tagged {
	return fields.Tag(tag, *value != nil, value, func(c *fields.Coder, value **int32) {
		if *value == nil {
			*value = new(int32)
		}
		fields.Int32(c, *value)
	})
}

// KeyValue is an assignment setting or a client tag.
type KeyValue struct{ Key, Value string }

func keyValue(c *fields.Coder, pair *KeyValue) {
	c.Text(&pair.Key)
	c.Text(&pair.Value)
	c.Tags()
}

// StreamsGroupTargetAssignmentMetadata holds the group epoch of the target assignment.
type StreamsGroupTargetAssignmentMetadata struct {
	GroupID string
	Value   *StreamsGroupTargetAssignmentMetadataValue
}

// StreamsGroupTargetAssignmentMetadataValue is the value of the record.
type StreamsGroupTargetAssignmentMetadataValue struct {
	AssignmentEpoch kafka.MemberEpoch
	// AssignmentTimestamp is when the assignment was computed, or 0 if unknown.
	AssignmentTimestamp kafka.Timestamp
}

// AppendKey implements Record.
func (r *StreamsGroupTargetAssignmentMetadata) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindStreamsGroupTargetAssignmentMetadata, r)
}

// AppendValue implements Record.
func (r *StreamsGroupTargetAssignmentMetadata) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

// StreamsGroup implements Streams.
func (r *StreamsGroupTargetAssignmentMetadata) StreamsGroup() (id string, tombstone bool) {
	return r.GroupID, r.Value == nil
}

func (r *StreamsGroupTargetAssignmentMetadata) keyFields(c *fields.Coder) { c.Text(&r.GroupID) }

func (r *StreamsGroupTargetAssignmentMetadata) newValue() valued {
	r.Value = &StreamsGroupTargetAssignmentMetadataValue{}
	return r.Value
}

func (v *StreamsGroupTargetAssignmentMetadataValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	fields.Int32(c, &v.AssignmentEpoch)
	c.Tags(fields.Tag(0, v.AssignmentTimestamp != 0, &v.AssignmentTimestamp, fields.Int64))
}
