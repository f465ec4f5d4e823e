package model

import (
	"slices"
	"strings"

	"odradek/core/kafka"
)

// Topic is one of the client's topics.
type Topic struct {
	Name string
	// ID is zero until the client observes it.
	ID kafka.TopicID
	// Settings holds the topic's overrides as written, sorted by name.
	Settings   Settings
	Partitions []*Partition
}

// Partition is a partition of a topic.
type Partition struct {
	Number kafka.Partition
	Log    Log
}

// topic returns the named topic, or nil.
func (k *Kafka) topic(name string) *Topic {
	for _, t := range k.Topics {
		if t.Name == name {
			return t
		}
	}
	return nil
}

// topicByID returns the topic with the given observed ID, or nil.
func (k *Kafka) topicByID(id kafka.TopicID) *Topic {
	for _, t := range k.Topics {
		if t.ID == id && !id.IsZero() {
			return t
		}
	}
	return nil
}

// topicsByName returns the client's topics sorted by name.
func (k *Kafka) topicsByName() []*Topic {
	return slices.SortedFunc(slices.Values(k.Topics),
		func(a, b *Topic) int { return strings.Compare(a.Name, b.Name) })
}

// learnID returns a topic's expected ID. The first observed ID is adopted if it is non-zero and
// unique, and must not change afterwards.
func (k *Kafka) learnID(t *Topic, seen kafka.TopicID) kafka.TopicID {
	if t.ID.IsZero() && k.topicByID(seen) == nil {
		t.ID = seen
		for _, g := range k.Groups {
			g.Consumers.learnTopic(t)
		}
	}
	if t.ID.IsZero() {
		// the broker's ID is invalid: return a different one, so that the comparison fails
		return kafka.TopicID{1}
	}
	return t.ID
}

// learnEpoch returns a partition's expected leader epoch, given the observed one.
func (p *Partition) learnEpoch(seen int32) int32 {
	p.Log.IsEpochUnconfirmed = false
	return int32(p.Log.epoch(len(p.Log.Later), kafka.LeaderEpoch(seen)))
}

// grow adds partitions until the topic has count partitions.
func (t *Topic) grow(count int) {
	for i := len(t.Partitions); i < count; i++ {
		t.Partitions = append(t.Partitions, &Partition{Number: kafka.Partition(i)})
	}
}

// validateName checks a topic name.
func validateName(name string) *apiError {
	invalid := func(format string, arguments ...any) *apiError {
		return errorf(kafka.ErrInvalidTopicException, "Topic name is invalid: "+format, arguments...)
	}
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	switch {
	case name == "":
		return invalid("the empty string is not allowed")
	case name == "." || name == "..":
		return invalid("'%s' is not allowed", name)
	case len([]rune(name)) > kafka.TopicNameMax:
		return invalid("the length of '%s' is longer than the max allowed length %d", name,
			kafka.TopicNameMax)
	case strings.Trim(name, letters) != "":
		return invalid("'%s' contains one or more characters other than ASCII alphanumerics, '.', "+
			"'_' and '-'", name)
	}
	return nil
}

// WhyNoTopic returns the error message for an invalid topic name, or "" for a valid one.
func WhyNoTopic(name string) string {
	if err := validateName(name); err != nil {
		return *err.reason
	}
	return ""
}

// repeated returns the duplicated names, sorted.
func repeated(names []string) []string {
	var twice []string
	sorted := slices.Sorted(slices.Values(names))
	for i := 1; i < len(sorted); i++ {
		if sorted[i] == sorted[i-1] {
			twice = append(twice, sorted[i])
		}
	}
	return slices.Compact(twice)
}

// amongOthers returns the expected form of a list that includes other clients' entries. Other
// clients' entries are copied from seen and keep their positions. The client's own entries must all
// appear, in order.
func amongOthers[T any](seen, own []T, isOwn func(*T) bool) []T {
	var list []T
	for i := range seen {
		if !isOwn(&seen[i]) {
			list = append(list, seen[i])
		} else if len(own) > 0 {
			list, own = append(list, own[0]), own[1:]
		}
	}
	return append(list, own...)
}
