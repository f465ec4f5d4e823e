package model

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The member epochs that mean join, leave and temporary leave of a static member.
const (
	joinEpoch        = 0
	leaveEpoch       = -1
	staticLeaveEpoch = -2
)

type consumerHeartbeatRequest = kmsg.ConsumerGroupHeartbeatRequest

// consumerHeartbeat handles ConsumerGroupHeartbeat (KIP-848):
//   - The request must be valid and the group must use the consumer protocol. A join creates the
//     group, or converts an empty classic group.
//   - The member must exist with a matching epoch, or be joining.
//   - A change of the subscriptions or of the group's assignor bumps the group epoch, and all
//     members get new target assignments.
//   - The member reconciles towards its target. It first revokes the partitions that it has lost.
//     Once it has acknowledged the revocation, it receives the target partitions that no other
//     member owns.
//
// The model stops tracking a group that uses regex subscriptions or has members of both protocols.
func (k *Kafka) consumerHeartbeat(x *Exchange, q *consumerHeartbeatRequest) kmsg.Response {
	if err := k.validateHeartbeat(q); err != nil {
		return heartbeatError(err)
	}
	g := k.group(q.Group)
	isClassic := g != nil && g.Consumers == nil
	switch {
	case !k.tracks(q.Group), q.SubscribedTopicRegex != nil && *q.SubscribedTopicRegex != "",
		isClassic && g.State != Empty && q.MemberEpoch == joinEpoch:
		return k.acceptUntracked(x, q.Group)
	case isClassic && q.MemberEpoch != joinEpoch:
		return heartbeatError(errorf(kafka.ErrGroupIDNotFound, "Group %s is not a consumer group.",
			q.Group))
	case g == nil && q.MemberEpoch > joinEpoch:
		return heartbeatError(errorf(kafka.ErrGroupIDNotFound, "Consumer group %s not found.", q.Group))
	case g == nil && q.MemberEpoch < joinEpoch:
		return heartbeatError(errorf(kafka.ErrGroupIDNotFound, "Group %s not found.", q.Group))
	case g == nil || isClassic:
		g = k.groupOrNew(x, q.Group)
		g.Membership, g.Consumers = Membership{State: Empty}, &Consumers{Epoch: 1, AssignmentEpoch: 1}
	}
	c := g.Consumers
	if q.MemberEpoch < joinEpoch {
		return k.consumerLeaves(q, c)
	}
	were := len(c.Members)
	m, err := k.admit(x, q, c)
	if err != nil {
		return heartbeatError(err)
	}
	if len(c.Members) < were && !k.Broker.Apache {
		return k.acceptUntracked(x, q.Group) // Odradek rebalances after it has merged two members
	}
	before, assignor := *m, k.assignor(c)
	m.update(x, q)
	k.learnTopicIDs(c, x)
	if slices.ContainsFunc(k.allTopics(c), func(t TopicSize) bool { return t.ID.IsZero() }) {
		return k.acceptUntracked(x, q.Group) // topics with unknown IDs cannot be distinguished
	}
	if len(c.Members) < were && !slices.Equal(k.allTopics(c), c.Topics) {
		// admit merged two members; the resulting epoch bump is not modelled
		return k.acceptUntracked(x, q.Group)
	}
	if k.mayExceedBatch(c) {
		return k.acceptUntracked(x, q.Group)
	}
	if len(c.Members) < were && m.AssignorID != before.AssignorID {
		return k.acceptUntracked(x, q.Group) // the coordinator still counts the merged member's choice
	}
	return k.completeHeartbeat(x, q, g, m, &before, k.assignor(c) != assignor)
}

// mayExceedBatch reports whether a group subscribes to so many partitions that the coordinator's
// records may not fit in one batch. Each partition counts twice, because the coordinator writes the
// target and current assignments in the same batch.
func (k *Kafka) mayExceedBatch(c *Consumers) bool {
	const numberBytes, overhead = 4, 1000
	bytes := int64(overhead)
	for _, t := range k.allTopics(c) {
		bytes += 2 * numberBytes * int64(t.Partitions)
	}
	return bytes > k.Number(&Topic{}, "max.message.bytes")
}

