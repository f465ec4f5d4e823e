package consumer

import (
	"cmp"

	"odradek/core/assert"
	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/kafka"
	"odradek/core/order"
)

// counts holds aggregates over the members, so that requests need not scan them.
type counts struct {
	// bytes is the approximate memory of the group's contents, except for lists.
	bytes int
	// lists holds the members' lists of topic names.
	lists namelist.Pool
	// names counts the subscriptions to each topic.
	names *order.Map[string, nameCount]
	// hash is nil if names has changed since it was computed.
	hash *namesHash
	// regexes counts the members that use each regular expression.
	regexes *order.Map[string, int]
	// assignors counts the members that request each assignor.
	assignors *order.Map[string, int]
	// instances maps instance IDs to member IDs. It is never iterated over, so Go's random map order
	// cannot affect the simulation.
	instances map[string]string
	// owners counts the members that own each partition, as assigned or pending revocation. It is
	// never iterated over. Invariant: every count is 1 once the log is fully applied.
	owners map[kafka.TopicPartition]int
	// classic is the number of classic members.
	classic int
	// protocols counts the classic members that support each protocol. It is never iterated over.
	protocols map[string]int
}

// namesHash is the metadata hash of the subscribed topics at one Topics.Version. The group's stored
// hash can be older, because dropping a regular expression does not raise the epoch.
type namesHash struct{ version, value int64 }

// nameCount is the number of distinct lists and regular expressions that subscribe to a topic.
type nameCount struct{ lists, regexes int }

func newCounts() counts {
	return counts{
		names:     order.NewMap[string, nameCount](cmp.Compare[string]),
		regexes:   order.NewMap[string, int](cmp.Compare[string]),
		assignors: order.NewMap[string, int](cmp.Compare[string]),
		instances: map[string]string{},
		owners:    map[kafka.TopicPartition]int{},
		protocols: map[string]int{},
	}
}

// addMember counts a member's metadata.
func (c *counts) addMember(m *member) { c.count(m, 1) }

// removeMember undoes addMember.
func (c *counts) removeMember(m *member) { c.count(m, -1) }

func (c *counts) count(m *member, delta int) {
	c.bytes += delta * m.metadataSize()
	if c.lists.Add(m.SubscribedTopicNames, delta) {
		for _, name := range m.SubscribedTopicNames {
			c.countName(name, nameCount{lists: delta})
		}
	}
	if m.regex() != "" {
		countText(c.regexes, m.regex(), delta)
	}
	if m.ServerAssignor != nil {
		countText(c.assignors, *m.ServerAssignor, delta)
	}
	if m.static() {
		// While a static member is being replaced, the old and new members briefly share the instance ID.
		// c.instances then maps it to the member that was added last.
		if delta > 0 {
			c.instances[*m.InstanceID] = m.id
		} else if c.instances[*m.InstanceID] == m.id {
			delete(c.instances, *m.InstanceID)
		}
	}
	if m.classic() {
		c.classic += delta
		for _, protocol := range m.ClassicMemberMetadata.SupportedProtocols {
			c.protocols[protocol.Name] += delta
			if c.protocols[protocol.Name] == 0 {
				delete(c.protocols, protocol.Name)
			}
		}
	}
}

func countText(m *order.Map[string, int], key string, delta int) {
	count, _ := m.Get(key)
	count += delta
	assert.That(count >= 0, "a count is never negative")
	if count == 0 {
		m.Delete(key)
		return
	}
	m.Put(key, count)
}

func (c *counts) countName(name string, delta nameCount) {
	c.hash = nil
	count, _ := c.names.Get(name)
	count.lists += delta.lists
	count.regexes += delta.regexes
	assert.That(count.lists >= 0 && count.regexes >= 0,
		"subscription counts are never negative")
	if count == (nameCount{}) {
		c.names.Delete(name)
		return
	}
	c.names.Put(name, count)
}

func (c *counts) addRegex(topics []string) {
	c.bytes += namelist.Bytes(topics)
	for _, name := range topics {
		c.countName(name, nameCount{regexes: 1})
	}
}

func (c *counts) subtractRegex(topics []string) {
	c.bytes -= namelist.Bytes(topics)
	for _, name := range topics {
		c.countName(name, nameCount{regexes: -1})
	}
}

// hold counts a member's owned partitions.
func (c *counts) hold(m *member) { c.countHeld(m, 1) }

// release undoes hold.
func (c *counts) release(m *member) { c.countHeld(m, -1) }

func (c *counts) countHeld(m *member, delta int) {
	for _, o := range [2]owned{m.assigned, m.revoking} {
		for _, t := range o {
			for _, p := range t.Partitions {
				at := kafka.TopicPartition{Topic: t.TopicID, Partition: p}
				c.owners[at] += delta
				assert.That(c.owners[at] >= 0, "only an owned partition is released")
				if c.owners[at] == 0 {
					delete(c.owners, at)
				}
			}
			c.bytes += delta * (topicBytes + ownedBytes*len(t.Partitions))
		}
	}
}

// free reports whether a partition has no owner.
func (c *counts) free(topic kafka.TopicID, partition kafka.Partition) bool {
	return c.owners[kafka.TopicPartition{Topic: topic, Partition: partition}] == 0
}
