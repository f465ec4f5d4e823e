package groups

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
)

const (
	sourceTopic      = groupID + "-source"
	repartitionTopic = groupID + "-repartition"
	changelogTopic   = groupID + "-changelog"
)

// topology returns a stateless and a stateful subtopology. Each is named after its input topic.
func (w *streamsWorkload) topology() *kmsg.StreamsGroupHeartbeatRequestTopology {
	replicas := int16(w.run.Shape.Nodes)
	return &kmsg.StreamsGroupHeartbeatRequestTopology{
		Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{
			SubtopologyID:         sourceTopic,
			SourceTopics:          []string{sourceTopic},
			RepartitionSinkTopics: []string{repartitionTopic},
		}, {
			SubtopologyID: repartitionTopic,
			RepartitionSourceTopics: []kmsg.TopicInfo{{Topic: repartitionTopic,
				NumPartitions: w.StorePartitions, ReplicationFactor: replicas}},
			StateChangelogTopics: []kmsg.TopicInfo{{Topic: changelogTopic, ReplicationFactor: replicas,
				Configs: []kmsg.TopicInfoConfig{{Key: config.CleanupPolicy, Value: config.CleanupCompact}}}},
			CopartitionGroups: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup{
				{RepartitionSourceTopics: []int16{0}}},
		}}}
}

// taskCopy is an active or a standby copy of a task.
type taskCopy struct {
	topic     string
	partition int32
	active    bool
}

// excludes reports whether two copies must not exist at the same time.
func (c taskCopy) excludes(other taskCopy, sameProcess bool) bool {
	return c.topic == other.topic && c.partition == other.partition &&
		(sameProcess || c.active && other.active)
}

func copiesOf(active, standby []kmsg.TaskIDs) (copies []taskCopy) {
	for i, entry := range slices.Concat(active, standby) {
		for _, p := range entry.Partitions {
			copies = append(copies, taskCopy{entry.SubtopologyID, p, i < len(active)})
		}
	}
	return copies
}

func taskIDs(copies []taskCopy, active bool) []kmsg.TaskIDs {
	list := []kmsg.TaskIDs{}
	for _, topic := range []string{sourceTopic, repartitionTopic} {
		entry := kmsg.TaskIDs{SubtopologyID: topic}
		for _, c := range copies {
			if c.topic == topic && c.active == active {
				entry.Partitions = append(entry.Partitions, c.partition)
			}
		}
		if entry.Partitions != nil {
			list = append(list, entry)
		}
	}
	return list
}
