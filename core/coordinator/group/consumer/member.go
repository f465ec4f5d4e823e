package consumer

import (
	"bytes"
	"slices"

	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// MemberState is a member's reconciliation state. The values are persisted. Source: Kafka,
// MemberState.
type MemberState int8

// The states of a member.
const (
	// Stable means that the member owns its whole target for its epoch.
	Stable MemberState = 0
	// UnrevokedPartitions means that the member must revoke partitions before its epoch advances.
	UnrevokedPartitions MemberState = 1
	// UnreleasedPartitions means that the member is at the assignment epoch, but others still own part
	// of its target.
	UnreleasedPartitions MemberState = 2
	// UnknownState stands for a state written by a newer broker. The member must rejoin.
	UnknownState MemberState = 127
)

// String returns Kafka's name for the state.
func (s MemberState) String() string { //sim:unreached only tests print a state
	switch s {
	case Stable:
		return "STABLE"
	case UnrevokedPartitions:
		return "UNREVOKED_PARTITIONS"
	case UnreleasedPartitions:
		return "UNRELEASED_PARTITIONS"
	}
	return "UNKNOWN"
}

// metadata is a member's self-reported metadata. SubscribedTopicNames is sorted and has no
// duplicates.
type metadata = record.ConsumerGroupMemberMetadataValue

// member is an immutable member of a group. Changes make a copy.
type member struct {
	id string
	metadata
	// epoch is the member epoch. The member may still send previousEpoch if the response with the new
	// epoch was lost.
	epoch, previousEpoch kafka.MemberEpoch
	state                MemberState
	// assigned is the member's current assignment, and revoking the partitions whose revocation it has
	// not yet acknowledged. Invariant: they are disjoint.
	assigned, revoking owned
}

// newMember returns a member with default metadata and no assignment.
func newMember(id string) *member {
	none := ""
	return &member{id: id, previousEpoch: -1,
		metadata: metadata{RebalanceTimeoutMs: -1, SubscribedTopicRegex: &none}}
}

// reconciledTo reports whether the member is Stable at the given assignment epoch.
func (m *member) reconciledTo(epoch kafka.MemberEpoch) bool {
	return m.state == Stable && m.epoch == epoch
}

// classic reports whether the member uses the classic protocol.
func (m *member) classic() bool { return m.ClassicMemberMetadata != nil }

// static reports whether the member has an instance ID.
func (m *member) static() bool { return m.InstanceID != nil }

// regex returns the member's regular expression, or "".
func (m *member) regex() string { return text(m.SubscribedTopicRegex) }

// withEpoch returns a copy of the member at the given epoch.
func (m *member) withEpoch(epoch kafka.MemberEpoch) *member {
	next := *m
	next.previousEpoch, next.epoch = m.epoch, epoch
	return &next
}

// metadataRecord returns the member's metadata record.
func (m *member) metadataRecord(group string) record.Record {
	value := m.metadata
	return &record.ConsumerGroupMemberMetadata{GroupID: group, MemberID: m.id, Value: &value}
}

// currentRecord returns the member's current assignment record.
func (m *member) currentRecord(group string) record.Record {
	return &record.ConsumerGroupCurrentMemberAssignment{GroupID: group, MemberID: m.id,
		Value: &record.ConsumerGroupCurrentMemberAssignmentValue{
			MemberEpoch: m.epoch, PreviousMemberEpoch: m.previousEpoch, State: int8(m.state),
			AssignedPartitions: m.assigned, PartitionsPendingRevocation: m.revoking,
		}}
}

// sameCurrent reports whether two members have equal epochs, states and partitions.
func (m *member) sameCurrent(other *member) bool {
	return m.epoch == other.epoch && m.previousEpoch == other.previousEpoch &&
		m.state == other.state && m.assigned.equal(other.assigned) && m.revoking.equal(other.revoking)
}

// sameMetadata reports whether two members have equal metadata.
func (m *member) sameMetadata(other *member) bool {
	a, b := &m.metadata, &other.metadata
	return sameText(a.InstanceID, b.InstanceID) && sameText(a.RackID, b.RackID) &&
		a.ClientID == b.ClientID && a.ClientHost == b.ClientHost &&
		namelist.Equal(a.SubscribedTopicNames, b.SubscribedTopicNames) &&
		sameText(a.SubscribedTopicRegex, b.SubscribedTopicRegex) &&
		a.RebalanceTimeoutMs == b.RebalanceTimeoutMs &&
		sameText(a.ServerAssignor, b.ServerAssignor) &&
		sameClassic(a.ClassicMemberMetadata, b.ClassicMemberMetadata)
}

func sameClassic(a, b *record.ClassicMemberMetadata) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.SessionTimeoutMs == b.SessionTimeoutMs &&
		slices.EqualFunc(a.SupportedProtocols, b.SupportedProtocols,
			func(a, b record.ClassicProtocol) bool {
				return a.Name == b.Name && bytes.Equal(a.Metadata, b.Metadata)
			})
}

// text returns *s, or "" if s is nil.
func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

func sameText(a, b *string) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}
