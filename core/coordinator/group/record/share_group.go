package record

import (
	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// ShareRecord is a record of a share group (KIP-932).
type ShareRecord interface {
	Record
	// ShareGroup returns the group ID.
	ShareGroup() string
}

// The record types of share groups.
const (
	kindShareGroupMemberMetadata           kind = 10
	kindShareGroupMetadata                 kind = 11
	kindShareGroupTargetAssignmentMetadata kind = 12
	kindShareGroupTargetAssignmentMember   kind = 13
	kindShareGroupCurrentMemberAssignment  kind = 14
	kindShareGroupStatePartitionMetadata   kind = 15
)

// newShareRecord returns an empty record, or nil if k is not a share group record type.
func newShareRecord(k kind) keyed {
	switch k {
	case kindShareGroupMemberMetadata:
		return &ShareGroupMemberMetadata{}
	case kindShareGroupMetadata:
		return &ShareGroupMetadata{}
	case kindShareGroupTargetAssignmentMetadata:
		return &ShareGroupTargetAssignmentMetadata{}
	case kindShareGroupTargetAssignmentMember:
		return &ShareGroupTargetAssignmentMember{}
	case kindShareGroupCurrentMemberAssignment:
		return &ShareGroupCurrentMemberAssignment{}
	case kindShareGroupStatePartitionMetadata:
		return &ShareGroupStatePartitionMetadata{}
	}
	return nil
}

// ShareGroupMetadata stores the group epoch.
type ShareGroupMetadata struct {
	GroupID string
	Value   *ShareGroupMetadataValue
}

// ShareGroupMetadataValue is the epoch and the hash of the subscribed topics at that epoch.
type ShareGroupMetadataValue struct {
	Epoch        kafka.MemberEpoch
	MetadataHash int64
}

// ShareGroup implements ShareRecord.
func (r *ShareGroupMetadata) ShareGroup() string { return r.GroupID }

// AppendKey implements Record.
func (r *ShareGroupMetadata) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindShareGroupMetadata, r)
}

// AppendValue implements Record.
func (r *ShareGroupMetadata) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

func (r *ShareGroupMetadata) keyFields(c *fields.Coder) { c.Text(&r.GroupID) }

func (r *ShareGroupMetadata) newValue() valued {
	r.Value = &ShareGroupMetadataValue{}
	return r.Value
}

func (v *ShareGroupMetadataValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	fields.Int32(c, &v.Epoch)
	fields.Int64(c, &v.MetadataHash)
	c.Tags()
}

// ShareGroupTargetAssignmentMetadata stores the epoch of the target assignment.
type ShareGroupTargetAssignmentMetadata struct {
	GroupID string
	Value   *ShareGroupTargetAssignmentMetadataValue
}

// ShareGroupTargetAssignmentMetadataValue has the same layout as for consumer groups.
type ShareGroupTargetAssignmentMetadataValue = ConsumerGroupTargetAssignmentMetadataValue

// ShareGroup implements ShareRecord.
func (r *ShareGroupTargetAssignmentMetadata) ShareGroup() string { return r.GroupID }

// AppendKey implements Record.
func (r *ShareGroupTargetAssignmentMetadata) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindShareGroupTargetAssignmentMetadata, r)
}

// AppendValue implements Record.
func (r *ShareGroupTargetAssignmentMetadata) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

func (r *ShareGroupTargetAssignmentMetadata) keyFields(c *fields.Coder) { c.Text(&r.GroupID) }

func (r *ShareGroupTargetAssignmentMetadata) newValue() valued {
	r.Value = &ShareGroupTargetAssignmentMetadataValue{}
	return r.Value
}

// ShareGroupStatePartitionMetadata lists the partitions that may have state in
// __share_group_state.
type ShareGroupStatePartitionMetadata struct {
	GroupID string
	Value   *ShareGroupStatePartitionMetadataValue
}

// ShareGroupStatePartitionMetadataValue groups the partitions by whether their state is being
// initialized, is initialized or is being deleted.
type ShareGroupStatePartitionMetadataValue struct {
	InitializingTopics []ShareTopic
	InitializedTopics  []ShareTopic
	// DeletingTopics have no partition lists.
	DeletingTopics []ShareTopic
}

// ShareGroup implements ShareRecord.
func (r *ShareGroupStatePartitionMetadata) ShareGroup() string { return r.GroupID }

// AppendKey implements Record.
func (r *ShareGroupStatePartitionMetadata) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindShareGroupStatePartitionMetadata, r)
}

// AppendValue implements Record.
func (r *ShareGroupStatePartitionMetadata) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

func (r *ShareGroupStatePartitionMetadata) keyFields(c *fields.Coder) { c.Text(&r.GroupID) }

func (r *ShareGroupStatePartitionMetadata) newValue() valued {
	r.Value = &ShareGroupStatePartitionMetadataValue{}
	return r.Value
}

func (v *ShareGroupStatePartitionMetadataValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	fields.Array(c, &v.InitializingTopics, 19, shareTopic)
	fields.Array(c, &v.InitializedTopics, 19, shareTopic)
	fields.Array(c, &v.DeletingTopics, 18, func(c *fields.Coder, t *ShareTopic) {
		fields.UUID(c, &t.TopicID)
		c.Text(&t.TopicName)
		c.Tags()
	})
	c.Tags()
}

// ShareTopic is a topic and some of its partitions.
type ShareTopic struct {
	TopicID    kafka.TopicID
	TopicName  string
	Partitions []kafka.Partition
}

func shareTopic(c *fields.Coder, t *ShareTopic) {
	fields.UUID(c, &t.TopicID)
	c.Text(&t.TopicName)
	fields.Array(c, &t.Partitions, 4, fields.Int32)
	c.Tags()
}
