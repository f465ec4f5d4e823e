package model

import (
	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// consumersDue returns the time-driven events that may have occurred in a consumer-protocol group
// before the response arrived:
//   - A member's session or rebalance timeout expired. Several removals bump the group epoch either
//     once or once each.
//   - The assignment interval has not elapsed, if the clock bounds leave that open.
func (k *Kafka) consumersDue(g *Group, x *Exchange) []func(*Kafka, *Group) {
	c := g.Consumers
	if c == nil {
		return nil
	}
	var all []func(*Kafka, *Group)
	for _, m := range c.Members {
		all = append(all, c.expirations(m, x.Returned)...)
	}
	if replaced, waits := k.targetsAge(g, x); replaced && waits && !c.Waits {
		all = append(all, func(_ *Kafka, g *Group) { g.Consumers.Waits = true })
	}
	return all
}

// expirations returns the ways in which a member may have timed out by until. Its removal may have
// preceded or followed topic creations and deletions.
func (c *Consumers) expirations(m *Consumer, until kafka.Instant) []func(*Kafka, *Group) {
	revokes := m.State == Revoking && m.RevokeEpoch == m.Epoch
	if m.Until > until && (!revokes || m.RevokeUntil > until) {
		return nil
	}
	id := m.ID
	goes := func(k *Kafka, g *Group) {
		k.expel(g.Consumers, id)
		g.Consumers.Silenced = true
	}
	wentEarlier := func(k *Kafka, g *Group) {
		before := g.Consumers.Topics
		goes(k, g)
		g.Consumers.Topics = k.stillRead(g.Consumers, before)
	}
	all := []func(*Kafka, *Group){goes, wentEarlier}
	if c.Silenced {
		for _, one := range all[:2] {
			all = append(all, func(k *Kafka, g *Group) {
				one(k, g)
				g.Consumers.Epoch--
			})
		}
	}
	return all
}

// stillRead filters topics to those that are still subscribed or have been deleted.
func (k *Kafka) stillRead(c *Consumers, topics []TopicSize) (all []TopicSize) {
	for _, one := range topics {
		if t := k.topicByID(one.ID); t == nil || c.reads(t.Name) {
			all = append(all, one)
		}
	}
	return all
}

// targetsAge reports whether the assignment interval (KIP-1263) may have elapsed, so that a
// heartbeat replaces the targets, and whether it may still be running. An assignment time in the
// future means that the clock was set back.
func (k *Kafka) targetsAge(g *Group, x *Exchange) (replaced, waits bool) {
	c := g.Consumers
	interval := kafka.Timestamp(k.groupNumber(g.Name, config.GroupAssignmentIntervalMs))
	if interval == 0 || c.AssignedUntil == 0 {
		return true, false
	}
	replaced = x.WallFrom < c.AssignedUntil || x.WallUntil >= c.AssignedFrom+interval
	waits = x.WallUntil >= c.AssignedFrom && x.WallFrom < c.AssignedUntil+interval
	return replaced, waits
}

// withYoungTargets returns a copy of the state in which the assignment interval has not elapsed, or
// nil if there is no such ambiguity. It is for heartbeats without a response, where the outcome
// cannot be inferred later.
func (k *Kafka) withYoungTargets(x *Exchange) *Kafka {
	q, beats := x.Request.(*consumerBeat)
	if !beats {
		return nil
	}
	g := k.group(q.Group)
	if g == nil || g.Consumers == nil {
		return nil
	}
	if replaced, waits := k.targetsAge(g, x); !replaced || !waits || g.Consumers.Waits {
		return nil
	}
	young := copyOf(k)
	young.group(q.Group).Consumers.Waits = true
	return young
}
