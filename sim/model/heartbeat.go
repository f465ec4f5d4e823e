package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// heartbeat validates the group ID, member and generation, and then renews the member's session. It
// returns REBALANCE_IN_PROGRESS if the member must rejoin.
func (k *Kafka) heartbeat(x *Exchange, q *kmsg.HeartbeatRequest) kmsg.Response {
	response := kmsg.NewPtrHeartbeatResponse()
	if q.Group != "" && !k.tracks(q.Group) {
		return x.Seen
	}
	response.ErrorCode = int16(k.beat(x, q))
	return response
}

func (k *Kafka) beat(x *Exchange, q *kmsg.HeartbeatRequest) kafka.ErrorCode {
	if q.Group == "" {
		return kafka.ErrInvalidGroupID
	}
	g := k.group(q.Group)
	if g == nil {
		return kafka.ErrUnknownMemberID
	}
	m := &g.Membership
	if g.Consumers != nil {
		return g.Consumers.classicCode(q.MemberID, q.InstanceID)
	}
	if code := m.validateMember(q.MemberID, q.InstanceID); code != kafka.None {
		return code
	}
	if q.Generation != m.Generation {
		return kafka.ErrIllegalGeneration
	}
	m.member(q.MemberID).renewSession(x.Called)
	if m.State == PreparingRebalance {
		return kafka.ErrRebalanceInProgress
	}
	return kafka.None
}

// leaveGroup removes one member up to version 2, and from version 3 several, each with its own
// error code. A member is identified by member ID or, for admin clients, by instance ID alone. The
// remaining members rebalance.
func (k *Kafka) leaveGroup(x *Exchange, q *kmsg.LeaveGroupRequest) kmsg.Response {
	response := kmsg.NewPtrLeaveGroupResponse()
	if q.Group == "" {
		response.ErrorCode = int16(kafka.ErrInvalidGroupID)
		return response
	}
	if !k.tracks(q.Group) {
		return x.Seen
	}
	members := q.Members
	if q.Version < 3 {
		members = []kmsg.LeaveGroupRequestMember{{MemberID: q.MemberID}}
	}
	left := false
	var expelled []string
	for i := range members {
		code := kafka.ErrUnknownMemberID
		g := k.group(q.Group)
		switch {
		case g != nil && g.Consumers != nil:
			if m := g.Consumers.findLeaving(&members[i], &code); m != nil {
				expelled = append(expelled, m.ID)
			}
		case g != nil:
			code = k.leave(&g.Membership, &members[i])
			left = left || code == kafka.None
		}
		if q.Version < 3 {
			response.ErrorCode = int16(code)
			continue
		}
		response.Members = append(response.Members, kmsg.LeaveGroupResponseMember{
			MemberID: members[i].MemberID, InstanceID: members[i].InstanceID, ErrorCode: int16(code)})
	}
	if len(expelled) > 0 {
		k.removeConsumers(k.group(q.Group).Consumers, expelled...)
	}
	if left {
		k.afterLeaving(&k.group(q.Group).Membership, x.Called)
	}
	return response
}

func (k *Kafka) leave(m *Membership, requested *kmsg.LeaveGroupRequestMember) kafka.ErrorCode {
	id := requested.MemberID
	if id == "" && requested.InstanceID != nil && m.instance(*requested.InstanceID) != nil {
		id = m.instance(*requested.InstanceID).ID
	} else if !m.invited(id) {
		if code := m.validateMember(id, requested.InstanceID); code != kafka.None {
			return code
		}
	}
	k.remove(m, id)
	return kafka.None
}

// afterLeaving starts or advances a rebalance after members or pending IDs were removed.
func (k *Kafka) afterLeaving(m *Membership, at kafka.Instant) {
	if m.State != Empty {
		k.rebalance(m, at)
	}
}
