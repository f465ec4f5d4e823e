package record

import (
	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// ConsumerGroupMemberMetadata stores a member of a consumer group (KIP-848).
type ConsumerGroupMemberMetadata struct {
	GroupID  string
	MemberID string
	Value    *ConsumerGroupMemberMetadataValue
}

// ConsumerGroupMemberMetadataValue is the member's identity and subscription.
type ConsumerGroupMemberMetadataValue struct {
	// InstanceID is nil unless the member is static.
	InstanceID           *string
	RackID               *string
	ClientID             string
	ClientHost           string
	SubscribedTopicNames []string
	// SubscribedTopicRegex uses RE2 syntax. Nil or empty means none.
	SubscribedTopicRegex *string
	RebalanceTimeoutMs   int32
	// ServerAssignor is the requested assignor, or nil for no preference.
	ServerAssignor *string
	// ClassicMemberMetadata is set if the member uses the classic protocol.
	ClassicMemberMetadata *ClassicMemberMetadata
}

// ClassicMemberMetadata holds the JoinGroup parameters of a classic member.
type ClassicMemberMetadata struct {
	SessionTimeoutMs   int32
	SupportedProtocols []ClassicProtocol
}

// ClassicProtocol is an assignor that a classic member supports, with its subscription.
type ClassicProtocol struct {
	Name     string
	Metadata []byte
}

// AppendKey implements Record.
func (r *ConsumerGroupMemberMetadata) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindConsumerGroupMemberMetadata, r)
}

// AppendValue implements Record.
func (r *ConsumerGroupMemberMetadata) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

func (r *ConsumerGroupMemberMetadata) keyFields(c *fields.Coder) {
	c.Text(&r.GroupID)
	c.Text(&r.MemberID)
}

func (r *ConsumerGroupMemberMetadata) newValue() valued {
	r.Value = &ConsumerGroupMemberMetadataValue{}
	return r.Value
}

func (v *ConsumerGroupMemberMetadataValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	c.NullableText(&v.InstanceID)
	c.NullableText(&v.RackID)
	c.Text(&v.ClientID)
	c.Text(&v.ClientHost)
	c.Texts(&v.SubscribedTopicNames)
	c.NullableText(&v.SubscribedTopicRegex)
	fields.Int32(c, &v.RebalanceTimeoutMs)
	c.NullableText(&v.ServerAssignor)
	// Always write the tag, even for null, as Kafka does. If the tag were missing, Kafka would take
	// the member for a classic one: its generated code ignores the schema's "null" default and reads
	// an empty structure. Records from before Kafka 3.8 do lack the tag, and this package reads their
	// members as non-classic.
	c.Tags(fields.Tag(0, true, &v.ClassicMemberMetadata, classicOrNull))
}

func classicOrNull(c *fields.Coder, member **ClassicMemberMetadata) {
	fields.NullableStruct(c, member, func(c *fields.Coder, m *ClassicMemberMetadata) {
		fields.Int32(c, &m.SessionTimeoutMs)
		fields.Array(c, &m.SupportedProtocols, 3, func(c *fields.Coder, p *ClassicProtocol) {
			c.Text(&p.Name)
			c.Blob(&p.Metadata)
			c.Tags()
		})
		c.Tags()
	})
}

// ConsumerGroupTargetAssignmentMember stores a member's target assignment.
type ConsumerGroupTargetAssignmentMember struct {
	GroupID  string
	MemberID string
	Value    *ConsumerGroupTargetAssignmentMemberValue
}

// ConsumerGroupTargetAssignmentMemberValue lists the partitions.
type ConsumerGroupTargetAssignmentMemberValue struct {
	TopicPartitions []TopicPartitions
}

// TopicPartitions lists partitions of one topic.
type TopicPartitions struct {
	TopicID    kafka.TopicID
	Partitions []kafka.Partition
}

// AppendKey implements Record.
func (r *ConsumerGroupTargetAssignmentMember) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindTargetAssignmentMember, r)
}

// AppendValue implements Record.
func (r *ConsumerGroupTargetAssignmentMember) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

func (r *ConsumerGroupTargetAssignmentMember) keyFields(c *fields.Coder) {
	c.Text(&r.GroupID)
	c.Text(&r.MemberID)
}

func (r *ConsumerGroupTargetAssignmentMember) newValue() valued {
	r.Value = &ConsumerGroupTargetAssignmentMemberValue{}
	return r.Value
}

func (v *ConsumerGroupTargetAssignmentMemberValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	fields.Array(c, &v.TopicPartitions, 18, func(c *fields.Coder, t *TopicPartitions) {
		fields.UUID(c, &t.TopicID)
		fields.Array(c, &t.Partitions, 4, fields.Int32)
		c.Tags()
	})
	c.Tags()
}

// ConsumerGroupCurrentMemberAssignment stores a member's current assignment.
type ConsumerGroupCurrentMemberAssignment struct {
	GroupID  string
	MemberID string
	Value    *ConsumerGroupCurrentMemberAssignmentValue
}

// ConsumerGroupCurrentMemberAssignmentValue is the member's reconciliation state.
type ConsumerGroupCurrentMemberAssignmentValue struct {
	MemberEpoch kafka.MemberEpoch
	// PreviousMemberEpoch is still accepted from the member, in case the response with MemberEpoch was
	// lost.
	PreviousMemberEpoch kafka.MemberEpoch
	// State is a consumer.MemberState, numbered as in Kafka.
	State                       int8
	AssignedPartitions          []AssignedPartitions
	PartitionsPendingRevocation []AssignedPartitions
}

// AssignedPartitions lists partitions of one topic with their assignment epochs.
type AssignedPartitions struct {
	TopicID    kafka.TopicID
	Partitions []kafka.Partition
	// AssignmentEpochs is parallel to Partitions, or nil in older records. It fences offset commits
	// that the member sent before the partition was last assigned to it.
	AssignmentEpochs []kafka.MemberEpoch
}

// AppendKey implements Record.
func (r *ConsumerGroupCurrentMemberAssignment) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindCurrentMemberAssignment, r)
}

// AppendValue implements Record.
func (r *ConsumerGroupCurrentMemberAssignment) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

func (r *ConsumerGroupCurrentMemberAssignment) keyFields(c *fields.Coder) {
	c.Text(&r.GroupID)
	c.Text(&r.MemberID)
}

func (r *ConsumerGroupCurrentMemberAssignment) newValue() valued {
	r.Value = &ConsumerGroupCurrentMemberAssignmentValue{}
	return r.Value
}

func (v *ConsumerGroupCurrentMemberAssignmentValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	fields.Int32(c, &v.MemberEpoch)
	fields.Int32(c, &v.PreviousMemberEpoch)
	fields.Int8(c, &v.State)
	assigned(c, &v.AssignedPartitions)
	assigned(c, &v.PartitionsPendingRevocation)
	c.Tags()
}

func assigned(c *fields.Coder, partitions *[]AssignedPartitions) {
	fields.Array(c, partitions, 18, func(c *fields.Coder, t *AssignedPartitions) {
		fields.UUID(c, &t.TopicID)
		fields.Array(c, &t.Partitions, 4, fields.Int32)
		c.Tags(fields.Tag(0, t.AssignmentEpochs != nil, &t.AssignmentEpochs, epochsOrNull))
	})
}

func epochsOrNull(c *fields.Coder, epochs *[]kafka.MemberEpoch) {
	fields.NullableArray(c, epochs, 4, fields.Int32)
}
