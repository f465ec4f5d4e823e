package model

import (
	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// consumersDue returns the time-driven events that may have occurred in a consumer-protocol group
// before the response arrived:
//   - A member's session or rebalance timeout expired. If several members expire, the group epoch
//     is bumped either once in total or once per member.
//   - The assignment interval has not elapsed yet. This is returned as an event only if the known
//     bounds on the broker's clock allow both outcomes, so that the checker tries both.
func (k *Kafka) consumersDue(g *Group, x *Exchange) []func(*Kafka, *Group) {
	c := g.Consumers
	if c == nil {
		return nil
	}
	var all []func(*Kafka, *Group)
	for _, m := range c.Members {
		all = append(all, c.expirations(m, x.Returned)...)
	}
	if replaced, waits := k.assignmentAge(g, x); replaced && waits && !c.Waits {
		all = append(all, func(_ *Kafka, g *Group) { g.Consumers.Waits = true })
	}
	return all
}

// expirations returns an event for each way in which m may have timed out no later than until. The
// coordinator may have removed m before or after it noticed recent topic creations and deletions.
// It may also have removed m together with the previous member that timed out, with a single epoch
// bump for both.
func (c *Consumers) expirations(m *Consumer, until kafka.Instant) []func(*Kafka, *Group) {
	revokes := m.State == Revoking && m.RevokeEpoch == m.Epoch
	if m.Until > until && (!revokes || m.RevokeUntil > until) {
		return nil
	}
	id := m.ID
	expire := func(k *Kafka, g *Group) {
		k.removeConsumers(g.Consumers, id)
		g.Consumers.Silenced = true
	}
	expiredEarlier := func(k *Kafka, g *Group) {
		before := g.Consumers.Topics
		expire(k, g)
		g.Consumers.Topics = k.stillSubscribed(g.Consumers, before)
	}
	all := []func(*Kafka, *Group){expire, expiredEarlier}
	if c.Silenced {
		for _, one := range all[:2] {
			all = append(all, func(k *Kafka, g *Group) {
				g.Consumers.Epoch-- // first, because an emptied group copies it to AssignmentEpoch
				one(k, g)
			})
		}
	}
	return all
}

// stillSubscribed returns the given topics that still have a subscriber or have been deleted.
func (k *Kafka) stillSubscribed(c *Consumers, topics []TopicSize) (all []TopicSize) {
	for _, one := range topics {
		if t := k.topicByID(one.ID); t == nil || c.subscribesTo(t.Name) {
			all = append(all, one)
		}
	}
	return all
}

// assignmentAge checks the assignment interval, the minimum time between two target assignments
// (KIP-1263). replaced reports that the interval may have elapsed, so that a heartbeat computes a
// new target assignment. waits reports that the interval may still be running. Both can be true,
// because only bounds on the broker's clock are known. If the clock was set back to before the last
// assignment, the interval counts as elapsed.
func (k *Kafka) assignmentAge(g *Group, x *Exchange) (replaced, waits bool) {
	c := g.Consumers
	interval := kafka.Timestamp(k.groupNumber(g.Name, config.GroupAssignmentIntervalMs))
	if interval == 0 || c.AssignedUntil == 0 {
		return true, false
	}
	replaced = x.WallFrom < c.AssignedUntil || x.WallUntil >= c.AssignedFrom+interval
	waits = x.WallUntil >= c.AssignedFrom && x.WallFrom < c.AssignedUntil+interval
	return replaced, waits
}

// withIntervalRunning returns a copy of the state in which the assignment interval of the
// heartbeat's group has not elapsed. It returns nil if the bounds on the broker's clock already
// determine whether the interval has elapsed. The copy is needed for an unanswered heartbeat, where
// no response shows which case applies.
func (k *Kafka) withIntervalRunning(x *Exchange) *Kafka {
	q, beats := x.Request.(*consumerHeartbeatRequest)
	if !beats {
		return nil
	}
	g := k.group(q.Group)
	if g == nil || g.Consumers == nil {
		return nil
	}
	if replaced, waits := k.assignmentAge(g, x); !replaced || !waits || g.Consumers.Waits {
		return nil
	}
	young := copyOf(k)
	young.group(q.Group).Consumers.Waits = true
	return young
}
