package topology

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/record"
)

// These limits bound the time for which one heartbeat can occupy a shard.
const (
	// TasksMax bounds the tasks. At this limit, one member's assignment still fits in a default batch.
	TasksMax         = 50_000
	subtopologiesMax = 2_000
	// IDBytesMax bounds a subtopology ID, which is compared and hashed for every task.
	IDBytesMax = 255
	// entriesMax bounds the sum of topic references, topic configs and copartition entries.
	entriesMax = 50_000
	// inputPartitionsMax bounds the total input partitions, and thus the size of the table of
	// partitions by endpoint in a heartbeat response.
	inputPartitionsMax = 200_000
)

// Check returns the reason why a topology is malformed or too large, or "".
func Check(value *record.StreamsGroupTopologyValue) (problem string) {
	if value.Epoch < 0 {
		return "Topology epoch must be non-negative."
	}
	if len(value.Subtopologies) > subtopologiesMax {
		return fmt.Sprintf("The topology has more than %d subtopologies.", subtopologiesMax)
	}
	seen, entries := map[string]bool{}, 0
	for i := range value.Subtopologies {
		s := &value.Subtopologies[i]
		entries += countEntries(s)
		switch {
		case entries > entriesMax:
			return fmt.Sprintf("The topology has more than %d topics, topic configs and "+
				"copartition entries.", entriesMax)
		case len(s.SubtopologyID) > IDBytesMax:
			return fmt.Sprintf("A subtopology ID is longer than %d bytes.", IDBytesMax)
		case seen[s.SubtopologyID]:
			return fmt.Sprintf("Subtopology %s is defined twice.", s.SubtopologyID)
		}
		seen[s.SubtopologyID] = true
		if problem := checkSubtopology(s); problem != "" {
			return problem
		}
	}
	return ""
}

func countEntries(s *Subtopology) int {
	n := len(s.SourceTopics) + len(s.RepartitionSinkTopics)
	for _, topics := range [][]kmsg.TopicInfo{s.RepartitionSourceTopics, s.StateChangelogTopics} {
		for _, topic := range topics {
			n += 1 + len(topic.Configs)
		}
	}
	for _, g := range s.CopartitionGroups {
		n += 1 + len(g.SourceTopics) + len(g.SourceTopicRegex) + len(g.RepartitionSourceTopics)
	}
	return n
}

func checkSubtopology(s *Subtopology) (problem string) {
	for _, topic := range s.StateChangelogTopics {
		if topic.NumPartitions != 0 {
			return fmt.Sprintf("Changelog topic %s must have an undefined partition count, "+
				"but it is set to %d.", topic.Topic, topic.NumPartitions)
		}
	}
	for _, topic := range s.RepartitionSourceTopics {
		if topic.NumPartitions < 0 {
			return fmt.Sprintf("Repartition topic %s has a negative partition count.", topic.Topic)
		}
	}
	outside := func(indexes []int16, length int) bool {
		return slices.ContainsFunc(indexes, func(i int16) bool { return i < 0 || int(i) >= length })
	}
	for _, g := range s.CopartitionGroups {
		if outside(g.SourceTopics, len(s.SourceTopics)) ||
			outside(g.RepartitionSourceTopics, len(s.RepartitionSourceTopics)) {
			return fmt.Sprintf("A copartition group of subtopology %s has a topic index that is "+
				"out of range.", s.SubtopologyID)
		}
	}
	return ""
}
