package record

import (
	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// StreamsGroupMemberMetadata holds a member's self-reported metadata.
type StreamsGroupMemberMetadata struct {
	GroupID  string
	MemberID string
	Value    *StreamsGroupMemberMetadataValue
}

// StreamsGroupMemberMetadataValue is the value of the record.
type StreamsGroupMemberMetadataValue struct {
	InstanceID, RackID   *string
	ClientID, ClientHost string
	RebalanceTimeoutMs   int32
	TopologyEpoch        int32
	// ProcessID is shared by the members that use one state directory.
	ProcessID    string
	UserEndpoint *Endpoint
	ClientTags   []KeyValue
}

// AppendKey implements Record.
func (r *StreamsGroupMemberMetadata) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindStreamsGroupMemberMetadata, r)
}

// AppendValue implements Record.
func (r *StreamsGroupMemberMetadata) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

// StreamsGroup implements Streams.
func (r *StreamsGroupMemberMetadata) StreamsGroup() (id string, tombstone bool) {
	return r.GroupID, r.Value == nil
}

func (r *StreamsGroupMemberMetadata) keyFields(c *fields.Coder) {
	c.Text(&r.GroupID)
	c.Text(&r.MemberID)
}

func (r *StreamsGroupMemberMetadata) newValue() valued {
	r.Value = &StreamsGroupMemberMetadataValue{}
	return r.Value
}

func (v *StreamsGroupMemberMetadataValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	c.NullableText(&v.InstanceID)
	c.NullableText(&v.RackID)
	c.Text(&v.ClientID)
	c.Text(&v.ClientHost)
	fields.Int32(c, &v.RebalanceTimeoutMs)
	fields.Int32(c, &v.TopologyEpoch)
	c.Text(&v.ProcessID)
	nullableEndpoint(c, &v.UserEndpoint)
	fields.Array(c, &v.ClientTags, 3, keyValue)
	c.Tags()
}

// Endpoint is the address at which a member serves interactive queries.
type Endpoint struct {
	Host string
	Port uint16
}

// nullableEndpoint encodes or decodes an untagged nullable structure, which starts with -1 (null)
// or 1.
func nullableEndpoint(c *fields.Coder, endpoint **Endpoint) {
	marker := int8(-1)
	if *endpoint != nil {
		marker = 1
	}
	if fields.Int8(c, &marker); marker < 0 {
		return
	}
	if !c.Writing() {
		*endpoint = &Endpoint{}
	}
	c.Text(&(*endpoint).Host)
	fields.Int16(c, &(*endpoint).Port)
	c.Tags()
}

// TaskIDs lists tasks of one subtopology.
type TaskIDs struct {
	SubtopologyID string
	Partitions    []int32
	// AssignmentEpochs has the member epoch at which each task was assigned. It is set only for the
	// active tasks of a current assignment.
	AssignmentEpochs []kafka.MemberEpoch
}

// Tasks lists a member's tasks by role.
type Tasks struct{ Active, Standby, Warmup []TaskIDs }

func tasksByRole(c *fields.Coder, tasks *Tasks) {
	for _, role := range []*[]TaskIDs{&tasks.Active, &tasks.Standby, &tasks.Warmup} {
		fields.Array(c, role, 3, func(c *fields.Coder, t *TaskIDs) {
			c.Text(&t.SubtopologyID)
			fields.Array(c, &t.Partitions, 4, fields.Int32)
			c.Tags(fields.Tag(0, t.AssignmentEpochs != nil, &t.AssignmentEpochs, epochsOrNull))
		})
	}
}

// StreamsGroupTargetAssignmentMember holds a member's part of the target assignment.
type StreamsGroupTargetAssignmentMember struct {
	GroupID  string
	MemberID string
	Value    *StreamsGroupTargetAssignmentMemberValue
}

// StreamsGroupTargetAssignmentMemberValue is the value of the record.
type StreamsGroupTargetAssignmentMemberValue struct{ Tasks Tasks }

// AppendKey implements Record.
func (r *StreamsGroupTargetAssignmentMember) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindStreamsGroupTargetAssignmentMember, r)
}

// AppendValue implements Record.
func (r *StreamsGroupTargetAssignmentMember) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

// StreamsGroup implements Streams.
func (r *StreamsGroupTargetAssignmentMember) StreamsGroup() (id string, tombstone bool) {
	return r.GroupID, r.Value == nil
}

func (r *StreamsGroupTargetAssignmentMember) keyFields(c *fields.Coder) {
	c.Text(&r.GroupID)
	c.Text(&r.MemberID)
}

func (r *StreamsGroupTargetAssignmentMember) newValue() valued {
	r.Value = &StreamsGroupTargetAssignmentMemberValue{}
	return r.Value
}

func (v *StreamsGroupTargetAssignmentMemberValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	tasksByRole(c, &v.Tasks)
	c.Tags()
}

// StreamsGroupCurrentMemberAssignment holds a member's epoch and the tasks that it owns.
type StreamsGroupCurrentMemberAssignment struct {
	GroupID  string
	MemberID string
	Value    *StreamsGroupCurrentMemberAssignmentValue
}

// StreamsGroupCurrentMemberAssignmentValue is the value of the record.
type StreamsGroupCurrentMemberAssignmentValue struct {
	MemberEpoch, PreviousMemberEpoch kafka.MemberEpoch
	// State is 1 (stable), 2 (unrevoked tasks) or 3 (unreleased tasks).
	State                       int8
	Assigned, PendingRevocation Tasks
}

// AppendKey implements Record.
func (r *StreamsGroupCurrentMemberAssignment) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindStreamsGroupCurrentMemberAssignment, r)
}

// AppendValue implements Record.
func (r *StreamsGroupCurrentMemberAssignment) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

// StreamsGroup implements Streams.
func (r *StreamsGroupCurrentMemberAssignment) StreamsGroup() (id string, tombstone bool) {
	return r.GroupID, r.Value == nil
}

func (r *StreamsGroupCurrentMemberAssignment) keyFields(c *fields.Coder) {
	c.Text(&r.GroupID)
	c.Text(&r.MemberID)
}

func (r *StreamsGroupCurrentMemberAssignment) newValue() valued {
	r.Value = &StreamsGroupCurrentMemberAssignmentValue{}
	return r.Value
}

func (v *StreamsGroupCurrentMemberAssignmentValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	fields.Int32(c, &v.MemberEpoch)
	fields.Int32(c, &v.PreviousMemberEpoch)
	fields.Int8(c, &v.State)
	tasksByRole(c, &v.Assigned)
	tasksByRole(c, &v.PendingRevocation)
	c.Tags()
}
