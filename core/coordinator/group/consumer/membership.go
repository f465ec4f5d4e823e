package consumer

import (
	"encoding/base64"
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
	"odradek/core/env"
	"odradek/core/kafka"
)

// admit looks up and validates the member that sent a heartbeat. For a first join it returns a
// blank member.
func (s *step) admit(q *kmsg.ConsumerGroupHeartbeatRequest, joins bool) (*member, *rejection) {
	if f := s.g.checkCapacity(s.Settings.MaxSize, q.MemberID, q.InstanceID); f != nil {
		return nil, f
	}
	id := q.MemberID
	if id == "" {
		id = randomID(s.Random)
	}
	reported := ownedTopics(q.Topics)
	epoch := kafka.MemberEpoch(q.MemberEpoch)
	if q.InstanceID == nil {
		m, f := s.g.find(id)
		if f != nil {
			if !joins {
				return nil, f
			}
			return newMember(id), nil
		}
		return m, m.checkEpoch(epoch, reported)
	}
	existing := s.g.staticMember(*q.InstanceID)
	if !joins {
		if f := existing.checkInstance(id, *q.InstanceID); f != nil {
			return nil, f
		}
		return existing, existing.checkEpoch(epoch, reported)
	}
	if existing == nil {
		m, _ := s.g.find(id)
		if m == nil {
			m = newMember(id)
		}
		return m, nil
	}
	// Another member has this instance ID. If that member uses the consumer protocol, it must leave
	// first. If it is a classic member, it is replaced at once, as in the classic protocol.
	if !existing.classic() && existing.epoch != kafka.StaticLeaveEpoch {
		return nil, reject(kafka.ErrUnreleasedInstanceID, "Static member %s with instance id %s "+
			"cannot join the group because the instance id is owned by %s member.",
			id, *q.InstanceID, existing.id)
	}
	return s.replace(existing, id), nil
}

// checkCapacity rejects a new member if the group is full. Replacing a static member is always
// allowed.
func (g *Group) checkCapacity(sizeMax int, memberID string, instance *string) *rejection {
	if instance != nil && g.staticMember(*instance) != nil {
		return nil
	}
	if g.members.Len() < sizeMax || memberID != "" && g.members.Has(memberID) {
		return nil
	}
	return reject(kafka.ErrGroupMaxSizeReached,
		"The consumer group has reached its maximum capacity of %d members.", sizeMax)
}

// find returns a member of the group.
func (g *Group) find(id string) (*member, *rejection) {
	m, found := g.members.Get(id)
	if !found {
		return nil, reject(kafka.ErrUnknownMemberID, "Member %s is not a member of group %s.", id, g.id)
	}
	return m, nil
}

// checkInstance checks that the instance ID belongs to the member with the given ID. The receiver
// is the member that currently has the instance ID, or nil if none does.
func (m *member) checkInstance(id, instance string) *rejection {
	if m == nil {
		return reject(kafka.ErrUnknownMemberID, "Instance id %s is unknown.", instance)
	}
	if m.id != id {
		return reject(kafka.ErrFencedInstanceID, "Static member %s with instance id %s was fenced "+
			"by member %s.", id, instance, m.id)
	}
	return nil
}

// checkEpoch rejects a request with the wrong member epoch. Epoch 0 is a rejoin. The member's
// previous epoch is also accepted, because the response with the new epoch may have been lost, but
// only if every partition that the member reports as owned is still assigned to it.
func (m *member) checkEpoch(epoch kafka.MemberEpoch, reported *reported) *rejection {
	switch {
	case epoch == kafka.JoinEpoch || epoch == m.epoch:
		return nil
	case epoch > m.epoch:
		return reject(kafka.ErrFencedMemberEpoch, "The consumer group member has a greater member "+
			"epoch (%d) than the one known by the group coordinator (%d). "+
			"The member must abandon all its partitions and rejoin.", epoch, m.epoch)
	case epoch == m.previousEpoch && reported.subsetOf(m.assigned):
		return nil
	}
	return reject(kafka.ErrFencedMemberEpoch, "The consumer group member has a smaller member "+
		"epoch (%d) than the one known by the group coordinator (%d). "+
		"The member must abandon all its partitions and rejoin.", epoch, m.epoch)
}

// replace writes the records that move a static member's state to a new member ID.
func (s *step) replace(old *member, id string) *member {
	if id != old.id {
		s.removed = append(s.removed, old.id)
		s.overwritten, _ = s.g.members.Get(id)
	}
	next := *old
	next.id, next.epoch, next.previousEpoch = id, 0, 0
	s.removeMember(old.id)
	s.write(next.metadataRecord(s.g.id))
	s.write(targetRecord(s.g.id, id, s.g.target(old.id)))
	s.write(next.currentRecord(s.g.id))
	return &next
}

