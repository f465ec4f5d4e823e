package model

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
	"odradek/core/order"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// reported returns the owned partitions listed in a heartbeat.
func reported(q *consumerHeartbeatRequest) []Part {
	var all []Part
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			all = append(all, Part{t.TopicID, p})
		}
	}
	return all
}

func holds(all []Held, part Part) bool {
	return slices.ContainsFunc(all, func(h Held) bool { return h.Part == part })
}

// mayStillOwn reports whether the sender of a heartbeat may still own one of the given partitions.
// That is the case if the heartbeat lists one of them or omits its owned partitions.
func mayStillOwn(q *consumerHeartbeatRequest, all []Held) bool {
	return q.Topics == nil || slices.ContainsFunc(reported(q),
		func(p Part) bool { return holds(all, p) })
}

// reconcile moves a member one step towards its target. After a subscription change, partitions of
// unsubscribed topics are revoked immediately.
func (k *Kafka) reconcile(c *Consumers, m *Consumer, q *consumerHeartbeatRequest,
	resubscribed bool) {
	stays := m.isReconciled(c) || m.State == Revoking && mayStillOwn(q, m.GivesUp)
	if stays && !resubscribed {
		return
	}
	reads := k.topicsOf(m.Topics)
	isRead := func(topic kafka.TopicID) bool {
		return slices.ContainsFunc(reads, func(t TopicSize) bool { return t.ID == topic })
	}
	if stays {
		keeps, loses := splitHeld(m.Has, func(p Part) bool { return isRead(p.Topic) })
		if len(loses) == 0 {
			return
		}
		m.PreviousEpoch, m.Has = m.Epoch, keeps
		if loses = inOrder(append(loses, m.GivesUp...)); mayStillOwn(q, loses) {
			m.State, m.GivesUp = Revoking, loses
		}
		return
	}
	keeps, loses := splitHeld(m.Has,
		func(p Part) bool { return isRead(p.Topic) && slices.Contains(m.Target, p) })
	m.PreviousEpoch = m.Epoch
	if len(loses) > 0 && mayStillOwn(q, loses) {
		m.State, m.Has, m.GivesUp = Revoking, keeps, loses
		return
	}
	m.State = Reached
	for _, part := range m.Target {
		switch {
		case !isRead(part.Topic) || holds(keeps, part):
		case c.ownedByOther(m, part):
			m.State = Waiting
		default:
			keeps = append(keeps, Held{part, c.AssignmentEpoch})
		}
	}
	m.Epoch, m.Has, m.GivesUp = c.AssignmentEpoch, inOrder(keeps), nil
}

// ownedByOther reports whether another member owns a partition or has yet to revoke it.
func (c *Consumers) ownedByOther(m *Consumer, part Part) bool {
	return slices.ContainsFunc(c.Members, func(other *Consumer) bool {
		return other != m && (holds(other.Has, part) || holds(other.GivesUp, part))
	})
}

// splitHeld splits partitions into those that satisfy keep and the rest.
func splitHeld(all []Held, keep func(Part) bool) (keeps, loses []Held) {
	for _, h := range all {
		if keep(h.Part) {
			keeps = append(keeps, h)
		} else {
			loses = append(loses, h)
		}
	}
	return keeps, loses
}

// inOrder sorts partitions by topic ID and partition number.
func inOrder(all []Held) []Held {
	order.Sort(all, func(a, b Held) int {
		return cmp.Or(a.Part.Topic.Compare(b.Part.Topic),
			cmp.Compare(a.Part.Partition, b.Part.Partition))
	})
	return all
}

// assignment returns the member's assigned partitions for a heartbeat response.
func (m *Consumer) assignment() *kmsg.ConsumerGroupHeartbeatResponseAssignment {
	assignment := kmsg.NewConsumerGroupHeartbeatResponseAssignment()
	for _, h := range m.Has {
		last := len(assignment.Topics) - 1
		if last < 0 || assignment.Topics[last].TopicID != h.Part.Topic {
			one := kmsg.NewConsumerGroupHeartbeatResponseAssignmentTopic()
			one.TopicID = h.Part.Topic
			assignment.Topics = append(assignment.Topics, one)
			last++
		}
		assignment.Topics[last].Partitions = append(assignment.Topics[last].Partitions, h.Part.Partition)
	}
	return &assignment
}

// learnTopicIDs infers a topic's ID from the observed assignment, if exactly one subscribed topic
// has an unknown ID.
func (k *Kafka) learnTopicIDs(c *Consumers, x *Exchange) {
	seen, _ := x.Seen.(*kmsg.ConsumerGroupHeartbeatResponse)
	var unknown []*Topic
	for _, t := range k.Topics {
		if t.ID.IsZero() && c.subscribesTo(t.Name) {
			unknown = append(unknown, t)
		}
	}
	if len(unknown) != 1 || seen == nil || seen.Assignment == nil {
		return
	}
	for _, t := range seen.Assignment.Topics {
		if id := kafka.TopicID(t.TopicID); k.topicByID(id) == nil {
			k.learnID(unknown[0], id)
			return
		}
	}
}

// mayCommit validates an offset commit. The current member epoch may commit any partition. An older
// epoch may commit only partitions that the member has owned since that epoch (KIP-1251).
func (c *Consumers) mayCommit(q *kmsg.OffsetCommitRequest, parts []Part) kafka.ErrorCode {
	m := c.member(q.MemberID)
	switch {
	case q.Generation < 0 && len(c.Members) == 0:
		return kafka.None
	case m == nil:
		return kafka.ErrUnknownMemberID
	case q.Version < 9:
		return kafka.ErrUnsupportedVersion
	case q.Generation == m.Epoch:
		return kafka.None
	}
	for _, part := range parts {
		since := slices.IndexFunc(slices.Concat(m.Has, m.GivesUp),
			func(h Held) bool { return h.Part == part && h.Epoch <= q.Generation })
		if since < 0 || q.Generation > m.Epoch {
			return kafka.ErrStaleMemberEpoch
		}
	}
	return kafka.None
}

// mayFetch validates an offset fetch. It must come from a member with its current epoch, or name no
// member.
func (c *Consumers) mayFetch(memberID *string, epoch int32) kafka.ErrorCode {
	if memberID == nil && epoch < 0 {
		return kafka.None
	}
	if memberID == nil || c.member(*memberID) == nil {
		return kafka.ErrUnknownMemberID
	}
	if c.member(*memberID).Epoch != epoch {
		return kafka.ErrStaleMemberEpoch
	}
	return kafka.None
}

// classicCode returns the error for a classic-protocol request to this group. The request always
// fails, because the group has no classic members.
func (c *Consumers) classicCode(id string, instance *string) kafka.ErrorCode {
	if instance != nil && c.instance(*instance) != nil && c.instance(*instance).ID != id {
		return kafka.ErrFencedInstanceID
	}
	return kafka.ErrUnknownMemberID
}

// findLeaving finds a member of a LeaveGroup request by member ID or, for admin clients, by
// instance ID alone. If there is no such member, it returns nil and *code holds the error.
func (c *Consumers) findLeaving(requested *kmsg.LeaveGroupRequestMember,
	code *kafka.ErrorCode) *Consumer {
	m := c.member(requested.MemberID)
	if requested.InstanceID != nil {
		m = c.instance(*requested.InstanceID)
		if m != nil && requested.MemberID != "" && m.ID != requested.MemberID {
			*code = kafka.ErrFencedInstanceID
			return nil
		}
	}
	if m != nil {
		*code = kafka.None
	}
	return m
}
