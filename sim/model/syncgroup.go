package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// syncGroup handles SyncGroup:
//   - From version 5, the protocol type and name are required (KIP-559).
//   - The group must exist, and the member, generation, protocol type and name must match it.
//   - In PreparingRebalance the member must rejoin first.
//   - The leader supplies the assignments, and the other members wait for them. An omitted member
//     gets an empty assignment.
//   - In a Stable group the response is the current assignment, whatever the request contains.
func (k *Kafka) syncGroup(x *Exchange, q *kmsg.SyncGroupRequest) kmsg.Response {
	switch {
	case q.Version >= 5 && (q.ProtocolType == nil || q.Protocol == nil):
		return syncError(kafka.ErrInconsistentGroupProtocol)
	case q.Group == "":
		return syncError(kafka.ErrInvalidGroupID)
	case !k.tracks(q.Group):
		return x.Seen
	case k.group(q.Group) == nil:
		return syncError(kafka.ErrUnknownMemberID)
	}
	if c := k.group(q.Group).Consumers; c != nil {
		return syncError(c.classicCode(q.MemberID, q.InstanceID))
	}
	m := &k.group(q.Group).Membership
	if code := m.maySync(q); code != kafka.None {
		return syncError(code)
	}
	one := m.member(q.MemberID)
	one.OwesSync = false
	if m.State == Stable {
		return m.assigned(one)
	}
	if one.Sync != nil {
		k.failWaiting(one, kafka.ErrRebalanceInProgress)
	}
	one.Sync = x
	if m.Leader == one.ID {
		k.applyAssignment(x, q, m)
	}
	return deferredResponse{}
}

func (m *Membership) maySync(q *kmsg.SyncGroupRequest) kafka.ErrorCode {
	if code := m.validateMember(q.MemberID, q.InstanceID); code != kafka.None {
		return code
	}
	switch {
	case q.Generation != m.Generation:
		return kafka.ErrIllegalGeneration
	case q.ProtocolType != nil && *q.ProtocolType != m.ProtocolType,
		q.Protocol != nil && (m.Protocol == nil || *q.Protocol != *m.Protocol):
		return kafka.ErrInconsistentGroupProtocol
	case m.State == PreparingRebalance:
		return kafka.ErrRebalanceInProgress
	}
	return kafka.None
}

// applyAssignment stores the leader's assignments and completes the waiting requests. If a member
// is listed twice, the last entry applies.
func (k *Kafka) applyAssignment(x *Exchange, q *kmsg.SyncGroupRequest, m *Membership) {
	m.State = Stable
	for _, one := range m.Members {
		one.Assignment = nil
		for _, part := range q.GroupAssignment {
			if part.MemberID == one.ID {
				one.Assignment = part.MemberAssignment
			}
		}
		if one.Sync != nil {
			k.respond(one.Sync, m.assigned(one))
			one.Sync = nil
			one.renewSession(x.Called)
		}
	}
	m.store()
}

// assigned returns the SyncGroup response with a member's assignment.
func (m *Membership) assigned(one *GroupMember) *kmsg.SyncGroupResponse {
	response := kmsg.NewPtrSyncGroupResponse()
	protocolType := m.ProtocolType
	response.ProtocolType, response.Protocol = &protocolType, m.Protocol
	response.MemberAssignment = one.Assignment
	return response
}

func syncError(code kafka.ErrorCode) *kmsg.SyncGroupResponse {
	response := kmsg.NewPtrSyncGroupResponse()
	response.ErrorCode = int16(code)
	return response
}
