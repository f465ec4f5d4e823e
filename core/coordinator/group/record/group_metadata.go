package record

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// GroupMetadata stores a classic group and its members. It is written when the leader sends an
// assignment, when the group becomes empty, and when a static member is replaced. A rebalance in
// progress is not stored.
type GroupMetadata struct {
	Group string
	Value *GroupMetadataValue
}

// GroupMetadataValue is a generation of a group.
type GroupMetadataValue struct {
	// ProtocolType is "consumer", "connect" or the like; empty when no member has ever
	// joined.
	ProtocolType string
	Generation   kafka.Generation
	// Protocol is the selected assignor, or nil if there are no members.
	Protocol *string
	// Leader is the leader's member ID, or nil if there are no members.
	Leader *string
	// CurrentStateTimestamp is the time of the last state transition (since version 2). An empty
	// group's offset retention starts then (KIP-211).
	CurrentStateTimestamp kafka.Timestamp
	Members               []GroupMember
}

// GroupMember is a member of a generation.
type GroupMember struct {
	MemberID string
	// GroupInstanceID is nil unless the member is static (since version 3, KIP-345).
	GroupInstanceID *string
	ClientID        string
	ClientHost      string
	// RebalanceTimeout is in milliseconds. Version 0 lacks the field and uses SessionTimeout instead.
	RebalanceTimeout int32
	// SessionTimeout is in milliseconds.
	SessionTimeout int32
	// Subscription is the member's metadata for the protocol that was chosen.
	Subscription []byte
	Assignment   []byte
}

// AppendKey implements Record.
func (r *GroupMetadata) AppendKey(dst []byte) []byte { return appendKey(dst, kindGroupMetadata, r) }

// AppendValue implements Record. Like Kafka it writes version 3. Version 4 exists only to allow
// downgrades (KIP-915).
func (r *GroupMetadata) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(slices.Grow(dst, r.ValueBytesMin()), 3, r.Value)
}

// ValueBytesMin returns a lower bound of the value's size without encoding it. This is the only
// record that grows with the product of members and topics.
func (r *GroupMetadata) ValueBytesMin() (bytes int) {
	if r.Value == nil {
		return 0
	}
	for i := range r.Value.Members {
		m := &r.Value.Members[i]
		bytes += len(m.MemberID) + len(m.ClientID) + len(m.Subscription) + len(m.Assignment)
	}
	return bytes
}

func (r *GroupMetadata) keyFields(c *fields.Coder) { c.Text(&r.Group) }

func (r *GroupMetadata) newValue() valued {
	r.Value = &GroupMetadataValue{CurrentStateTimestamp: kafka.NoTimestamp}
	return r.Value
}

func (v *GroupMetadataValue) fields(c *fields.Coder, version int16) {
	c.Compact = version >= 4
	c.Text(&v.ProtocolType)
	fields.Int32(c, &v.Generation)
	c.NullableText(&v.Protocol)
	c.NullableText(&v.Leader)
	if version >= 2 {
		fields.Int64(c, &v.CurrentStateTimestamp)
	}
	// A member takes at least 9 bytes: five lengths and the session timeout.
	fields.Array(c, &v.Members, 9, func(c *fields.Coder, m *GroupMember) { m.fields(c, version) })
	c.Tags()
}

func (m *GroupMember) fields(c *fields.Coder, version int16) {
	c.Text(&m.MemberID)
	if version >= 3 {
		c.NullableText(&m.GroupInstanceID)
	}
	c.Text(&m.ClientID)
	c.Text(&m.ClientHost)
	if version >= 1 {
		fields.Int32(c, &m.RebalanceTimeout)
	}
	fields.Int32(c, &m.SessionTimeout)
	if version == 0 && !c.Writing() {
		m.RebalanceTimeout = m.SessionTimeout
	}
	c.Blob(&m.Subscription)
	c.Blob(&m.Assignment)
	c.Tags()
}
