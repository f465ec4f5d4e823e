package offset

import (
	"iter"
	"math/bits"
	"strings"

	"odradek/core/assert"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/order"
)

// Approximate memory, apart from strings, of a group's entry for a topic, of a committed offset and
// of a pending one.
const (
	topicBytes   = 96
	offsetBytes  = 112
	pendingBytes = 256
)

// A partition that has a committed offset does not count as growing while its metadata has at most
// freeMetadataBytes, and it has at most freePending open transactions.
const (
	freeMetadataBytes = 127
	freePending       = 4
)

// topicGroup identifies the offsets of one group in one topic.
type topicGroup struct{ topic, group string }

func (k topicGroup) compare(other topicGroup) int {
	if k.topic != other.topic {
		return strings.Compare(k.topic, other.topic)
	}
	return strings.Compare(k.group, other.group)
}

// topicUsage is the memory of a group's committed and pending offsets in one topic.
type topicUsage struct {
	// name is the copy of the topic's name that the offsets share.
	name  string
	bytes int
}

// usage counts the memory of offsets, and indexes the groups by topic.
type usage struct {
	topics *order.Map[topicGroup, *topicUsage]
	// resized may be nil.
	resized func(group string, bytes int)
}

// add counts more bytes, or fewer, and returns the shared copy of the topic's name.
func (u *usage) add(group, topic string, bytes int) string {
	if bytes == 0 {
		return topic
	}
	key := topicGroup{topic, group}
	entry, found := u.topics.Get(key)
	if !found {
		entry = &topicUsage{name: topic}
		u.topics.Put(key, entry)
	}
	entry.bytes += bytes
	assert.That(entry.bytes >= 0, "only counted offsets are released")
	switch {
	case !found:
		bytes += key.bytes()
	case entry.bytes == 0:
		u.topics.Delete(key)
		bytes -= key.bytes()
	}
	if u.resized != nil {
		u.resized(group, bytes)
	}
	return entry.name
}

func (k topicGroup) bytes() int { return topicBytes + len(k.topic) + len(k.group) }

func committedSize(value *record.OffsetCommitValue) int {
	if value == nil {
		return 0
	}
	return offsetBytes + len(value.Metadata)
}

func pendingSize(offsets []openOffset) (bytes int) {
	for _, o := range offsets {
		bytes += pendingBytes
		if o.value != nil {
			bytes += len(o.value.Metadata)
		}
	}
	return bytes
}

// OnResize makes an empty store report each change of a group's approximate memory.
func (s *Store) OnResize(resized func(group string, bytes int)) { s.usage.resized = resized }

// GroupsOf yields the IDs >= first of the groups with committed or pending offsets in a topic.
func (s *Store) GroupsOf(topic, first string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for key := range s.usage.topics.From(topicGroup{topic, first}) {
			if key.topic != topic || !yield(key.group) {
				return
			}
		}
	}
}

// Growth returns the approximate memory that a commit adds. It is 0 for a commit that advances
// existing offsets, as long as their metadata stays below the same power of two.
func (s *Store) Growth(c *Commit, transactional bool) (bytes int) {
	for _, t := range c.Topics {
		if key := (topicGroup{t.Name, c.group}); !s.usage.topics.Has(key) {
			bytes += key.bytes()
		}
		for _, p := range t.Partitions {
			length := 0
			if p.Metadata != nil {
				length = len(*p.Metadata)
			}
			key := Key{t.Name, kafka.Partition(p.Partition)}
			switch old := s.Get(c.group, key); {
			case old == nil:
				bytes += offsetBytes + length
			case transactional && len(s.open.at(groupKey{c.group, key})) >= freePending:
				bytes += pendingBytes + length
			case bits.Len(uint(length)) > bits.Len(uint(max(len(old.Metadata), freeMetadataBytes))):
				bytes += length - len(old.Metadata)
			}
		}
		s.Pace.Work(len(t.Partitions))
	}
	return bytes
}

// Recount returns the memory of a group's offsets by scanning them, and asserts that they are in
// the index of topics. It is for tests and the simulator.
func (s *Store) Recount(group string) (bytes int) {
	seen := map[topicGroup]bool{}
	count := func(topic string, size int) {
		bytes += size
		if key := (topicGroup{topic, group}); !seen[key] {
			assert.That(s.usage.topics.Has(key), "a group is indexed by the topics of its offsets")
			seen[key] = true
			bytes += key.bytes()
		}
	}
	for key, value := range s.Of(group) {
		count(key.Topic, committedSize(value))
	}
	if byKey, ok := s.open.groups.Get(group); ok {
		for key, pending := range byKey.Entries() {
			count(key.Topic, pendingSize(pending))
		}
	}
	return bytes
}