// completeHeartbeat finishes a heartbeat whose fields have been applied to m. before is the
// member's previous state.
func (k *Kafka) completeHeartbeat(x *Exchange, q *consumerHeartbeatRequest, g *Group, m,
	before *Consumer, newAssignor bool) kmsg.Response {
	c := g.Consumers
	resubscribed := !slices.Equal(before.Topics, m.Topics)
	if now := k.allTopics(c); resubscribed || newAssignor || !slices.Equal(now, c.Topics) {
		c.Epoch, c.Topics = c.Epoch+1, now
	}
	replaced, waits := k.assignmentAge(g, x)
	if c.AssignmentEpoch < c.Epoch && replaced && (!waits || !c.Waits) {
		k.assign(c, x)
	}
	c.Waits, c.Silenced = false, false
	k.reconcile(c, m, q, resubscribed)
	m.Until = after(x.Called, k.groupNumber(g.Name, config.GroupSessionTimeoutMs))
	if m.State == Revoking && !m.sameState(before) {
		m.RevokeUntil, m.RevokeEpoch = after(x.Called, m.RebalanceMillis), m.Epoch
	}
	response := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	id := m.ID
	response.MemberID, response.MemberEpoch = &id, m.Epoch
	response.HeartbeatIntervalMillis = k.groupNumber(g.Name, config.GroupHeartbeatIntervalMs)
	all := q.RebalanceTimeoutMillis != -1 && q.Topics != nil &&
		(q.SubscribedTopicNames != nil || q.SubscribedTopicRegex != nil)
	if q.MemberEpoch == joinEpoch || all || !slices.Equal(m.Has, before.Has) {
		response.Assignment = m.assignment()
	}
	return response
}

// sameState reports whether two members have the same ID, epochs, state and partitions.
func (m *Consumer) sameState(other *Consumer) bool {
	return m.ID == other.ID && m.Epoch == other.Epoch && m.PreviousEpoch == other.PreviousEpoch &&
		m.State == other.State && slices.Equal(m.Has, other.Has) &&
		slices.Equal(m.GivesUp, other.GivesUp)
}

// validateHeartbeat runs the checks that do not depend on the group's state.
func (k *Kafka) validateHeartbeat(q *consumerHeartbeatRequest) *apiError {
	invalid := func(format string, about ...any) *apiError {
		return errorf(kafka.ErrInvalidRequest, format, about...)
	}
	empty := func(text *string) bool {
		return text != nil && strings.Trim(*text, " \t\n\r\x00") == ""
	}
	namesItself := q.Version >= 1 || q.MemberEpoch > joinEpoch || q.MemberEpoch == leaveEpoch
	joins := q.MemberEpoch == joinEpoch
	assignors := strings.Split(k.Broker.value("group.consumer.assignors"), ",")
	switch {
	case namesItself && empty(&q.MemberID):
		return invalid("MemberId can't be empty.")
	case empty(&q.Group):
		return invalid("GroupId can't be empty.")
	case empty(q.InstanceID):
		return invalid("InstanceId can't be empty.")
	case empty(q.RackID):
		return invalid("RackId can't be empty.")
	case joins && q.RebalanceTimeoutMillis == -1:
		return invalid("RebalanceTimeoutMs must be provided in first request.")
	case joins && (q.Topics == nil || len(q.Topics) > 0):
		return invalid("TopicPartitions must be empty when (re-)joining.")
	case joins && q.SubscribedTopicNames == nil && q.SubscribedTopicRegex == nil:
		return invalid("Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when " +
			"(re-)joining.")
	case q.MemberEpoch == staticLeaveEpoch && q.InstanceID == nil:
		return invalid("InstanceId can't be null.")
	case q.MemberEpoch < staticLeaveEpoch:
		return invalid("MemberEpoch is invalid.")
	case q.ServerAssignor != nil && !slices.Contains(assignors, *q.ServerAssignor):
		return errorf(kafka.ErrUnsupportedAssignor, "ServerAssignor %s is not supported. Supported "+
			"assignors: %s.", *q.ServerAssignor, strings.Join(assignors, ", "))
	}
	return nil
}

// admit finds or adds the member that sent a heartbeat. If an existing member joins with the
// instance ID of a static member that left temporarily, the two are merged: the sender takes over
// the static member's entry, and the sender's old entry is removed.
func (k *Kafka) admit(x *Exchange, q *consumerHeartbeatRequest,
	c *Consumers) (*Consumer, *apiError) {
	joins := q.MemberEpoch == joinEpoch
	m := c.member(q.MemberID)
	var static *Consumer
	if q.InstanceID != nil {
		static = c.instance(*q.InstanceID)
	}
	// A returning static member does not enlarge the group.
	if most := int(k.Broker.number("group.consumer.max.size")); len(c.Members) >= most && m == nil &&
		static == nil {
		return nil, errorf(kafka.ErrGroupMaxSizeReached,
			"The consumer group has reached its maximum capacity of %d members.", most)
	}
	if !joins {
		m, err := c.sender(q)
		if err == nil {
			err = m.validateEpoch(q)
		}
		return m, err
	}
	switch {
	case static != nil && static.Epoch != staticLeaveEpoch:
		return nil, errorf(kafka.ErrUnreleasedInstanceID, "Static member %s with instance id %s "+
			"cannot join the group because the instance id is owned by %s member.", q.MemberID,
			*q.InstanceID, static.ID)
	case static != nil:
		c.Members = slices.DeleteFunc(c.Members,
			func(other *Consumer) bool { return other == m && other != static })
		static.ID, static.Epoch, static.PreviousEpoch = q.MemberID, 0, 0
		slices.SortFunc(c.Members, func(a, b *Consumer) int { return cmp.Compare(a.ID, b.ID) })
		return static, nil
	case m == nil:
		m = &Consumer{ID: q.MemberID, PreviousEpoch: -1, RebalanceMillis: -1}
		if m.ID == "" {
			m.ID = generatedMemberID(x)
		}
		c.add(m)
	}
	return m, nil
}

