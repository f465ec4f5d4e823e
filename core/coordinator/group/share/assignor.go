package share

import (
	"slices"

	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/assign"
	"odradek/core/kafka"
	"odradek/core/order"
)

// assignorName is the only value of group.share.assignors.
const assignorName = "simple"

// assignSimple returns a target for each member. Every topic in assignable must have a subscriber.
// If all members have the same subscription, all partitions are balanced together. Otherwise each
// topic is balanced separately.
func assignSimple(
	members []assign.Member, assignable assign.Set, pace coordinator.Pace,
) []assign.Set {
	pools := [][]kafka.TopicPartition{flatten(assignable)}
	differs := func(m assign.Member) bool {
		a, b := m.Topics, members[0].Topics
		shared := len(a) > 0 && len(a) == len(b) && &a[0] == &b[0]
		return !shared && !slices.Equal(a, b)
	}
	if len(assignable) == 0 || slices.ContainsFunc(members, differs) {
		pools = nil
		for i := range assignable {
			pools = append(pools, flatten(assignable[i:i+1]))
		}
	}
	holders := make([]holder, len(members))
	for _, partitions := range pools {
		var subscribers []*holder
		for i, m := range members {
			if _, ok := slices.BinarySearchFunc(m.Topics, partitions[0].Topic, kafka.TopicID.Compare); ok {
				holders[i].previous, holders[i].count = m.Target, 0
				subscribers = append(subscribers, &holders[i])
			}
		}
		// Put the least loaded subscribers first, so that they get the extra partitions of an uneven
		// split.
		order.SortStable(subscribers, func(a, b *holder) int { return len(a.next) - len(b.next) })
		newPool(partitions, subscribers).balance()
		pace.Work(len(members) + len(partitions))
	}
	targets := make([]assign.Set, len(members))
	for i := range holders {
		targets[i] = setOf(holders[i].next)
		pace.Work(len(holders[i].next))
	}
	return targets
}

// holder is a member's working state while the assignor runs.
type holder struct {
	previous assign.Set
	next     []kafka.TopicPartition
	// count is the member's number of partitions in the current pool.
	count int
	// visited points to the partition that fill is visiting, if the member holds it.
	visited *kafka.TopicPartition
}

// pool divides partitions among members that subscribe to all of them. Each partition has
// ceil(members / partitions) slots, each for a different member, and each member gets either quota
// or quota+1 partitions.
type pool struct {
	partitions []kafka.TopicPartition
	members    []*holder
	// holders lists the members that hold each partition. Each list has at most sharing entries, the
	// number of slots per partition.
	holders        [][]*holder
	sharing, quota int
	// remainder is the number of members that may still exceed the quota.
	remainder int
}

func newPool(partitions []kafka.TopicPartition, members []*holder) *pool {
	sharing := (len(members) + len(partitions) - 1) / len(partitions)
	slots := sharing * len(partitions)
	return &pool{partitions: partitions, members: members, holders: make([][]*holder, len(partitions)),
		sharing: sharing, quota: slots / len(members), remainder: slots % len(members)}
}

// balance keeps as much of the previous assignment as the quotas allow, then assigns the rest.
func (p *pool) balance() {
	previous := p.previousHolders()
	p.fill(p.quota, previous)
	p.fill(p.quota+1, previous)
	p.fill(p.quota, nil)
	p.fill(p.quota+1, nil)
	assert.That(p.remainder == 0, "the simple assignor fills every slot")
}

// previousHolders lists the members that held each partition before.
func (p *pool) previousHolders() [][]*holder {
	previous := make([][]*holder, len(p.partitions))
	first, last := p.partitions[0].Topic, p.partitions[len(p.partitions)-1].Topic
	for _, m := range p.members {
		held := m.previous
		if first == last {
			held = assign.Set{{Topic: first, Partitions: held.Of(first)}}
		}
		for _, partition := range flatten(held) {
			if i, ok := slices.BinarySearchFunc(p.partitions, partition, kafka.TopicPartition.Compare); ok {
				previous[i] = append(previous[i], m)
			}
		}
	}
	return previous
}

// fill gives free slots to members with fewer than limit partitions. If previous is not nil, a
// member gets only partitions that it held before.
func (p *pool) fill(limit int, previous [][]*holder) {
	full := func(m *holder) bool {
		return m.count >= limit || (m.count == p.quota && p.remainder == 0)
	}
	candidates := p.members
	for i, partition := range p.partitions {
		if previous != nil {
			candidates = previous[i]
		}
		for len(candidates) > 0 && full(candidates[0]) {
			candidates = candidates[1:]
		}
		for _, m := range p.holders[i] {
			m.visited = &p.partitions[i]
		}
		for _, m := range candidates {
			if len(p.holders[i]) == p.sharing {
				break
			}
			if full(m) || m.visited == &p.partitions[i] {
				continue
			}
			if m.count == p.quota {
				p.remainder--
			}
			m.count++
			m.next, p.holders[i] = append(m.next, partition), append(p.holders[i], m)
		}
	}
}
