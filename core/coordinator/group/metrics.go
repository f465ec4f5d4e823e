package group

import (
	"iter"

	"odradek/core/coordinator/group/offset"
	"odradek/core/coordinator/group/record"
)

// MemberCounts yields the ID and the number of members of each group whose ID is at least from, in
// order. The coordinator must not change during iteration.
func (c *Coordinator) MemberCounts(from string) iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for id, g := range c.groups.From(from) {
			if !yield(id, g.(populated).Size()) {
				return
			}
		}
	}
}

type populated interface{ Size() int }

var _ = []populated{classicGroup{}, (*consumerGroup)(nil), shareGroup{}, (*streamsGroup)(nil)}

// Offsets yields a group's offsets in key order, without those of open transactions. Their records
// may not be committed yet. The coordinator must not change during iteration.
func (c *Coordinator) Offsets(id string) iter.Seq2[offset.Key, *record.OffsetCommitValue] {
	return c.offsets.Of(id)
}
