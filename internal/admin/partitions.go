package admin

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
)

// TopicPartitions are partitions of a topic, in order. What it prints is what --topic
// takes: orders:0,2-4.
type TopicPartitions struct {
	Topic string `json:"topic"`
	// Partitions of a --topic are nil when all of them are meant.
	Partitions []int32 `json:"partitions"`
}

// Holds reports whether a partition is one of them.
func (t TopicPartitions) Holds(topic string, partition int32) bool {
	return t.Topic == topic && (t.Partitions == nil || slices.Contains(t.Partitions, partition))
}

// String is orders:0,2-4, and orders when all are meant.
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

// Assignment is what a member of a group reads.
type Assignment []TopicPartitions

// String is orders:0-2 payments:1.
func (a Assignment) String() string {
	parts := make([]string, len(a))
	for i, t := range a {
		parts[i] = t.String()
	}
	return strings.Join(parts, " ")
}

// Count is how many partitions they are.
func (a Assignment) Count() int {
	n := 0
	for _, t := range a {
		n += len(t.Partitions)
	}
	return n
}

// AssignmentOf puts a set in order.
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
