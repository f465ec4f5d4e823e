package topology

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/record"
	"odradek/core/order"
)

// Subtopology is a part of a topology that is connected to the others only through topics.
type Subtopology = kmsg.StreamsGroupHeartbeatRequestTopologySubtopology

// Topology is an immutable topology record with indexes.
type Topology struct {
	*record.StreamsGroupTopologyValue
	// Topics has the sorted names of the source, repartition and changelog topics.
	Topics []string
	// Inputs maps a subtopology ID to the sorted names of the topics that it reads.
	Inputs map[string][]string
	// Readers maps a topic to the IDs of the subtopologies that read it.
	Readers map[string][]string
}

// New indexes a topology.
func New(value *record.StreamsGroupTopologyValue) *Topology {
	t := &Topology{StreamsGroupTopologyValue: value, Inputs: map[string][]string{},
		Readers: map[string][]string{}}
	for _, s := range value.Subtopologies {
		inputs := sortedSet(slices.Concat(s.SourceTopics, names(s.RepartitionSourceTopics)))
		t.Inputs[s.SubtopologyID] = inputs
		for _, name := range inputs {
			t.Readers[name] = append(t.Readers[name], s.SubtopologyID)
		}
		t.Topics = append(append(t.Topics, inputs...), names(s.StateChangelogTopics)...)
	}
	t.Topics = sortedSet(t.Topics)
	return t
}

// Equal reports whether two topologies are identical apart from the order of their subtopologies.
func (t *Topology) Equal(other *record.StreamsGroupTopologyValue) bool {
	encode := func(value record.StreamsGroupTopologyValue) []byte {
		value.Subtopologies = sortedByID(value.Subtopologies)
		return (&record.StreamsGroupTopology{Value: &value}).AppendValue(nil)
	}
	return bytes.Equal(encode(*t.StreamsGroupTopologyValue), encode(*other))
}

// Describe returns the topology for StreamsGroupDescribe. It includes the derived partition counts
// if the layout is ready.
func (t *Topology) Describe(l *Layout) *kmsg.StreamsGroupDescribeResponseGroupTopology {
	describe := func(topics []kmsg.TopicInfo) []kmsg.TopicInfo {
		topics = slices.Clone(topics)
		order.SortStable(topics, func(a, b kmsg.TopicInfo) int { return cmp.Compare(a.Topic, b.Topic) })
		for i := range topics {
			if l.Ready() {
				topics[i].NumPartitions = l.Partitions[topics[i].Topic]
			}
		}
		return topics
	}
	described := &kmsg.StreamsGroupDescribeResponseGroupTopology{Epoch: t.Epoch}
	for _, s := range sortedByID(t.Subtopologies) {
		described.Subtopologies = append(described.Subtopologies,
			kmsg.StreamsGroupDescribeResponseGroupTopologySubtopology{
				SubtopologyID:           s.SubtopologyID,
				SourceTopics:            sortedSet(s.SourceTopics),
				RepartitionSinkTopics:   sortedSet(s.RepartitionSinkTopics),
				StateChangelogTopics:    describe(s.StateChangelogTopics),
				RepartitionSourceTopics: describe(s.RepartitionSourceTopics)})
	}
	return described
}

func sortedByID(list []Subtopology) []Subtopology {
	list = slices.Clone(list)
	order.SortStable(list, func(a, b Subtopology) int {
		return cmp.Compare(a.SubtopologyID, b.SubtopologyID)
	})
	return list
}

func sortedSet(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

func names(topics []kmsg.TopicInfo) (list []string) {
	for _, topic := range topics {
		list = append(list, topic.Topic)
	}
	return list
}
