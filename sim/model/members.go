package model

import (
	"bytes"
	"slices"
	"time"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// GroupState is the state of a group, as DescribeGroups names it.
type GroupState string

// The states of groups of the classic protocol.
const (
	Empty               GroupState = "Empty"
	PreparingRebalance  GroupState = "PreparingRebalance"
	CompletingRebalance GroupState = "CompletingRebalance"
	Stable              GroupState = "Stable"
)

// Membership holds a classic group's members and rebalance state.
type Membership struct {
	State      GroupState
	Generation int32
	// ProtocolType is set by the first member and remains when the group becomes empty.
	ProtocolType string
	// Protocol is the protocol selected for this generation, or nil.
	Protocol *string
	// Leader is the ID of the member that computes the assignment, initially the first to join. If it
	// leaves, Leader is empty until the next generation.
	Leader string
	// Members are in the order in which they joined.
	Members []*GroupMember
	// Invited holds the pending member IDs, which were issued but not yet used to join (KIP-394).
	Invited []*Invited
	// Subscribed holds the topics that this generation's consumers subscribe to. ReadsAny is set if a
	// subscription could not be decoded, in which case every topic counts as subscribed.
	Subscribed []string
	ReadsAny   bool
	// Delay is the initial rebalance delay of a previously empty group.
	Delay InitialDelay
	// JoinUntil and SyncUntil are the earliest times at which the join and sync phases can time out.
	JoinUntil, SyncUntil kafka.Instant
	// MayBeNew is set while it is unknown whether the coordinator deleted the group while it was
	// empty, so that a later request recreated it.
	MayBeNew bool
	// Stored is the state that the coordinator last persisted: the last generation with an assignment,
	// or the empty group. It is nil if nothing was persisted.
	Stored *Membership
}

// GroupMember is a member of a group of the classic protocol.
type GroupMember struct {
	ID string
	// InstanceID is set for a static member (KIP-345).
	InstanceID                     *string
	ClientID, Host                 string
	SessionMillis, RebalanceMillis int32
	Protocols                      []MemberProtocol
	Assignment                     []byte
	// Join and Sync are the member's requests that await a response.
	Join, Sync *Exchange
	// New is true until the member has completed its first join phase.
	New bool
	// OwesSync is true from the beginning of a generation until the member has sent its SyncGroup.
	OwesSync bool
	// Until is the earliest time at which the session can expire.
	Until kafka.Instant
}

// MemberProtocol is a protocol that a member supports, with its metadata.
type MemberProtocol struct {
	Name     string
	Metadata []byte
}

// Invited is a pending member ID.
type Invited struct {
	ID    string
	Until kafka.Instant
}

// store records that the coordinator persists the group, with each member's assignment and its
// metadata for the selected protocol.
func (m *Membership) store() {
	m.Stored = nil
	written := copyOf(m)
	written.Invited, written.Delay, written.SyncUntil = nil, InitialDelay{}, 0
	for _, one := range written.Members {
		one.Join, one.Sync, one.New, one.OwesSync = nil, nil, false, false
		one.Protocols = []MemberProtocol{{*m.Protocol, one.metadata(*m.Protocol)}}
	}
	m.Stored = written
}

// restarted reloads the persisted state after a restart that happened no earlier than at. Members
// that left after the state was persisted are restored, and all session timeouts restart.
func (m *Membership) restarted(at kafka.Instant) {
	if m.Stored == nil {
		*m = Membership{State: Empty}
		return
	}
	written := m.Stored
	*m = *copyOf(written)
	m.Stored = written
	for _, one := range m.Members {
		one.renewSession(at)
	}
}

// after returns from plus millis milliseconds.
func after(from kafka.Instant, millis int32) kafka.Instant {
	return from.Plus(time.Duration(millis) * time.Millisecond)
}

// member returns the member with the given ID, or nil.
func (m *Membership) member(id string) *GroupMember {
	at := slices.IndexFunc(m.Members, func(one *GroupMember) bool { return one.ID == id })
	if at < 0 {
		return nil
	}
	return m.Members[at]
}

// instance returns the static member with the given instance ID, or nil.
func (m *Membership) instance(id string) *GroupMember {
	at := slices.IndexFunc(m.Members, func(one *GroupMember) bool {
		return one.InstanceID != nil && *one.InstanceID == id
	})
	if at < 0 {
		return nil
	}
	return m.Members[at]
}

// invited reports whether id is a pending member ID.
func (m *Membership) invited(id string) bool {
	return slices.ContainsFunc(m.Invited, func(one *Invited) bool { return one.ID == id })
}

// validateMember checks that id is a member and, if instanceID is set, that it owns that instance
// ID.
func (m *Membership) validateMember(id string, instanceID *string) kafka.ErrorCode {
	if instanceID != nil {
		static := m.instance(*instanceID)
		if static == nil {
			return kafka.ErrUnknownMemberID
		}
		if static.ID != id {
			return kafka.ErrFencedInstanceID
		}
	}
	if m.member(id) == nil {
		return kafka.ErrUnknownMemberID
	}
	return kafka.None
}

// renewSession restarts a member's session timeout.
func (gm *GroupMember) renewSession(at kafka.Instant) { gm.Until = after(at, gm.SessionMillis) }

// metadata returns a member's metadata for a protocol, or nil if it does not support it.
func (gm *GroupMember) metadata(protocol string) []byte {
	for _, p := range gm.Protocols {
		if p.Name == protocol {
			return p.Metadata
		}
	}
	return nil
}

func (gm *GroupMember) supports(protocol string) bool {
	return slices.ContainsFunc(gm.Protocols,
		func(p MemberProtocol) bool { return p.Name == protocol })
}

// hasProtocols reports whether a member has exactly these protocols and metadata.
func (gm *GroupMember) hasProtocols(protocols []MemberProtocol) bool {
	return slices.EqualFunc(gm.Protocols, protocols, func(a, b MemberProtocol) bool {
		return a.Name == b.Name && bytes.Equal(a.Metadata, b.Metadata)
	})
}

// remove removes a member or a pending member ID. If the member was the leader, the next JoinGroup
// response reveals the new leader.
func (k *Kafka) remove(m *Membership, id string) {
	m.Invited = slices.DeleteFunc(m.Invited, func(one *Invited) bool { return one.ID == id })
	one := m.member(id)
	if one == nil {
		return
	}
	k.failWaiting(one, kafka.ErrUnknownMemberID)
	m.Members = slices.DeleteFunc(m.Members, func(other *GroupMember) bool { return other == one })
	if m.Leader == id {
		m.Leader = ""
	}
}

// failWaiting completes a member's waiting JoinGroup and SyncGroup with an error.
func (k *Kafka) failWaiting(one *GroupMember, code kafka.ErrorCode) {
	if one.Join != nil {
		id := one.ID
		if code == kafka.ErrUnknownMemberID {
			id = ""
		}
		k.respond(one.Join, joinError(id, code))
	}
	if one.Sync != nil {
		k.respond(one.Sync, syncError(code))
	}
	one.Join, one.Sync = nil, nil
}

// describe fills in a DescribeGroups result. The protocol and member metadata are included only if
// the group is Stable.
func (m *Membership) describe(into, seen *kmsg.DescribeGroupsResponseGroup) {
	into.State, into.ProtocolType = string(m.State), m.ProtocolType
	if m.State == Stable {
		into.Protocol = *m.Protocol
	}
	for i := range seen.Members {
		m.learn(seen.Members[i].MemberID)
	}
	id := func(one *kmsg.DescribeGroupsResponseGroupMember) string { return one.MemberID }
	for _, one := range m.Members {
		member := kmsg.NewDescribeGroupsResponseGroupMember()
		member.MemberID = one.ID
		if one.Host == "" { // the client does not know its own address, so take it from the response
			one.Host = named(seen.Members, member, id).ClientHost
		}
		member.InstanceID = one.InstanceID
		member.ClientID, member.ClientHost = one.ClientID, one.Host
		member.MemberAssignment = one.Assignment
		if m.State == Stable {
			member.ProtocolMetadata = one.metadata(*m.Protocol)
		}
		into.Members = append(into.Members, member)
	}
	into.Members = arrange(into.Members, seen.Members, id)
}
