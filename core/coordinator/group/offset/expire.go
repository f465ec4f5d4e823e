package offset

import (
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// Expiry is the start of an offset's retention period.
type Expiry struct {
	// since is the start of the retention period for all offsets. If it is NoTimestamp, each offset's
	// period starts at its own commit time.
	since kafka.Timestamp
}

// SinceCommit counts retention from each offset's commit time.
func SinceCommit() Expiry { return Expiry{kafka.NoTimestamp} }

// Since counts retention from moment or, if that is NoTimestamp, from each commit.
func Since(moment kafka.Timestamp) Expiry { return Expiry{moment} }

// passed reports whether an offset has expired. The offset's own ExpireTimestamp takes precedence.
func (e Expiry) passed(value *record.OffsetCommitValue, settings Settings,
	m coordinator.Moment) bool {
	if value.ExpireTimestamp != kafka.NoTimestamp {
		return m.AgeMs(value.CommitTimestamp) >= int64(value.ExpireTimestamp-value.CommitTimestamp)
	}
	since := e.since
	if since == kafka.NoTimestamp {
		since = value.CommitTimestamp
	}
	return m.AgeMs(since) >= int64(settings.retentionMillis())
}

// Expire writes tombstones for a group's expired offsets until the batch is full. It skips
// subscribed topics and offsets with a pending transactional commit. It returns the number of
// offsets scanned, and whether the group will have no offsets left.
func (s *Store) Expire(group string, from Expiry, subscribed func(topic string) bool,
	settings Settings, m coordinator.Moment, capacity *coordinator.Capacity,
	d *coordinator.Decision) (seen int, all bool) {
	all = !s.open.groups.Has(group)
	topic, isSubscribed := "", false
	for key, value := range s.Of(group) {
		if seen++; seen == 1 || topic != key.Topic {
			topic, isSubscribed = key.Topic, subscribed(key.Topic)
			s.Pace.Work(1)
		}
		if isSubscribed || !from.passed(value, settings, m) || s.Unstable(group, key) {
			all = false
			continue
		}
		if capacity.Full() {
			d.More = true
			return seen, false
		}
		s.WriteTombstone(group, key, d)
	}
	return seen, all
}

// TopicDeleted writes tombstones for a group's offsets of a deleted topic, until the batch is full.
// If the topic was recreated, currentID is its new ID, and offsets with that ID are kept. A
// tombstone also discards pending offsets, so an old offset stays if such a new one is pending.
// OffsetFetch hides it until a commit replaces it or CleanUp deletes it. For an offset without a
// topic ID, see DeletionWaits.
func (s *Store) TopicDeleted(group, topic string, currentID kafka.TopicID,
	capacity *coordinator.Capacity, d *coordinator.Decision) {
	stays := func(key Key) bool { return s.open.hasTopicID(groupKey{group, key}, currentID) }
	for key, value := range s.topic(group, topic) {
		if !currentID.IsZero() && value.TopicID == currentID {
			continue
		}
		if stays(key) {
			continue
		}
		if capacity.Full() {
			d.More = true
			return
		}
		s.WriteTombstone(group, key, d)
	}
	for key := range s.pendingOnly(group, topic) {
		if stays(key) {
			continue
		}
		if capacity.Full() {
			d.More = true
			return
		}
		s.WriteTombstone(group, key, d)
	}
}

// Groups yields the IDs >= first of groups with committed or pending offsets, in order.
func (s *Store) Groups(first string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		for group, ok := s.group(first); ok; group, ok = s.group(group + "\x00") {
			if !yield(group) {
				return
			}
		}
	}
}

// group returns the lowest group ID >= from that has committed or pending offsets.
func (s *Store) group(from string) (group string, ok bool) {
	for id := range s.groups.From(from) {
		group, ok = id, true
		break
	}
	for id := range s.open.groups.From(from) {
		if !ok || id < group {
			group, ok = id, true
		}
		break
	}
	return group, ok
}
