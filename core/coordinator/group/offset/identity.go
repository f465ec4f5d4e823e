package offset

import (
	"slices"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// An offset belongs to the topic whose ID it stores. Apache Kafka and release 0.4 store some
// offsets without one. Such an offset belongs to the current topic of its name, unless a deletion
// of that name is in progress.

// isDeleting calls the optional method of Topics.
func isDeleting(topics Topics, name string) bool {
	tracker, ok := topics.(interface{ IsDeleting(name string) bool })
	return ok && tracker.IsDeleting(name)
}

// isStale reports whether an offset belongs to an earlier topic of the same name.
func isStale(topics Topics, name string, committed, current kafka.TopicID) bool {
	if committed.IsZero() {
		return isDeleting(topics, name)
	}
	return !current.IsZero() && committed != current
}

// lacksTopicID reports whether a committed or pending offset of the key has no topic ID.
func (s *Store) lacksTopicID(at groupKey) bool {
	if value := s.Get(at.group, at.key); value != nil && value.TopicID.IsZero() {
		return true
	}
	return slices.ContainsFunc(s.open.at(at), func(o openOffset) bool {
		return o.value != nil && o.value.TopicID.IsZero()
	})
}

// AwaitsDeletion reports whether TopicDeleted has yet to delete an offset without a topic ID for
// one of the commit's partitions. That tombstone would also discard a transactional commit.
func (s *Store) AwaitsDeletion(topics Topics, c *Commit) bool {
	for _, t := range c.Topics {
		if !isDeleting(topics, t.Name) {
			continue
		}
		s.Pace.Work(len(t.Partitions))
		for _, p := range t.Partitions {
			if s.lacksTopicID(groupKey{c.group, Key{t.Name, kafka.Partition(p.Partition)}}) {
				return true
			}
		}
	}
	return false
}

// Adopt rewrites a group's offsets that lack a topic ID with that of their topic, until the batch
// is full. A recreated topic then cannot inherit them even if the coordinator misses the deletion.
func (s *Store) Adopt(topics Topics, group string, room *coordinator.Room,
	d *coordinator.Decision) {
	for key, value := range s.Of(group) {
		if !value.TopicID.IsZero() {
			continue
		}
		s.Pace.Work(1)
		id, exists := topics.TopicID(key.Topic)
		if !exists || isDeleting(topics, key.Topic) {
			continue
		}
		if s.Unstable(group, key) {
			continue // the new record would supersede the pending offsets
		}
		if room.Full() {
			d.More = true
			return
		}
		adopted := *value
		adopted.TopicID = id
		d.Write(&record.OffsetCommit{Group: group, Topic: key.Topic, Partition: key.Partition,
			Value: &adopted})
	}
}
