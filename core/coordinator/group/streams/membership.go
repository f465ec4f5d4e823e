package streams

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
)

// admit looks up and validates the sender of a heartbeat. For a first join it returns a new member.
func (s *step) admit(q *kmsg.StreamsGroupHeartbeatRequest,
	owned *topology.Assignment) (*member, *Rejection) {
	epoch := kafka.MemberEpoch(q.MemberEpoch)
	if q.InstanceID != nil {
		holder, r := s.g.staticMember(q)
		switch {
		case epoch == kafka.JoinEpoch && holder != nil:
			return s.rejoinStatic(holder, q)
		case epoch != kafka.JoinEpoch && r != nil:
			return nil, r
		}
	}
	m, found := s.g.members.Get(q.MemberID)
	switch {
	case found && epoch == kafka.JoinEpoch:
		return m, nil // a fenced member rejoins under its ID, even if the group is full
	case found:
		return m, s.checkEpoch(m, epoch, owned)
	case epoch != kafka.JoinEpoch:
		return nil, s.g.unknownMember(q.MemberID)
	case s.g.members.Len() >= s.Settings.MaxSize:
		return nil, reject(kafka.ErrGroupMaxSizeReached,
			"The streams group has reached its maximum capacity of %d members.", s.Settings.MaxSize)
	}
	return newMember(q.MemberID), nil
}

// checkEpoch accepts the member's current epoch. It also accepts the previous epoch, since a
// response may have been lost, provided that the member reports only tasks that are still assigned
// to it.
func (s *step) checkEpoch(
	m *member, epoch kafka.MemberEpoch, owned *topology.Assignment,
) *Rejection {
	relation := "smaller"
	switch {
	case m.state < stable || m.state > unreleased || !m.hasMetadata || s.g.topology == nil:
		// The member's state is unknown (a newer broker version wrote it), or records are missing.
		return reject(kafka.ErrFencedMemberEpoch, "The streams group member is in a unknown state. "+
			"The member must abandon all its tasks and rejoin.")
	case epoch > m.epoch:
		relation = "greater"
	case epoch == m.epoch, epoch == m.previousEpoch && owned != nil && m.covers(owned):
		return nil
	}
	return reject(kafka.ErrFencedMemberEpoch, "The streams group member has a %s member epoch (%d) "+
		"than the one known by the group coordinator (%d). The member must abandon all its "+
		"partitions and rejoin.", relation, epoch, m.epoch)
}

func (g *Group) unknownMember(id string) *Rejection {
	return reject(kafka.ErrUnknownMemberID, "Member %s is not a member of group %s.", id, g.id)
}

func (s *step) leave(q *kmsg.StreamsGroupHeartbeatRequest) (
	*kmsg.StreamsGroupHeartbeatResponse, *Rejection) {
	if q.InstanceID != nil {
		if _, r := s.g.staticMember(q); r != nil {
			return nil, r
		}
	}
	m, found := s.g.members.Get(q.MemberID)
	switch {
	case !found:
		return nil, s.g.unknownMember(q.MemberID)
	case kafka.MemberEpoch(q.MemberEpoch) == kafka.StaticLeaveEpoch:
		s.write(s.g.currentRecord(m.suspended()))
	default:
		s.write(s.g.memberTombstones(m.id)...)
		s.write(s.g.epochAfterRemoving(1)...)
	}
	response := newResponse()
	response.MemberID, response.MemberEpoch = q.MemberID, q.MemberEpoch
	return response, nil
}

// epochAfterRemoving returns the records that raise the group epoch when count members are removed.
// If no member remains, the records also raise the assignment epoch, because no heartbeat will do
// so.
func (g *Group) epochAfterRemoving(count int) []record.Record {
	next := g.inputs()
	next.Epoch += kafka.MemberEpoch(count)
	records := []record.Record{g.epochRecord(next)}
	if count == g.members.Len() {
		records = append(records, g.assignmentRecord(next.Epoch, 0))
	}
	return records
}
