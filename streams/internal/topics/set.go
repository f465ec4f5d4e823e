package topics

import (
	"maps"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/core/protocol/ancestry"
	"odradek/streams/internal/graph"
)

// Set describes all topics of a topology. It is read-only.
type Set struct {
	Graph      *graph.Graph // the variant of Setup.Graph to run
	Partitions graph.Partitions
	IDs        map[string][16]byte
	Version    Version
	Configs    Configs
	names      []string // sorted
	History
}

// History describes the restores and losses that Setup.Run has compared with the commits.
type History struct {
	Ancestry map[string]ancestry.Topic
	// OffsetLosses are those of the partition that stores the group's offsets.
	OffsetLosses []ancestry.Loss
	HasStore     bool // see ancestry.Report
	restored     bool // a topic has ancestors
	losses       int  // the number of ancestry.Loss in the offsets and the topics of the topology
}

// All returns the partitions of a topic.
func (s *Set) All(topic string) []gateway.TopicPartition {
	return gateway.Topic{Name: topic, Partitions: s.Partitions[topic]}.All()
}

// Continues reports whether a topic has an ID, or was restored from the topic that had it.
func (s *Set) Continues(topic string, id [16]byte) bool {
	return s.IDs[topic] == id || s.Ancestry[topic].Continues(id)
}

// Holds reports whether a partition has the records that the topic with an ID had below an offset.
func (s *Set) Holds(p gateway.TopicPartition, id [16]byte, offset int64) bool {
	t := s.Ancestry[p.Topic]
	end, related := t.Shared(id, p.Partition)
	hasLoss := slices.ContainsFunc(t.Ancestors, func(a ancestry.Ancestor) bool { return a.HasLoss })
	return s.IDs[p.Topic] == id || (related && offset <= end && !hasLoss)
}

// Recreated returns a topic of s that has another ID in next, or "".
func (s *Set) Recreated(next *Set) string {
	for _, name := range s.names {
		if next.Partitions[name] > 0 && next.IDs[name] != s.IDs[name] {
			return name
		}
	}
	return ""
}

// Changed reports whether a topic has grown, has been recreated or newly matches a pattern, the
// manifest's topic is missing, records were lost, or a restore has begun.
func (s Setup) Changed(set *Set) (bool, error) {
	current, err := s.describe()
	if err != nil {
		return false, err
	}
	report, err := s.Gateway.DescribeAncestry(current.names)
	if err != nil {
		return false, err
	}
	history := s.historyOf(current.names, report)
	if report.Unfinished || history.losses > set.losses || (history.HasStore && !set.HasStore) {
		return true, nil
	}
	grown := func(name string) bool { return current.Partitions[name] > set.Partitions[name] }
	return slices.ContainsFunc(current.names, grown) || set.Recreated(current) != "" ||
		current.Partitions[s.logTopic()] == 0, nil
}

// describe returns the topics of the topology as they are. A missing one has 0 partitions.
func (s Setup) describe() (*Set, error) {
	names := []string{s.logTopic()}
	for _, t := range s.Graph.Topics {
		if !t.IsPattern() {
			names = append(names, t.Name)
		}
	}
	for _, store := range s.Graph.Stores {
		names = append(names, store.Changelog)
	}
	if s.DeadLetterTopic != "" {
		names = append(names, s.DeadLetterTopic)
	}
	slices.Sort(names)
	found, err := s.Gateway.DescribeTopics(slices.Compact(names))
	if err == nil && slices.ContainsFunc(s.Graph.Topics, (*graph.Topic).IsPattern) {
		var all []gateway.Topic
		all, err = s.Gateway.ListTopics()
		found = append(found, slices.DeleteFunc(all, func(t gateway.Topic) bool {
			return t.Partitions == 0 || s.Graph.Reader(t.Name) == nil
		})...)
	}
	if err != nil {
		return nil, err
	}
	set := &Set{Graph: s.Graph, Partitions: graph.Partitions{}, IDs: map[string][16]byte{}}
	for _, t := range found {
		set.Partitions[t.Name], set.IDs[t.Name] = t.Partitions, t.ID
	}
	//tidy:allow map-keys the keys are sorted
	set.names = slices.Sorted(maps.Keys(set.Partitions))
	return set, nil
}

func (s Setup) logTopic() string { return manifest.LogTopic(s.Graph.Application) }
