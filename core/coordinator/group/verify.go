package group

import (
	"odradek/core/assert"
	"odradek/core/kafka"
)

// Verify asserts the invariants that hold between steps once the coordinator is loaded. It scans
// the whole state, and is for tests and the simulator.
func (c *Coordinator) Verify() {
	if !c.loaded {
		return
	}
	for id, g := range c.groups.Entries() {
		switch g := g.(type) {
		case classicGroup:
			g.Verify(id)
		case shareGroup:
			g.Verify()
		case streamsGroup:
			g.Verify()
		case consumerGroup:
			g.Verify(id)
			assert.That(g.Exists(), "a consumer group in memory has records")
			assert.That(g.due.Set() == (g.NextDeadline() != kafka.Never),
				"a group's timer is set exactly when it has a deadline")
		}
	}
	for id := range c.offsets.Groups("") {
		assert.That(c.groups.Has(id), "committed offsets belong to an existing group")
	}
	c.verifyLedger()
}
