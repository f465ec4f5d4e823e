package group

import (
	"slices"

	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/classic"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/kafka"
)

// VerifyReload passes a new coordinator to replay, and asserts that it then responds like c. It
// leaves c unchanged, and is for tests and the simulator. Each type of group states its own legal
// differences.
func (c *Coordinator) VerifyReload(m coordinator.Moment, replay func(coordinator.Machine)) {
	o := c.options
	loaded := New(Options{Settings: o.Settings, Topics: o.Topics, GroupConfig: o.GroupConfig,
		ShareSettings: o.ShareSettings, StreamsSettings: o.StreamsSettings})
	replay(loaded)
	assert.That(len(loaded.Loaded(m).Records) == 0, "loading writes no records")
	loaded.Verify()
	c.ledger.verifyFamilies()
	c.verifyTimers(m.Now)
	loaded.verifyTimers(m.Now)

	// The step belongs to the loaded coordinator, so that it has no shared cache, log or budget.
	s := loaded.step(m, nil)
	c.offsets.VerifyReload(s.Topics, loaded.offsets)
	ids := c.durableGroups()
	coordinator.AssertSame("the groups", ids, loaded.durableGroups())
	for _, id := range ids {
		s.verifyReload(id, c.group(id), loaded.group(id))
	}
}

// durableGroups omits the classic groups that were created for offsets that have since been aborted
// or deleted. Until its first rebalance ends, such a group has no record.
func (c *Coordinator) durableGroups() (ids []string) {
	for id, g := range c.groups.Entries() {
		unrecorded := g.Type() == Classic && slices.Collect(g.Stored()) == nil
		if !unrecorded || c.offsets.Has(id) || g.State() == classic.Stable.String() {
			ids = append(ids, id)
		}
	}
	return ids
}

func (s *Step) verifyReload(id string, live, loaded Group) {
	coordinator.AssertSame("a group's type", live.Type(), loaded.Type())
	switch live := live.(type) {
	case classicGroup:
		live.VerifyReload(s.classic(), loaded.(classicGroup).Group)
	case consumerGroup:
		live.VerifyReload(s.consumer(id), loaded.(consumerGroup).Group)
	case shareGroup:
		live.VerifyReload(s.share(id), loaded.(shareGroup).Group)
	case streamsGroup:
		live.VerifyReload(s.streams(id), loaded.(streamsGroup).Group)
	}
}

// verifyTimers asserts that the coordinator wakes the groups that keep their own deadlines in time.
func (c *Coordinator) verifyTimers(now kafka.Instant) {
	verify := func(t *timer.Timer, deadline kafka.Instant) {
		if deadline != kafka.Never {
			assert.That(t.Set() && t.Due() <= max(deadline, now+1), "a group's timer fires by its deadline")
		}
	}
	for _, g := range c.groups.Entries() {
		switch g := g.(type) {
		case consumerGroup:
			verify(g.due, g.NextDeadline())
		case streamsGroup:
			verify(g.due, g.NextDeadline())
		}
	}
}
