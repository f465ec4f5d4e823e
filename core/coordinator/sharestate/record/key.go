package record

import (
	"cmp"
	"strconv"
	"strings"

	"odradek/core/kafka"
)

// Key identifies a share partition: one partition as one share group consumes it.
type Key struct {
	Group     string
	Partition kafka.TopicPartition
}

// Compare orders keys by group, topic ID and partition.
func (k Key) Compare(other Key) int {
	return cmp.Or(strings.Compare(k.Group, other.Group), k.Partition.Compare(other.Partition))
}

// String returns the coordinator key, group:topicID:partition. Its hash selects the partition of
// the state topic.
func (k Key) String() string {
	return k.Group + ":" + k.Partition.Topic.String() + ":" + strconv.Itoa(int(k.Partition.Partition))
}

// ParseKey is the inverse of String. The group ID may contain colons, but must not be blank.
func ParseKey(text string) (k Key, ok bool) {
	rest, number := cutLastColon(text)
	group, id := cutLastColon(rest)
	topic, topicErr := kafka.ParseTopicID(id)
	partition, partitionErr := strconv.ParseInt(number, 10, 32)
	if topicErr != nil || partitionErr != nil || strings.TrimSpace(group) == "" {
		return Key{}, false
	}
	return Key{group, kafka.TopicPartition{Topic: topic, Partition: kafka.Partition(partition)}}, true
}

func cutLastColon(text string) (before, after string) {
	i := strings.LastIndexByte(text, ':')
	return text[:max(i, 0)], text[i+1:]
}
