package assign

import (
	"slices"

	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/kafka"
)

// Spec is the input of an assignor.
type Spec struct {
	// Topics lists all subscribed topics, sorted by ID.
	Topics []Topic
	// Members is sorted by member ID.
	Members []Member
	// Pace is called during long computations. It may be nil.
	Pace coordinator.Pace
}

// Topic is an existing topic.
type Topic struct {
	ID kafka.TopicID
	// Partitions is the partition count.
	Partitions int
}

// Member is a member with its subscription and current target.
type Member struct {
	ID string
	// InstanceID is empty unless the member is static.
	InstanceID string
	// Topics lists the subscribed topics that exist, sorted and without duplicates. All are in
	// Spec.Topics.
	Topics []kafka.TopicID
	// Target is the member's current target assignment. It may include unsubscribed and deleted
	// topics.
	Target Set
}

// Assignor returns the new target of each member, in the order of Spec.Members.
type Assignor func(Spec) []Set

// Assignor names, as used in group.consumer.assignors and serverAssignor.
const (
	UniformName = "uniform"
	RangeName   = "range"
)

// Named returns the assignor with the given name, if there is one.
func Named(name string) (assignor Assignor, ok bool) {
	switch name {
	case UniformName:
		return Uniform, true
	case RangeName:
		return Range, true
	}
	return nil, false
}

// check asserts that topics and members are sorted.
func (s *Spec) check() {
	assert.That(slices.IsSortedFunc(s.Topics, func(a, b Topic) int { return a.ID.Compare(b.ID) }),
		"the topics of a group are sorted")
	for i := range s.Members {
		assert.That(i == 0 || s.Members[i-1].ID < s.Members[i].ID, "the members are sorted")
	}
}

// homogeneous reports whether all members have the same subscription.
func (s *Spec) homogeneous() bool {
	for i := 1; i < len(s.Members); i++ {
		a, b := s.Members[0].Topics, s.Members[i].Topics
		if len(a) != len(b) {
			return false
		}
		// Members with the same subscription often share the slice.
		if len(a) > 0 && &a[0] != &b[0] && !slices.Equal(a, b) {
			return false
		}
	}
	return true
}

// topicIndex returns a topic's index in Topics.
func (s *Spec) topicIndex(id kafka.TopicID) (index int, found bool) {
	return slices.BinarySearchFunc(s.Topics, id, func(t Topic, id kafka.TopicID) int {
		return t.ID.Compare(id)
	})
}

// cohort is a set of members that share one slice of topics.
type cohort struct {
	members []int32
	// topics has indices into Spec.Topics.
	topics []int32
}

// cohorts returns the distinct cohorts, and the cohort of each member.
func (s *Spec) cohorts() (all, of []*cohort) {
	type identity struct {
		first  *kafka.TopicID
		length int
	}
	known := map[identity]*cohort{}
	for m := range s.Members {
		topics := s.Members[m].Topics
		var key identity
		if len(topics) > 0 {
			key = identity{&topics[0], len(topics)}
		}
		c := known[key]
		if c == nil {
			c = &cohort{}
			for _, id := range topics {
				if t, found := s.topicIndex(id); found {
					c.topics = append(c.topics, int32(t))
				}
			}
			known[key] = c
			all = append(all, c)
			s.Pace.Work(len(topics))
		}
		c.members = append(c.members, int32(m))
		of = append(of, c)
	}
	return all, of
}
