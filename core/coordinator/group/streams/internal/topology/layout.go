package topology

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Status is a status code of StreamsGroupHeartbeat, or Invalid.
type Status int8

// The reasons why a layout is not ready.
const (
	// Invalid fails the heartbeat with STREAMS_INVALID_TOPOLOGY.
	Invalid                      Status = -1
	MissingSourceTopics          Status = 1
	IncorrectlyPartitionedTopics Status = 2
	MissingInternalTopics        Status = 3
)

// Problem is the reason why a topology cannot run.
type Problem struct {
	Status Status
	Detail string
}

func problemf(status Status, format string, arguments ...any) *Problem {
	return &Problem{status, fmt.Sprintf(format, arguments...)}
}

// Layout is a topology resolved against the cluster's topics. It is immutable.
type Layout struct {
	// Problem is nil if the layout is ready.
	Problem *Problem
	// Partitions has the partition counts of the topics that exist.
	Partitions map[string]int32
	// Missing has the topics to create if the status is MissingInternalTopics.
	Missing []kmsg.CreateTopicsRequestTopic
	// TaskCounts has the number of tasks by subtopology ID. It is nil unless the layout is ready.
	TaskCounts map[string]int32
}

// Ready reports whether all topics exist with the right partition counts.
func (l *Layout) Ready() bool { return l.Problem == nil }

// Has reports whether the layout is ready and contains a task.
func (l *Layout) Has(id TaskID) bool {
	return id.Partition >= 0 && id.Partition < l.TaskCounts[id.Subtopology]
}

// Tasks returns all tasks of a layout, and those with a changelog.
func (t *Topology) Tasks(l *Layout) (all, stateful TaskSet) {
	for _, s := range sortedByID(t.Subtopologies) {
		first := len(all)
		for p := range l.TaskCounts[s.SubtopologyID] {
			all = append(all, TaskID{Subtopology: s.SubtopologyID, Partition: p})
		}
		if len(s.StateChangelogTopics) > 0 {
			stateful = append(stateful, all[first:]...)
		}
	}
	return all, stateful
}

// resolver holds the intermediate results of Resolve.
type resolver struct {
	*Topology
	layout *Layout
	// visit has the subtopologies in the order in which Kafka visits them.
	visit []Subtopology
	// derived has the required partition counts of the internal topics.
	derived map[string]int32
	// fixed marks the repartition topics whose count is set by the topology.
	fixed map[string]bool
	// repartition marks all repartition topics.
	repartition map[string]bool
	taskCounts  map[string]int32
}

// Resolve computes the layout. partitions has the partition count of each existing topic in
// t.Topics.
func (t *Topology) Resolve(partitions map[string]int32) *Layout {
	l := &Layout{Partitions: partitions}
	// Check the topology again: a log written by Apache Kafka may hold one that exceeds our limits.
	if problem := Check(t.StreamsGroupTopologyValue); problem != "" {
		l.Problem = &Problem{Invalid, problem}
		return l
	}
	r := resolver{Topology: t, layout: l, derived: map[string]int32{}, fixed: map[string]bool{},
		repartition: map[string]bool{}, taskCounts: map[string]int32{},
		visit: hashMapOrder(t.Subtopologies, func(s Subtopology) string { return s.SubtopologyID })}
	for _, stage := range []func() *Problem{r.checkSources, r.sizeRepartitionTopics, r.copartition,
		r.countTasks, r.checkInternalTopics} {
		if l.Problem = stage(); l.Problem != nil {
			return l
		}
	}
	l.TaskCounts = r.taskCounts
	return l
}

// count returns the actual partition count of a topic, or the derived one if it does not exist.
func (r *resolver) count(name string) int32 {
	return cmp.Or(r.layout.Partitions[name], r.derived[name])
}

func (r *resolver) checkSources() *Problem {
	var missing []string
	for _, s := range r.visit {
		for _, name := range s.SourceTopics {
			if r.layout.Partitions[name] == 0 {
				missing = append(missing, name)
			}
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return problemf(MissingSourceTopics, "Source topics %s are missing.",
		summarize(sortedSet(missing)))
}

// countTasks gives each subtopology one task per partition of its largest input topic. Its
// changelog topics get one partition per task.
func (r *resolver) countTasks() *Problem {
	var total, partitions int64
	for _, s := range r.visit {
		var n int32
		for _, name := range r.Inputs[s.SubtopologyID] {
			n = max(n, r.count(name))
			partitions += int64(r.count(name))
		}
		if n == 0 {
			return problemf(Invalid, "No source topics found for subtopology %s", s.SubtopologyID)
		}
		r.taskCounts[s.SubtopologyID] = n
		total += int64(n)
		for _, topic := range s.StateChangelogTopics {
			r.derived[topic.Topic] = n
		}
	}
	if total > TasksMax || partitions > inputPartitionsMax {
		return problemf(Invalid, "The topology has %d tasks that read %d partitions; "+
			"the limits are %d and %d.", total, partitions, TasksMax, inputPartitionsMax)
	}
	return nil
}

func (r *resolver) checkInternalTopics() *Problem {
	var internal, missing []kmsg.TopicInfo
	seen := map[string]bool{}
	for _, s := range sortedByID(r.Subtopologies) {
		for _, topic := range slices.Concat(s.RepartitionSourceTopics, s.StateChangelogTopics) {
			if !seen[topic.Topic] {
				seen[topic.Topic] = true
				topic.NumPartitions = cmp.Or(topic.NumPartitions, r.derived[topic.Topic])
				internal = append(internal, topic)
			}
		}
	}
	for _, topic := range hashMapOrder(internal, func(t kmsg.TopicInfo) string { return t.Topic }) {
		if found := r.layout.Partitions[topic.Topic]; found == 0 {
			missing = append(missing, topic)
		} else if found != topic.NumPartitions {
			return problemf(IncorrectlyPartitionedTopics, "Existing topic %s has different number "+
				"of partitions: expected %d, found %d", topic.Topic, topic.NumPartitions, found)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	for _, topic := range missing {
		r.layout.Missing = append(r.layout.Missing, creatable(topic))
	}
	return problemf(MissingInternalTopics, "Internal topics are missing: %s",
		summarize(names(missing)))
}

func creatable(topic kmsg.TopicInfo) kmsg.CreateTopicsRequestTopic {
	const brokerDefault = -1
	c := kmsg.CreateTopicsRequestTopic{Topic: topic.Topic, NumPartitions: topic.NumPartitions,
		ReplicationFactor: cmp.Or(topic.ReplicationFactor, brokerDefault)}
	for _, config := range topic.Configs {
		c.Configs = append(c.Configs,
			kmsg.CreateTopicsRequestTopicConfig{Name: config.Key, Value: &config.Value})
	}
	return c
}

func summarize(topics []string) string {
	const shown = 3
	if len(topics) <= shown {
		return strings.Join(topics, ", ")
	}
	return fmt.Sprintf("%s and %d additional topics", summarize(topics[:shown]), len(topics)-shown)
}