// finishMerge releases what s.overwritten had. The response is Kafka's, which starts no rebalance.
// Clearing the stored metadata hash makes the next heartbeat start one, also after a failover.
func (s *step) finishMerge(known, updated *member, p plan) {
	regex := s.overwritten.regex()
	users := s.g.countRegex(regex) - 1
	if known.regex() == regex {
		users--
	}
	if regex != "" && regex != updated.regex() && users == 0 {
		s.write(regexTombstone(s.g.id, regex))
	}
	// updateTarget omits a target that equals the overwritten member's.
	s.write(targetRecord(s.g.id, updated.id, p.target))
	s.write(s.g.epochRecord(p.epoch, 0))
	s.g.refresh = refresh{}
}

// removeMember writes a member's tombstones.
func (s *step) removeMember(id string) {
	s.write(&record.ConsumerGroupCurrentMemberAssignment{GroupID: s.g.id, MemberID: id},
		&record.ConsumerGroupTargetAssignmentMember{GroupID: s.g.id, MemberID: id},
		&record.ConsumerGroupMemberMetadata{GroupID: s.g.id, MemberID: id})
}

// leave handles a leaving member. A static member that leaves temporarily keeps its partitions
// until its session expires.
func (s *step) leave(q *kmsg.ConsumerGroupHeartbeatRequest) (
	*kmsg.ConsumerGroupHeartbeatResponse, *rejection) {
	if !s.g.Exists() {
		return nil, reject(kafka.ErrGroupIDNotFound, "Group %s not found.", q.Group)
	}
	m, f := s.leaving(q)
	if f != nil {
		return nil, f
	}
	response := q.ResponseKind().(*kmsg.ConsumerGroupHeartbeatResponse)
	response.MemberID = &m.id
	response.MemberEpoch = q.MemberEpoch
	if kafka.MemberEpoch(q.MemberEpoch) == kafka.StaticLeaveEpoch && q.InstanceID != nil {
		departed := *m
		departed.epoch = kafka.StaticLeaveEpoch
		departed.revoking = nil
		// Reset the epoch at which each partition was assigned to 0, the member epoch at which a
		// replacement member starts.
		departed.assigned = own(m.assigned.set(), 0)
		s.write(departed.currentRecord(s.g.id))
		return response, nil
	}
	s.fence([]*member{m})
	return response, nil
}

func (s *step) leaving(q *kmsg.ConsumerGroupHeartbeatRequest) (*member, *rejection) {
	if q.InstanceID == nil {
		return s.g.find(q.MemberID)
	}
	m := s.g.staticMember(*q.InstanceID)
	return m, m.checkInstance(q.MemberID, *q.InstanceID)
}

// fence removes members that left or timed out.
func (g *Group) fence(c *Call, members []*member) (coordinator.Decision, *Downgrade) {
	s := &step{Call: c, g: g}
	s.fence(members)
	return s.decision(), s.downgrade
}

// fence removes members and raises the group epoch, or downgrades the group if only classic members
// remain.
func (s *step) fence(members []*member) {
	for _, m := range members {
		s.removed = append(s.removed, m.id)
	}
	if s.g.downgradesWithout(&s.Settings, members) {
		s.convertToClassic(members, nil, true)
		return
	}
	for _, m := range members {
		s.removeMember(m.id)
	}
	change := s.g.subscriptionChange()
	s.dropRegexes(members, change)
	for _, m := range members {
		change.removed.Add(m.SubscribedTopicNames, 1)
	}
	s.logRebalance("member left or timed out")
	s.write(s.g.epochRecord(s.g.epoch+1, change.hash(s.Call)))
	if len(members) == s.g.members.Len() {
		// Without a timestamp, the next member does not wait for the assignment interval.
		s.write(assignmentRecord(s.g.id, s.g.epoch+1, 0))
	}
}

// randomID returns a member ID for a client that sent none: a random UUID in Kafka's base64 form.
func randomID(random env.Random) string {
	var id [16]byte
	for {
		binary.BigEndian.PutUint64(id[:8], random.Uint64())
		binary.BigEndian.PutUint64(id[8:], random.Uint64())
		id[6] = id[6]&0x0f | 0x40
		id[8] = id[8]&0x3f | 0x80
		// Retry if the ID starts with a dash, because tools would take it for a command-line option.
		if text := base64.RawURLEncoding.EncodeToString(id[:]); text[0] != '-' {
			return text
		}
	}
}
