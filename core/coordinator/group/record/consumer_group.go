package record

import (
	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// ConsumerGroupMetadata stores the epoch of a consumer group (KIP-848).
type ConsumerGroupMetadata struct {
	GroupID string
	Value   *ConsumerGroupMetadataValue
}

// ConsumerGroupMetadataValue is the state of the group as a whole.
type ConsumerGroupMetadataValue struct {
	Epoch kafka.MemberEpoch
	// MetadataHash is the hash of the subscribed topics' metadata, or 0 if not yet set. A new
	// assignment is triggered when the current metadata has a different hash (KIP-1101).
	MetadataHash int64
}

// AppendKey implements Record.
func (r *ConsumerGroupMetadata) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindConsumerGroupMetadata, r)
}

// AppendValue implements Record.
func (r *ConsumerGroupMetadata) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

func (r *ConsumerGroupMetadata) keyFields(c *fields.Coder) { c.Text(&r.GroupID) }

func (r *ConsumerGroupMetadata) newValue() valued {
	r.Value = &ConsumerGroupMetadataValue{}
	return r.Value
}

func (v *ConsumerGroupMetadataValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	fields.Int32(c, &v.Epoch)
	c.Tags(fields.Tag(0, v.MetadataHash != 0, &v.MetadataHash, fields.Int64))
}

// ConsumerGroupPartitionMetadata stores a group's topic metadata, as Kafka did up to 4.0.
// MetadataHash replaced it (KIP-1101), and the coordinator deletes these records.
type ConsumerGroupPartitionMetadata struct {
	GroupID string
	Value   *ConsumerGroupPartitionMetadataValue
}

// ConsumerGroupPartitionMetadataValue lists the topics.
type ConsumerGroupPartitionMetadataValue struct {
	Topics []TopicMetadata
}

// TopicMetadata describes one subscribed topic.
type TopicMetadata struct {
	TopicID           kafka.TopicID
	TopicName         string
	NumPartitions     int32
	PartitionMetadata []PartitionMetadata
}

// PartitionMetadata lists the racks of a partition's replicas.
type PartitionMetadata struct {
	Partition kafka.Partition
	Racks     []string
}

// AppendKey implements Record.
func (r *ConsumerGroupPartitionMetadata) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindConsumerGroupPartitionMetadata, r)
}

// AppendValue implements Record.
func (r *ConsumerGroupPartitionMetadata) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

func (r *ConsumerGroupPartitionMetadata) keyFields(c *fields.Coder) { c.Text(&r.GroupID) }

func (r *ConsumerGroupPartitionMetadata) newValue() valued {
	r.Value = &ConsumerGroupPartitionMetadataValue{}
	return r.Value
}

func (v *ConsumerGroupPartitionMetadataValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	fields.Array(c, &v.Topics, 16, func(c *fields.Coder, t *TopicMetadata) {
		fields.UUID(c, &t.TopicID)
		c.Text(&t.TopicName)
		fields.Int32(c, &t.NumPartitions)
		fields.Array(c, &t.PartitionMetadata, 4, func(c *fields.Coder, p *PartitionMetadata) {
			fields.Int32(c, &p.Partition)
			c.Texts(&p.Racks)
			c.Tags()
		})
		c.Tags()
	})
	c.Tags()
}

// ConsumerGroupTargetAssignmentMetadata stores the group epoch for which the target assignment was
// computed.
type ConsumerGroupTargetAssignmentMetadata struct {
	GroupID string
	Value   *ConsumerGroupTargetAssignmentMetadataValue
}

// ConsumerGroupTargetAssignmentMetadataValue is the state of the target assignment.
type ConsumerGroupTargetAssignmentMetadataValue struct {
	AssignmentEpoch kafka.MemberEpoch
	// AssignmentTimestamp is when the target was computed, or 0 if unknown (KIP-1263).
	AssignmentTimestamp kafka.Timestamp
}

// AppendKey implements Record.
func (r *ConsumerGroupTargetAssignmentMetadata) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindTargetAssignmentMetadata, r)
}

// AppendValue implements Record.
func (r *ConsumerGroupTargetAssignmentMetadata) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

func (r *ConsumerGroupTargetAssignmentMetadata) keyFields(c *fields.Coder) { c.Text(&r.GroupID) }

func (r *ConsumerGroupTargetAssignmentMetadata) newValue() valued {
	r.Value = &ConsumerGroupTargetAssignmentMetadataValue{}
	return r.Value
}

func (v *ConsumerGroupTargetAssignmentMetadataValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	fields.Int32(c, &v.AssignmentEpoch)
	c.Tags(fields.Tag(0, v.AssignmentTimestamp != 0, &v.AssignmentTimestamp, fields.Int64))
}

// ConsumerGroupRegularExpression stores the topics that matched a subscription's regular expression
// when it was resolved.
type ConsumerGroupRegularExpression struct {
	GroupID           string
	RegularExpression string
	Value             *ConsumerGroupRegularExpressionValue
}

// ConsumerGroupRegularExpressionValue is the result of matching the expression against the topics.
type ConsumerGroupRegularExpressionValue struct {
	Topics []string
	// Version is the metadata log offset at which the expression was resolved.
	Version   int64
	Timestamp kafka.Timestamp
}

// AppendKey implements Record.
func (r *ConsumerGroupRegularExpression) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindRegularExpression, r)
}

// AppendValue implements Record.
func (r *ConsumerGroupRegularExpression) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

func (r *ConsumerGroupRegularExpression) keyFields(c *fields.Coder) {
	c.Text(&r.GroupID)
	c.Text(&r.RegularExpression)
}

func (r *ConsumerGroupRegularExpression) newValue() valued {
	r.Value = &ConsumerGroupRegularExpressionValue{}
	return r.Value
}

func (v *ConsumerGroupRegularExpressionValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	c.Texts(&v.Topics)
	fields.Int64(c, &v.Version)
	fields.Int64(c, &v.Timestamp)
	c.Tags()
}
