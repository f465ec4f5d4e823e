package classic

import (
	"bytes"
	"slices"

	"odradek/core/assert"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/coordinator/group/record"
)

// member is one member of a group.
type member struct {
	memberID string
	// groupInstanceID is set for a static member (KIP-345).
	groupInstanceID      *string
	clientID, clientHost string
	rebalanceTimeoutMs   int32
	sessionTimeoutMs     int32
	// protocols is in order of preference, without duplicate names.
	protocols  []record.ClassicProtocol
	assignment []byte
	// join and sync are the pending requests. At most one is set.
	join, sync *waiter
	// isNew is true until the member's first generation starts. A new member cannot heartbeat yet, and
	// expires even while its JoinGroup is pending.
	isNew bool
	// syncPending is true from the start of a generation until the member sends SyncGroup.
	syncPending bool
	// session is the session timer. The member is removed when it fires.
	session timer.Timer
}

func (m *member) isStatic() bool { return m.groupInstanceID != nil }

// metadata returns the member's metadata for a protocol that it supports.
func (m *member) metadata(protocol string) []byte {
	i := slices.IndexFunc(m.protocols, func(p record.ClassicProtocol) bool {
		return p.Name == protocol
	})
	assert.That(i >= 0, "every member supports the group's protocol")
	return m.protocols[i].Metadata
}

// matches reports whether the member supports exactly these protocols, in this order, with this
// metadata.
func (m *member) matches(protocols []record.ClassicProtocol) bool {
	return slices.EqualFunc(m.protocols, protocols, func(a, b record.ClassicProtocol) bool {
		return a.Name == b.Name && bytes.Equal(a.Metadata, b.Metadata)
	})
}

// record returns the member's persistent form.
func (m *member) record(protocol string) record.GroupMember {
	return record.GroupMember{
		MemberID: m.memberID, GroupInstanceID: m.groupInstanceID,
		ClientID: m.clientID, ClientHost: m.clientHost,
		RebalanceTimeout: m.rebalanceTimeoutMs, SessionTimeout: m.sessionTimeoutMs,
		Subscription: m.metadata(protocol), Assignment: m.assignment,
	}
}

// pendingMember is a member ID that was issued but not yet used to join (KIP-394).
type pendingMember struct {
	session timer.Timer
}
