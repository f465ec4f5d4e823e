package group

import (
	"iter"

	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/coordinator/group/offset"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// consumerGroup adapts a consumer group (KIP-848) to Group.
type consumerGroup struct {
	*consumer.Group
	timers *timer.Queue
	// due fires at the group's earliest deadline.
	due *timer.Timer
}

var _ Group = consumerGroup{}

// Type implements Group.
func (g consumerGroup) Type() Type { return Consumer }

// State implements Group.
func (g consumerGroup) State() string { return string(g.Group.State()) }

// ProtocolType implements Group.
func (g consumerGroup) ProtocolType() string { return consumer.ClassicProtocolType }

// Begin implements Group.
func (g consumerGroup) Begin(s *Step) {
	g.Resume(s.consumer(g.ID()))
	g.scheduleTimer(s)
}

// Expired implements Group.
func (g consumerGroup) Expired(s *Step, t *timer.Timer) {
	if t != g.due {
		return
	}
	d, down := g.Expire(s.consumer(g.ID()))
	s.coordinator.finishConsumerStep(s, g, d, down)
}

// scheduleTimer sets the timer to the group's earliest deadline. If that deadline has already
// passed, the timer fires in a later step, because this step's records must be applied first.
func (g consumerGroup) scheduleTimer(s *Step) {
	next := g.NextDeadline()
	if next == kafka.Never {
		g.timers.Stop(g.due)
		return
	}
	g.timers.Start(g.due, max(next, s.Now+1))
}

// Retire implements Group.
func (g consumerGroup) Retire() { g.timers.Stop(g.due) }

// MayCommit implements Group. As in Kafka, one rejected partition fails the whole request. A
// transactional commit needs no member ID, and with a stale member epoch it fails with
// ILLEGAL_GENERATION in every version.
func (g consumerGroup) MayCommit(_ *Step, c offset.Committer,
	topics []offset.CommitTopic) kafka.ErrorCode {
	if c.Transactional && c.IsNobody() {
		return kafka.None
	}
	code := g.mayCommit(c, topics)
	if code == kafka.ErrStaleMemberEpoch {
		return c.StaleEpochError()
	}
	return code
}

func (g consumerGroup) mayCommit(c offset.Committer, topics []offset.CommitTopic) kafka.ErrorCode {
	check, code := g.CheckCommit(consumer.Committer{MemberID: c.MemberID,
		Epoch: kafka.MemberEpoch(c.GenerationOrEpoch), Version: c.Version,
		Transactional: c.Transactional})
	for i := range topics {
		for j := range topics[i].Partitions {
			if code == kafka.None {
				code = check.Partition(topics[i].ID, kafka.Partition(topics[i].Partitions[j].Partition))
			}
		}
	}
	return code
}

// MayFetch implements Group.
func (g consumerGroup) MayFetch(memberID *string, epoch kafka.MemberEpoch) kafka.ErrorCode {
	return g.CheckFetch(memberID, epoch)
}

// MayDeleteOffsets implements Group. It always succeeds: the partitions of subscribed topics are
// rejected individually, after this check.
func (g consumerGroup) MayDeleteOffsets() kafka.ErrorCode { return kafka.None }

// MayDelete implements Group.
func (g consumerGroup) MayDelete() kafka.ErrorCode {
	if !g.Empty() {
		return kafka.ErrNonEmptyGroup
	}
	return kafka.None
}

// SubscribedTo implements Group.
func (g consumerGroup) SubscribedTo(topic string) bool { return g.Subscribed(topic) }

// Expiry implements Group. An offset's retention period starts when it is committed. Only offsets
// of topics without subscribers expire.
func (g consumerGroup) Expiry() (offset.Expiry, bool) { return offset.SinceCommit(), true }

// Idle implements Group.
func (g consumerGroup) Idle() bool { return g.Empty() }

// Stored implements Group.
func (g consumerGroup) Stored() iter.Seq[record.Record] { return g.Group.Stored() }

// consumer returns the consumer group with the ID, if there is one.
func (c *Coordinator) consumer(id string) (g consumerGroup, ok bool) {
	g, ok = c.group(id).(consumerGroup)
	return g, ok
}

// putConsumer adds a consumer group, replacing any other group with its ID.
func (c *Coordinator) putConsumer(created *consumer.Group) consumerGroup {
	g := consumerGroup{created, c.timers, &timer.Timer{Group: created.ID()}}
	c.put(created.ID(), g)
	return g
}

// applyConsumer applies a consumer group record, and creates the group if needed. If the group's
// offsets were replayed first, an empty classic group was created for them, and the new group
// replaces it. A tombstone is ignored if there is no consumer group, as after a downgrade to
// classic.
//
// The group is removed only at the tombstone of its ConsumerGroupMetadata record, which is written
// last. Removing it as soon as it has no records would be wrong: a live group briefly has none
// while its only member is being replaced.
func (c *Coordinator) applyConsumer(id string, r record.Record, tombstone bool) {
	g, ok := c.consumer(id)
	if !ok {
		if tombstone {
			return
		}
		g = c.putConsumer(consumer.New(id))
	}
	g.Apply(r)
	if _, epoch := r.(*record.ConsumerGroupMetadata); epoch {
		c.dropConsumer(g)
	}
	c.recount(id)
}

// dropConsumer removes a group if it has no records.
func (c *Coordinator) dropConsumer(g consumerGroup) {
	if !g.Exists() {
		c.remove(g.ID())
	}
}

// dropConsumers removes all consumer groups without records, after replay. applyConsumer can miss
// some, because another Kafka implementation may have written a group's tombstones in any order.
func (c *Coordinator) dropConsumers() {
	var empty []consumerGroup
	for _, g := range c.groups.Entries() {
		if g, ok := g.(consumerGroup); ok && !g.Exists() {
			empty = append(empty, g)
		}
	}
	for _, g := range empty {
		c.dropConsumer(g)
		c.recount(g.ID())
	}
}

// applyConsumerRecord applies r if it is a consumer group record.
func (c *Coordinator) applyConsumerRecord(r record.Record) {
	switch r := r.(type) {
	case *record.ConsumerGroupMetadata:
		c.applyConsumer(r.GroupID, r, r.Value == nil)
	case *record.ConsumerGroupPartitionMetadata:
		c.applyConsumer(r.GroupID, r, r.Value == nil)
	case *record.ConsumerGroupMemberMetadata:
		c.applyConsumer(r.GroupID, r, r.Value == nil)
	case *record.ConsumerGroupTargetAssignmentMetadata:
		c.applyConsumer(r.GroupID, r, r.Value == nil)
	case *record.ConsumerGroupTargetAssignmentMember:
		c.applyConsumer(r.GroupID, r, r.Value == nil)
	case *record.ConsumerGroupCurrentMemberAssignment:
		c.applyConsumer(r.GroupID, r, r.Value == nil)
	case *record.ConsumerGroupRegularExpression:
		c.applyConsumer(r.GroupID, r, r.Value == nil)
	}
}
