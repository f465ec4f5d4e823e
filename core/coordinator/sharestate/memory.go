package sharestate

import (
	"odradek/core/base/budget"
	"odradek/core/coordinator/sharestate/record"
)

// Estimates of the memory of a share partition without its group ID, and of each range.
const (
	partitionBytes = 208
	rangeBytes     = 24
)

// UseBudget makes the coordinator count its state. It must be called before the first Apply.
func (c *Coordinator) UseBudget(account *budget.Account) { c.account = account }

func sizeOf(key record.Key, p *partition) int64 {
	return int64(partitionBytes + len(key.Group) + cap(p.Ranges)*rangeBytes)
}

// put replaces the state of a share partition. Nil deletes it.
func (c *Coordinator) put(key record.Key, p *partition) {
	topic := key.Partition.Topic
	if old, ok := c.partitions.Get(key); ok {
		c.account.Add(-sizeOf(key, old))
		c.keysByTopic[topic]--
	}
	if p == nil {
		c.partitions.Delete(key)
	} else {
		c.partitions.Put(key, p)
		c.account.Add(sizeOf(key, p))
		c.keysByTopic[topic]++
	}
	if c.keysByTopic[topic] == 0 {
		delete(c.keysByTopic, topic)
	}
}

// admits reports whether a new share partition fits the budget.
//
// Stored state never expires, so it must leave memory for the sessions and loaded partitions of
// existing groups. The reserve grows with the topic's part of the keys, which are spread evenly
// over the coordinators. Random group IDs on one topic are therefore rejected first.
func (c *Coordinator) admits(key record.Key) bool {
	used := c.account.Bytes()
	if c.options.UsedBytes != nil {
		used = c.options.UsedBytes()
	}
	onTopic := used * c.keysByTopic[key.Partition.Topic] / int64(max(c.Len(), 1))
	pending := int64(len(c.written)+1) * sizeOf(key, &partition{})
	return c.account.Admits(budget.Claim{Owner: key.Group, Bytes: pending + used/4 + onTopic/2})
}
