package share

import (
	"slices"

	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// states is a working copy of the group's ShareGroupStatePartitionMetadata record, which lists the
// partitions that may have state in the share coordinator. It omits deleted topics, because the
// share coordinator removes their state by itself.
//
// All partitions of a topic become initializing when the group first uses the topic. So if a topic
// is listed but one of its partitions is not, that partition was added to the topic later. Such a
// partition starts at offset 0 regardless of share.auto.offset.reset, so that the group skips none
// of its records.
type states struct {
	initializing, initialized assign.Set
	// deleting holds whole topics.
	deleting assign.Set
	// changed is set if the copy differs from the record.
	changed bool
}

// Work lists the share coordinator requests that a group needs. The caller sends them only after
// the group's records are committed, and must not overlap two requests for one group.
type Work struct {
	// Delete lists the partitions whose state to delete. Report success with Group.StateDeleted.
	Delete []kafka.TopicPartition
	// Initialize lists the partitions to initialize. Report success with Group.StateInitialized.
	Initialize []Start
	// StateEpoch is the state epoch for Initialize.
	StateEpoch kafka.MemberEpoch
}

// Start is a partition's start offset. With kafka.NoOffset, share.auto.offset.reset applies.
type Start struct {
	Partition kafka.TopicPartition
	Offset    kafka.Offset
}

// Empty reports whether there is nothing to do.
func (w Work) Empty() bool { return len(w.Delete)+len(w.Initialize) == 0 }

// Work returns the pending requests. It depends only on the group's records and the topics, so a
// new coordinator continues where the previous one stopped.
func (g *Group) Work(topics consumer.Topics) Work {
	if g.isSettled(topics) {
		return Work{}
	}
	if cached := g.cachedSummary(topics); cached != nil && !cached.initializing {
		return Work{StateEpoch: g.epoch()}
	}
	w := g.states(topics).work(topicIDs(g.subscription(nil, nil, nil), topics), topics)
	w.StateEpoch = g.epoch()
	return w
}

// BeginWork returns the pending requests, like Work. If they include a deletion, it also rewrites
// the unchanged ShareGroupStatePartitionMetadata record. The write fences a former coordinator,
// which is needed because DeleteShareGroupState carries no epoch: a coordinator that has lost
// leadership cannot commit the record, and therefore never sends the request.
func (g *Group) BeginWork(c *Call) Work {
	w := g.Work(c.Topics)
	if len(w.Delete) > 0 {
		c.Decision.Write(&record.ShareGroupStatePartitionMetadata{GroupID: g.id, Value: g.listed})
	}
	return w
}

// StateInitialized records that partitions have state, which makes them assignable.
func (g *Group) StateInitialized(c *Call, partitions []kafka.TopicPartition) {
	s := g.states(c.Topics)
	done := slices.DeleteFunc(setOf(partitions), func(t assign.TopicPartitions) bool {
		return !s.uses(t.Topic)
	})
	s.update(&s.initializing, subtract(s.initializing, done))
	s.update(&s.initialized, union(s.initialized, done))
	g.writeStates(c, s)
}

// StateDeleted records that partitions have no state. A topic stays in the deleting list unless all
// its partitions are given.
func (g *Group) StateDeleted(c *Call, partitions []kafka.TopicPartition) {
	s := g.states(c.Topics)
	s.update(&s.deleting, wholeTopics(topicsOf(subtract(s.deleting, setOf(partitions))), c.Topics))
	g.writeStates(c, s)
}

// HasState reports whether the share coordinator may have state for the group.
func (g *Group) HasState(topics consumer.Topics) bool {
	s := g.states(topics)
	return len(s.initializing)+len(s.initialized)+len(s.deleting) > 0
}

func (g *Group) states(topics consumer.Topics) *states {
	s := &states{}
	if g.listed == nil {
		return s
	}
	existing := func(list []record.ShareTopic) (found []assign.TopicPartitions) {
		for _, t := range list {
			if _, ok := topics.TopicName(t.TopicID); ok {
				found = append(found, assign.TopicPartitions{Topic: t.TopicID, Partitions: t.Partitions})
			}
		}
		s.changed = s.changed || len(found) < len(list)
		return found
	}
	s.initializing = assign.MakeSet(existing(g.listed.InitializingTopics))
	s.initialized = assign.MakeSet(existing(g.listed.InitializedTopics))
	// A record written by Apache Kafka can list a topic as deleting and also as initializing or
	// initialized. Do not delete the state of such a topic.
	deleting := slices.DeleteFunc(topicsOf(existing(g.listed.DeletingTopics)), s.uses)
	s.deleting = wholeTopics(deleting, topics)
	return s
}

func (g *Group) writeStates(c *Call, s *states) {
	if !s.changed {
		return
	}
	value := &record.ShareGroupStatePartitionMetadataValue{
		InitializingTopics: encodeTopics(s.initializing, c.Topics),
		InitializedTopics:  encodeTopics(s.initialized, c.Topics),
		DeletingTopics:     encodeTopics(s.deleting, c.Topics)}
	for i := range value.DeletingTopics {
		value.DeletingTopics[i].Partitions = nil
	}
	c.Decision.Write(&record.ShareGroupStatePartitionMetadata{GroupID: g.id, Value: value})
}

func (s *states) update(set *assign.Set, value assign.Set) {
	s.changed = s.changed || !set.Equal(value)
	*set = value
}

// uses reports whether a topic is initializing or initialized.
func (s *states) uses(id kafka.TopicID) bool {
	return s.initializing.Of(id) != nil || s.initialized.Of(id) != nil
}

// lists reports whether a topic is in any of the three sets, which means that it may have state.
func (s *states) lists(id kafka.TopicID) bool { return s.uses(id) || s.deleting.Of(id) != nil }

// add marks the given topics as initializing, unless they are already initializing, initialized or
// being deleted.
func (s *states) add(ids []kafka.TopicID, topics consumer.Topics) {
	added := wholeTopics(slices.DeleteFunc(slices.Clone(ids), s.lists), topics)
	s.update(&s.initializing, union(s.initializing, added))
}

func (s *states) work(subscribed []kafka.TopicID, topics consumer.Topics) Work {
	w := Work{Delete: flatten(s.deleting)}
	for _, p := range flatten(subtract(wholeTopics(subscribed, topics), s.initialized)) {
		switch {
		case s.initializing.Has(p.Topic, p.Partition):
			w.Initialize = append(w.Initialize, Start{p, kafka.NoOffset})
		case s.uses(p.Topic):
			w.Initialize = append(w.Initialize, Start{p, 0})
		}
	}
	return w
}

func topicsOf(topics []assign.TopicPartitions) (ids []kafka.TopicID) {
	for _, t := range topics {
		ids = append(ids, t.Topic)
	}
	return ids
}

func encodeTopics(set assign.Set, topics consumer.Topics) (list []record.ShareTopic) {
	for _, t := range set {
		name, _ := topics.TopicName(t.Topic)
		list = append(list, record.ShareTopic{TopicID: t.Topic, TopicName: name,
			Partitions: t.Partitions})
	}
	return list
}
