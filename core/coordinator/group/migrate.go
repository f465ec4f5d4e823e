package group

import (
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/classic"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/kafka"
)

// finishConsumerStep adds a consumer group's decision to the step. It then reschedules the group's
// timer or, after a downgrade, replaces the group with a classic one. If the records do not fit
// in a batch, the group stays unchanged and the request, if any, is rejected. The removal of
// expired members is exempt: the runtime writes it whatever its size.
func (c *Coordinator) finishConsumerStep(s *Step, g consumerGroup, d coordinator.Decision,
	down *consumer.Downgrade) {
	var created *classic.Group
	if down != nil {
		created = c.downgradeToClassic(s, g, &d, down)
	}
	// A request's failed write would affect other groups only if it is volatile.
	limited := d.Volatile
	if s.timed {
		limited = down != nil || !startsWithTombstone(d)
	}
	if limited && !c.fitsAlone(d) {
		g.TooLarge(d.Records, down)
		if created != nil {
			created.Retire()
		}
		g.Resume(s.consumer(g.ID()))
		g.scheduleTimer(s)
		s.tooLarge = true
		return
	}
	s.Decision.Add(d)
	if created == nil {
		g.scheduleTimer(s)
		return
	}
	g.Retire()
	c.groups.Put(g.ID(), classicGroup{created})
}

// downgradeToClassic creates the classic group that replaces a consumer group, and adds its record
// to d.
func (c *Coordinator) downgradeToClassic(s *Step, g consumerGroup, d *coordinator.Decision,
	down *consumer.Downgrade) *classic.Group {
	members := make([]classic.Member, 0, len(down.Members))
	for _, m := range down.Members {
		members = append(members, classic.Member{MemberID: m.MemberID, GroupInstanceID: m.InstanceID,
			ClientID: m.ClientID, ClientHost: m.ClientHost, RebalanceTimeoutMs: m.RebalanceTimeoutMs,
			SessionTimeoutMs: m.SessionTimeoutMs, Protocols: m.Protocols, Assignment: m.Assignment})
	}
	step := s.classic()
	step.Decision = d
	return classic.TakeOver(g.ID(), c.timers, step, down.Generation, members, down.Rebalance)
}

// forConsumer returns the group for a member that joins with the consumer protocol: the existing
// group, a new one, or a converted classic group. The caller adds the group to the coordinator once
// the member is accepted.
func (c *Coordinator) forConsumer(s *Step, id string) (*consumer.Group, kafka.ErrorCode, string) {
	if g, ok := c.consumer(id); ok {
		return g.Group, kafka.None, ""
	}
	old := c.classic(id)
	switch {
	case old == nil && c.group(id) != nil:
		return nil, kafka.ErrGroupIDNotFound, "Group " + id + " is not a consumer group."
	case old == nil:
		return consumer.New(id), kafka.None, ""
	case old.State() == classic.Empty:
		s.Decision.Write(old.Tombstone())
		return consumer.New(id), kafka.None, ""
	}
	call := s.consumer(id)
	if reason := upgradeRejection(call, old); reason != "" {
		return nil, kafka.ErrGroupIDNotFound,
			"Cannot upgrade classic group " + id + " to consumer group because " + reason
	}
	members := old.Members()
	converted := make([]consumer.ClassicMember, 0, len(members))
	for _, m := range members {
		converted = append(converted, consumer.ClassicMember{MemberID: m.MemberID,
			InstanceID: m.GroupInstanceID, ClientID: m.ClientID, ClientHost: m.ClientHost,
			RebalanceTimeoutMs: m.RebalanceTimeoutMs, SessionTimeoutMs: m.SessionTimeoutMs,
			Protocols: m.Protocols, Assignment: m.Assignment})
	}
	created, d, reason := consumer.Upgrade(call, id, old.Generation(), old.State() == classic.Stable,
		converted)
	if reason != "" {
		return nil, kafka.ErrGroupIDNotFound,
			"Cannot upgrade classic group " + id + " to consumer group because " + string(reason)
	}
	s.Decision.Write(old.Tombstone())
	s.Decision.Add(d)
	return created, kafka.None, ""
}

// upgradeRejection returns the reason that a non-empty classic group cannot be upgraded, or "".
func upgradeRejection(call *consumer.Call, g *classic.Group) string {
	switch {
	case !call.Settings.MigrationPolicy.Upgrade():
		return "online upgrade is disabled."
	case g.ProtocolType() != classic.ProtocolType:
		return "the group does not use the consumer embedded protocol."
	case g.Size() > call.Settings.MaxSize:
		return "the group size exceeds the consumer group maximum size."
	}
	return ""
}
