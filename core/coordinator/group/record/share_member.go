package record

import (
	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// ShareGroupMemberMetadata stores a member of a share group.
type ShareGroupMemberMetadata struct {
	GroupID  string
	MemberID string
	Value    *ShareGroupMemberMetadataValue
}

// ShareGroupMemberMetadataValue is the member's identity and subscription.
type ShareGroupMemberMetadataValue struct {
	RackID               *string
	ClientID             string
	ClientHost           string
	SubscribedTopicNames []string
}

// ShareGroup implements ShareRecord.
func (r *ShareGroupMemberMetadata) ShareGroup() string { return r.GroupID }

// AppendKey implements Record.
func (r *ShareGroupMemberMetadata) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindShareGroupMemberMetadata, r)
}

// AppendValue implements Record.
func (r *ShareGroupMemberMetadata) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

func (r *ShareGroupMemberMetadata) keyFields(c *fields.Coder) {
	c.Text(&r.GroupID)
	c.Text(&r.MemberID)
}

func (r *ShareGroupMemberMetadata) newValue() valued {
	r.Value = &ShareGroupMemberMetadataValue{}
	return r.Value
}

func (v *ShareGroupMemberMetadataValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	c.NullableText(&v.RackID)
	c.Text(&v.ClientID)
	c.Text(&v.ClientHost)
	c.Texts(&v.SubscribedTopicNames)
	c.Tags()
}

// ShareGroupTargetAssignmentMember stores a member's target assignment.
type ShareGroupTargetAssignmentMember struct {
	GroupID  string
	MemberID string
	Value    *ShareGroupTargetAssignmentMemberValue
}

// ShareGroupTargetAssignmentMemberValue has the same layout as for consumer groups.
type ShareGroupTargetAssignmentMemberValue = ConsumerGroupTargetAssignmentMemberValue

// ShareGroup implements ShareRecord.
func (r *ShareGroupTargetAssignmentMember) ShareGroup() string { return r.GroupID }

// AppendKey implements Record.
func (r *ShareGroupTargetAssignmentMember) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindShareGroupTargetAssignmentMember, r)
}

// AppendValue implements Record.
func (r *ShareGroupTargetAssignmentMember) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

func (r *ShareGroupTargetAssignmentMember) keyFields(c *fields.Coder) {
	c.Text(&r.GroupID)
	c.Text(&r.MemberID)
}

func (r *ShareGroupTargetAssignmentMember) newValue() valued {
	r.Value = &ShareGroupTargetAssignmentMemberValue{}
	return r.Value
}

// ShareGroupCurrentMemberAssignment stores the assignment that was last sent to a member.
type ShareGroupCurrentMemberAssignment struct {
	GroupID  string
	MemberID string
	Value    *ShareGroupCurrentMemberAssignmentValue
}

// ShareGroupCurrentMemberAssignmentValue is the member's epoch and partitions.
type ShareGroupCurrentMemberAssignmentValue struct {
	MemberEpoch kafka.MemberEpoch
	// PreviousMemberEpoch is still accepted from the member, in case the response with MemberEpoch was
	// lost.
	PreviousMemberEpoch kafka.MemberEpoch
	// State is always 0 (stable), because share groups have no revocation phase.
	State              int8
	AssignedPartitions []TopicPartitions
}

// ShareGroup implements ShareRecord.
func (r *ShareGroupCurrentMemberAssignment) ShareGroup() string { return r.GroupID }

// AppendKey implements Record.
func (r *ShareGroupCurrentMemberAssignment) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindShareGroupCurrentMemberAssignment, r)
}

// AppendValue implements Record.
func (r *ShareGroupCurrentMemberAssignment) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

func (r *ShareGroupCurrentMemberAssignment) keyFields(c *fields.Coder) {
	c.Text(&r.GroupID)
	c.Text(&r.MemberID)
}

func (r *ShareGroupCurrentMemberAssignment) newValue() valued {
	r.Value = &ShareGroupCurrentMemberAssignmentValue{}
	return r.Value
}

func (v *ShareGroupCurrentMemberAssignmentValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	fields.Int32(c, &v.MemberEpoch)
	fields.Int32(c, &v.PreviousMemberEpoch)
	fields.Int8(c, &v.State)
	fields.Array(c, &v.AssignedPartitions, 18, func(c *fields.Coder, t *TopicPartitions) {
		fields.UUID(c, &t.TopicID)
		fields.Array(c, &t.Partitions, 4, fields.Int32)
		c.Tags()
	})
	c.Tags()
}
