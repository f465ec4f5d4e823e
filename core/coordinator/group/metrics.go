package group

import (
	"iter"
	"slices"

	"odradek/core/coordinator/group/offset"
	"odradek/core/coordinator/group/record"
)

// MemberCounts yields the ID and the number of members of each group whose ID is at least from, in
// order. The coordinator must not change during iteration.
func (c *Coordinator) MemberCounts(from string) iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for id, g := range c.groups.From(from) {
			if !yield(id, g.Size()) {
				return
			}
		}
	}
}

// Offsets yields a group's offsets in key order, without those of open transactions. Their records
// may not be committed yet. The coordinator must not change during iteration.
func (c *Coordinator) Offsets(id string) iter.Seq2[offset.Key, *record.OffsetCommitValue] {
	return c.offsets.Of(id)
}

// ConsumedTopics returns the sorted names of the topics that a group subscribes to or has offsets
// in. They need not exist.
func (c *Coordinator) ConsumedTopics(id string) (names []string) {
	if g, ok := c.group(id).(subscriber); ok {
		names = g.SubscribedTopics()
	}
	for key := range c.offsets.Of(id) {
		if len(names) == 0 || names[len(names)-1] != key.Topic {
			names = append(names, key.Topic)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// subscriber is a group whose members commit offsets. The caller owns the returned list.
type subscriber interface{ SubscribedTopics() []string }

var _ = []subscriber{classicGroup{}, (*consumerGroup)(nil), (*streamsGroup)(nil)}
