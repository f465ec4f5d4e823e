package share

import (
	"slices"

	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/kafka"
)

func setOf(partitions []kafka.TopicPartition) assign.Set {
	var topics []assign.TopicPartitions
	for i, p := range partitions {
		if i == 0 || p.Topic != partitions[i-1].Topic {
			topics = append(topics, assign.TopicPartitions{Topic: p.Topic})
		}
		last := &topics[len(topics)-1]
		last.Partitions = append(last.Partitions, p.Partition)
	}
	return assign.MakeSet(topics)
}

func flatten(set assign.Set) (partitions []kafka.TopicPartition) {
	for _, t := range set {
		for _, p := range t.Partitions {
			partitions = append(partitions, kafka.TopicPartition{Topic: t.Topic, Partition: p})
		}
	}
	return partitions
}

func union(a, b assign.Set) assign.Set { return assign.MakeSet(slices.Concat(a, b)) }

func subtract(a, b assign.Set) assign.Set {
	return setOf(slices.DeleteFunc(flatten(a), func(p kafka.TopicPartition) bool {
		return b.Has(p.Topic, p.Partition)
	}))
}

// restrict returns set without the topics that no longer exist or are not in names. names must be
// sorted.
func restrict(set assign.Set, names []string, topics consumer.Topics) assign.Set {
	return slices.DeleteFunc(slices.Clone(set), func(t assign.TopicPartitions) bool {
		name, exists := topics.TopicName(t.Topic)
		_, subscribed := slices.BinarySearch(names, name)
		return !exists || !subscribed
	})
}

// wholeTopics returns all partitions of the given topics. A deleted topic has none.
func wholeTopics(ids []kafka.TopicID, topics consumer.Topics) assign.Set {
	set := make(assign.Set, len(ids))
	for i, id := range ids {
		set[i].Topic = id
		for p := range topics.PartitionCount(id) {
			set[i].Partitions = append(set[i].Partitions, kafka.Partition(p))
		}
	}
	return assign.MakeSet(set)
}

// topicIDs returns the IDs of the named topics that exist.
func topicIDs(names []string, topics consumer.Topics) (ids []kafka.TopicID) {
	for _, name := range names {
		if id, ok := topics.TopicID(name); ok {
			ids = append(ids, id)
		}
	}
	return ids
}

func int32s(partitions []kafka.Partition) []int32 {
	plain := make([]int32, len(partitions))
	for i, p := range partitions {
		plain[i] = int32(p)
	}
	return plain
}
