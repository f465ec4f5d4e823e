package group

import (
	"bytes"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// storedVerifiedEvery is how many calls of Verify there are for each that reads what is stored: it
// takes longer than all else.
const storedVerifiedEvery = 32

// Verify asserts what must hold between any two steps. It looks at everything, and is
// for tests and the simulator. Before it is loaded a coordinator promises nothing.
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
	if c.verified%storedVerifiedEvery == 0 {
		c.verifyStored()
	}
	c.verified++
}

// verifyStored asserts that whoever is given what is stored, and nothing else, stores the same.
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
