package offset

import "odradek/core/kafka"

// Topics is the topic metadata of the current image.
type Topics interface {
	// TopicID returns the ID of the named topic, if it exists.
	TopicID(name string) (id kafka.TopicID, ok bool)
	// TopicName returns the name of the topic with the ID, if it exists.
	TopicName(id kafka.TopicID) (name string, ok bool)
	// PartitionCount returns a topic's partition count, or 0 for an unknown topic.
	PartitionCount(id kafka.TopicID) int32
	// IsDeleting reports whether the offsets of a deleted topic of that name are still being deleted.
	IsDeleting(name string) bool
}
