package group

import (
	"bytes"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// storedVerifiedEvery is how often Verify runs its slowest check, verifyStored: once in this many
// calls.
const storedVerifiedEvery = 32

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
	if c.verified%storedVerifiedEvery == 0 {
		c.verifyStored()
	}
	c.verified++
}

// verifyStored asserts that replaying Stored into a new coordinator yields the same records.
func (c *Coordinator) verifyStored() {
	other := New(c.options)
	var before, after []byte
	for r := range c.Stored() {
		key, value := r.AppendKey(nil), r.AppendValue(nil)
		before = append(append(before, key...), value...)
		read, err := other.Parse(key, value)
		assert.That(err == nil && read != nil, "stored records can be parsed")
		other.Apply(read)
	}
	for r := range other.Stored() {
		after = r.AppendValue(r.AppendKey(after))
	}
	assert.That(bytes.Equal(before, after), "the stored records reproduce the state")
}
