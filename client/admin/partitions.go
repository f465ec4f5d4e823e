package admin

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
)

// TopicPartitions is a topic and a sorted list of its partitions.
type TopicPartitions struct {
	Topic string `json:"topic"`
	// Partitions is nil to select all partitions.
	Partitions []int32 `json:"partitions"`
}

// Contains reports whether t includes the partition.
func (t TopicPartitions) Contains(topic string, partition int32) bool {
	return t.Topic == topic && (t.Partitions == nil || slices.Contains(t.Partitions, partition))
}

// String returns a form such as "orders:0,2-4", or only the topic if Partitions is nil.
func (t TopicPartitions) String() string {
	if t.Partitions == nil {
		return t.Topic
	}
	var parts []string
	for i := 0; i < len(t.Partitions); {
		end := i + 1
		for end < len(t.Partitions) && t.Partitions[end] == t.Partitions[end-1]+1 {
			end++
		}
		first, last := t.Partitions[i], t.Partitions[end-1]
		part := strconv.Itoa(int(first))
		switch {
		case last == first+1:
			part += "," + strconv.Itoa(int(last))
		case last > first:
			part += "-" + strconv.Itoa(int(last))
		}
		parts = append(parts, part)
		i = end
	}
	return t.Topic + ":" + strings.Join(parts, ",")
}

// Assignment lists partitions by topic, such as those of a group member.
type Assignment []TopicPartitions

// String returns a form such as "orders:0-2 payments:1".
func (a Assignment) String() string {
	parts := make([]string, len(a))
	for i, t := range a {
		parts[i] = t.String()
	}
	return strings.Join(parts, " ")
}

// Contains reports whether a includes the partition.
func (a Assignment) Contains(topic string, partition int32) bool {
	return slices.ContainsFunc(a, func(t TopicPartitions) bool { return t.Contains(topic, partition) })
}

// Count returns the number of partitions.
func (a Assignment) Count() int {
	n := 0
	for _, t := range a {
		n += len(t.Partitions)
	}
	return n
}

// AssignmentOf returns the partitions of a set, sorted by topic and partition.
func AssignmentOf(set kadm.TopicsSet) Assignment {
	out := Assignment{}
	for _, topic := range slices.Sorted(maps.Keys(set)) {
		if partitions := slices.Sorted(maps.Keys(set[topic])); len(partitions) > 0 {
			out = append(out, TopicPartitions{topic, partitions})
		}
	}
	return out
}

func (a Assignment) topics() (names []string) {
	for _, t := range a {
		names = append(names, t.Topic)
	}
	return names
}

type partitionKey struct {
	topic     string
	partition int32
}

func (k partitionKey) String() string { return fmt.Sprintf("%s-%d", k.topic, k.partition) }

// namesMax is the number of items that a message lists by name.
const namesMax = 5

// Abbreviate lists the first few items and counts the rest.
func Abbreviate[T any](items []T) string { return AbbreviateSample(items, len(items)) }

// AbbreviateSample is like Abbreviate for a list of count items, of which only the first are given.
func AbbreviateSample[T any](items []T, count int) string {
	var names []string
	for _, item := range items[:min(len(items), namesMax)] {
		names = append(names, fmt.Sprint(item))
	}
	if count > len(names) {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), count-len(names))
	}
	return strings.Join(names, ", ")
}
