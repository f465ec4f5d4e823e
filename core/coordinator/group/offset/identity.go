package offset

import (
	"slices"

	"odradek/core/kafka"
)

// An offset belongs to the topic whose ID it stores. Apache Kafka and release 0.4 store some
// offsets without one. Such an offset belongs to the current topic of its name, unless a deletion
// of that name is in progress.
//
// One case cannot be decided: the topic is recreated before Adopt's rewrite is replicated, and a
// failover intervenes. The record's timestamp does not help, because metadata snapshots keep
// neither creation times nor deleted topics. As in Kafka, the new topic then gets the offset.

// isStale reports whether an offset belongs to an earlier topic of the same name.
func isStale(topics Topics, name string, committed, current kafka.TopicID) bool {
	if committed.IsZero() {
		return topics.IsDeleting(name)
	}
	return !current.IsZero() && committed != current
}

// lacksTopicID reports whether a committed or pending offset of the key has no topic ID.
func (s *Store) lacksTopicID(at groupKey) bool {
	if isUnidentified(s.Get(at.group, at.key)) {
		return true
	}
	return slices.ContainsFunc(s.open.at(at), func(o openOffset) bool {
		return isUnidentified(o.value)
	})
}

// AwaitsRewrite reports whether Adopt or TopicDeleted is about to replace an offset without a topic
// ID for one of the commit's partitions. A transactional commit would make them wait.
func (s *Store) AwaitsRewrite(topics Topics, c *Commit) bool {
	for _, t := range c.Topics {
		deleting := topics.IsDeleting(t.Name)
		if !deleting && s.adoption.keys.Len() == 0 {
			continue
		}
		s.Pace.Work(len(t.Partitions))
		for _, p := range t.Partitions {
			at := groupKey{c.group, Key{t.Name, kafka.Partition(p.Partition)}}
			// If they already wait for a transaction, it may need this commit to end.
			waits := s.Unstable(at.group, at.key)
			if deleting {
				waits = s.open.hasTopicID(at, t.ID)
			}
			if !waits && s.lacksTopicID(at) {
				return true
			}
		}
	}
	return false
}

// DeletionWaits reports whether TopicDeleted keeps an offset without a topic ID, because one for
// the new topic is pending. The deletion must stay in progress to hide it, and be repeated.
func (s *Store) DeletionWaits(group, topic string, currentID kafka.TopicID) bool {
	for key := range s.open.keys(group, topic) {
		at := groupKey{group, key}
		if s.open.hasTopicID(at, currentID) && s.lacksTopicID(at) {
			return true
		}
	}
	return false
}
