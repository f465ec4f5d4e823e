package share

import (
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// Expire is called when the group's timer fires. It starts the sessions of new members, and removes
// expired members until the batch is full.
func (g *Group) Expire(c *Call, capacity *coordinator.Capacity) {
	var expired []string
	next := kafka.Never
	for id, m := range g.members.Entries() {
		if m.deadline == 0 {
			m.deadline = c.Now.Plus(c.Settings.SessionTimeout)
		}
		// Include expired members in next, so that their removal is retried if the write fails.
		next = min(next, m.deadline)
		if m.deadline <= c.Due() && !capacity.Full() {
			c.Log.Warn("group member timed out", "group", g.id, "member", id)
			c.Decision.Write(g.memberTombstones(id)...)
			expired = append(expired, id)
		}
	}
	if len(expired) > 0 {
		g.membersRemoved(c, "member timed out", expired...)
	}
	if next != kafka.Never {
		g.wakeBy(max(next, c.Now+1)) // not before Now+1, so that these tombstones are applied first
	}
}

// Retire stops the group's timer.
func (g *Group) Retire() { g.timers.Stop(&g.sessions) }

// wakeBy makes the group's timer fire no later than the deadline.
func (g *Group) wakeBy(deadline kafka.Instant) {
	if !g.sessions.Set() || deadline < g.sessions.Due() {
		g.timers.Start(&g.sessions, deadline)
	}
}

// membersRemoved raises the group epoch by one for each removed member. An empty group has nothing
// to assign, so its assignment epoch follows at once, and its next member need not wait for the
// assignment interval.
func (g *Group) membersRemoved(c *Call, cause string, ids ...string) {
	hash := g.hashWithout(c, ids)
	epoch := g.epoch() + kafka.MemberEpoch(len(ids))
	g.rebalance(c, epoch, hash, cause)
	if len(ids) == g.members.Len() {
		c.Decision.Write(&record.ShareGroupTargetAssignmentMetadata{GroupID: g.id,
			Value: &record.ShareGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch}})
	}
}
