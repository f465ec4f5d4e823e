package share

import (
	"slices"

	"odradek/core/coordinator/group/assign"
	"odradek/core/kafka"
)

// BeginReset prepares an offset reset and creates the group if necessary. stored is the highest
// state epoch that the share coordinator has for the partitions. The returned state epoch exceeds
// both stored and every epoch that the group has used, so it fences delayed requests and the state
// cached by partition leaders.
func (g *Group) BeginReset(c *Call, partitions []kafka.TopicPartition, stored kafka.MemberEpoch) (
	kafka.MemberEpoch, *Rejection) {
	if rejected := g.requireEmpty(); rejected != nil || len(partitions) == 0 {
		return 0, rejected
	}
	s, ids := g.states(c.Topics), topicsOf(setOf(partitions))
	if slices.ContainsFunc(ids, func(id kafka.TopicID) bool { return s.deleting.Of(id) != nil }) {
		return 0, reject(kafka.ErrCoordinatorNotAvailable,
			"The previous offsets of group %s are still being deleted.", g.id)
	}
	epoch := max(stored+1, initialEpoch)
	if g.Exists() {
		epoch = max(epoch, g.epoch()+1)
	}
	c.Decision.Write(g.epochRecord(epoch, 0))
	s.add(ids, c.Topics)
	g.writeStates(c, s)
	return epoch, nil
}

// BeginDelete marks the share coordinator's state of the selected topics for deletion, so that
// Group.Work lists it. It returns the partitions of the selected topics that may have such state.
func (g *Group) BeginDelete(c *Call, selected func(kafka.TopicID) bool) (assign.Set, *Rejection) {
	if !g.Exists() {
		return nil, g.notFound()
	}
	if rejected := g.requireEmpty(); rejected != nil {
		return nil, rejected
	}
	s := g.states(c.Topics)
	isSelected := func(t assign.TopicPartitions) bool { return selected(t.Topic) }
	ids := topicsOf(slices.Concat(s.initializing, s.initialized, s.deleting))
	ids = slices.DeleteFunc(ids, func(id kafka.TopicID) bool { return !selected(id) })
	marked := wholeTopics(ids, c.Topics)
	s.update(&s.initializing, slices.DeleteFunc(slices.Clone(s.initializing), isSelected))
	s.update(&s.initialized, slices.DeleteFunc(slices.Clone(s.initialized), isSelected))
	s.update(&s.deleting, union(s.deleting, marked))
	g.writeStates(c, s)
	return marked, nil
}

func (g *Group) requireEmpty() *Rejection {
	if g.Empty() {
		return nil
	}
	return reject(kafka.ErrNonEmptyGroup, "The group is not empty.")
}