// sender returns the member that a request identifies by member ID and, if static, instance ID.
func (c *Consumers) sender(q *consumerHeartbeatRequest) (*Consumer, *apiError) {
	if q.InstanceID == nil {
		m := c.member(q.MemberID)
		if m == nil {
			return nil, errorf(kafka.ErrUnknownMemberID, "Member %s is not a member of group %s.",
				q.MemberID, q.Group)
		}
		return m, nil
	}
	m := c.instance(*q.InstanceID)
	if m == nil {
		return nil, errorf(kafka.ErrUnknownMemberID, "Instance id %s is unknown.", *q.InstanceID)
	}
	if m.ID != q.MemberID {
		return nil, errorf(kafka.ErrFencedInstanceID, "Static member %s with instance id %s was "+
			"fenced by member %s.", q.MemberID, *q.InstanceID, m.ID)
	}
	return m, nil
}

// validateEpoch rejects a heartbeat with the wrong member epoch. The previous epoch is accepted
// too, because the member may have missed the last response, but only if every partition that it
// reports as owned is still assigned to it.
func (m *Consumer) validateEpoch(q *consumerHeartbeatRequest) *apiError {
	than := "smaller"
	switch {
	case q.MemberEpoch == m.Epoch:
		return nil
	case q.MemberEpoch > m.Epoch:
		than = "greater"
	case q.MemberEpoch == m.PreviousEpoch && q.Topics != nil &&
		!slices.ContainsFunc(reported(q), func(p Part) bool { return !holds(m.Has, p) }):
		return nil
	}
	return errorf(kafka.ErrFencedMemberEpoch, "The consumer group member has a %s member epoch (%d) "+
		"than the one known by the group coordinator (%d). The member must abandon all its "+
		"partitions and rejoin.", than, q.MemberEpoch, m.Epoch)
}

// generatedMemberID returns the ID that the broker generated for a member that sent none.
func generatedMemberID(x *Exchange) string {
	seen, _ := x.Seen.(*kmsg.ConsumerGroupHeartbeatResponse)
	form := regexp.MustCompile("^[0-9A-Za-z_][0-9A-Za-z_-]{21}$")
	if seen == nil || seen.MemberID == nil || !form.MatchString(*seen.MemberID) {
		return fmt.Sprint(unknownIDPrefix, x.Called)
	}
	return *seen.MemberID
}

// update applies the member fields of a heartbeat.
func (m *Consumer) update(x *Exchange, q *consumerHeartbeatRequest) {
	m.ClientID, m.Host = x.ClientID, x.Host
	for _, field := range []struct{ to, from **string }{{&m.InstanceID, &q.InstanceID},
		{&m.RackID, &q.RackID}, {&m.AssignorID, &q.ServerAssignor}} {
		if *field.from != nil {
			*field.to = *field.from
		}
	}
	if q.RebalanceTimeoutMillis != -1 {
		m.RebalanceMillis = q.RebalanceTimeoutMillis
	}
	if q.SubscribedTopicNames != nil {
		m.Topics = slices.Compact(slices.Sorted(slices.Values(q.SubscribedTopicNames)))
	}
}

// consumerLeaves handles a leave heartbeat. A static member that leaves temporarily keeps its
// partitions until its session expires.
func (k *Kafka) consumerLeaves(q *consumerHeartbeatRequest, c *Consumers) kmsg.Response {
	m, err := c.sender(q)
	if err != nil {
		return heartbeatError(err)
	}
	response := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	id := m.ID
	response.MemberID, response.MemberEpoch = &id, q.MemberEpoch
	if q.MemberEpoch == leaveEpoch {
		k.removeConsumers(c, m.ID)
		return response
	}
	m.Epoch, m.GivesUp = staticLeaveEpoch, nil
	for i := range m.Has {
		m.Has[i].Epoch = 0
	}
	return response
}

func heartbeatError(err *apiError) kmsg.Response {
	response := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	response.ErrorCode, response.ErrorMessage = err.fields()
	return response
}

// acceptUntracked stops tracking a group and accepts the observed response.
func (k *Kafka) acceptUntracked(x *Exchange, group string) kmsg.Response {
	k.untrack(group)
	k.GaveUp = true
	if x.Seen != nil {
		return x.Seen
	}
	return x.Request.ResponseKind()
}
