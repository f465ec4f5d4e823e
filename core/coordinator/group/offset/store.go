package offset

import (
	"cmp"
	"iter"
	"strings"

	"odradek/core/base/opaque"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/order"
)

// Key identifies a partition by topic name, as offset records do.
type Key struct {
	Topic     string
	Partition kafka.Partition
}

// Compare orders by topic, then by partition.
func (k Key) Compare(other Key) int {
	if k.Topic != other.Topic {
		return strings.Compare(k.Topic, other.Topic)
	}
	return cmp.Compare(k.Partition, other.Partition)
}

// Store holds committed offsets. Create one with NewStore.
type Store struct {
	// Pace is called during long computations. It may be nil.
	Pace coordinator.Pace

	groups *order.Map[string, *offsets]
	open   open
	usage  *usage
	// legacy lists the offsets that have a record with the old key type; see legacy.go.
	legacy   opaque.Map[groupKey, struct{}]
	adoption adoption
}

// offsets holds the offsets of one group.
type offsets = order.Map[Key, *record.OffsetCommitValue]

// NewStore returns an empty store.
func NewStore() *Store {
	u := &usage{topics: order.NewMap[topicGroup, *topicUsage](topicGroup.compare)}
	return &Store{groups: order.NewMap[string, *offsets](compareGroups), open: newOpen(u), usage: u,
		legacy:   order.NewMap[groupKey, struct{}](groupKey.compare),
		adoption: adoption{keys: order.NewMap[groupKey, struct{}](groupKey.compare)}}
}

func compareGroups(a, b string) int { return strings.Compare(a, b) }

// Apply applies an offset record. A tombstone for an unknown key has no effect.
func (s *Store) Apply(r *record.OffsetCommit) {
	if r.Legacy {
		s.trackLegacy(r)
	}
	key := Key{r.Topic, r.Partition}
	s.open.supersede(groupKey{r.Group, key}, r.Value == nil)
	if r.Value != nil {
		s.put(r.Group, key, r.Value)
		return
	}
	s.remove(r.Group, key)
}

func (s *Store) remove(group string, key Key) {
	old := s.Get(group, key)
	s.usage.add(group, key.Topic, -committedSize(old))
	s.adoption.track(groupKey{group, key}, old, nil)
	if byKey, ok := s.groups.Get(group); ok && byKey.Delete(key) && byKey.Len() == 0 {
		s.groups.Delete(group)
	}
}

func (s *Store) put(group string, key Key, value *record.OffsetCommitValue) {
	byKey, ok := s.groups.Get(group)
	if !ok {
		byKey = order.NewMap[Key, *record.OffsetCommitValue](Key.Compare)
		s.groups.Put(group, byKey)
	}
	old, _ := byKey.Get(key)
	key.Topic = s.usage.add(group, key.Topic, committedSize(value)-committedSize(old))
	byKey.Put(key, value)
	s.adoption.track(groupKey{group, key}, old, value)
}

// Has reports whether a group has any committed or pending offset.
func (s *Store) Has(group string) bool { return s.groups.Has(group) || s.open.groups.Has(group) }

// Of yields a group's committed offsets in key order. The store must not change during iteration.
func (s *Store) Of(group string) iter.Seq2[Key, *record.OffsetCommitValue] {
	byKey, ok := s.groups.Get(group)
	if !ok {
		return func(func(Key, *record.OffsetCommitValue) bool) {}
	}
	return byKey.Entries()
}

// Get returns a group's committed offset for a partition, or nil.
func (s *Store) Get(group string, key Key) *record.OffsetCommitValue {
	byKey, ok := s.groups.Get(group)
	if !ok {
		return nil
	}
	value, _ := byKey.Get(key)
	return value
}

// topic yields the offsets of a group in one topic.
func (s *Store) topic(group, topic string) iter.Seq2[Key, *record.OffsetCommitValue] {
	return func(yield func(Key, *record.OffsetCommitValue) bool) {
		byKey, ok := s.groups.Get(group)
		if !ok {
			return
		}
		for key, value := range byKey.From(Key{topic, -1 << 31}) {
			if key.Topic != topic || !yield(key, value) {
				return
			}
		}
	}
}

// WriteTombstone deletes an offset. If it has a record with the old key type, a tombstone of that
// type comes first, and the two must be written atomically.
func (s *Store) WriteTombstone(group string, key Key, d *coordinator.Decision) {
	if s.legacy.Has(groupKey{group, key}) {
		d.Write(&record.OffsetCommit{Group: group, Topic: key.Topic, Partition: key.Partition,
			Legacy: true})
	}
	d.Write(&record.OffsetCommit{Group: group, Topic: key.Topic, Partition: key.Partition})
}

// DeleteGroup writes tombstones for a group's offsets until the batch is full. It reports whether
// it covered all of them.
func (s *Store) DeleteGroup(
	group string, capacity *coordinator.Capacity, d *coordinator.Decision,
) (all bool) {
	for key := range s.Of(group) {
		if capacity.Full() {
			return false
		}
		s.WriteTombstone(group, key, d)
	}
	for key := range s.pendingOnly(group, "") {
		if capacity.Full() {
			return false
		}
		s.WriteTombstone(group, key, d)
	}
	return true
}
