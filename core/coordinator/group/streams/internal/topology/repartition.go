package topology

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf16"
)

// sizeRepartitionTopics propagates partition counts from the source topics. A repartition topic
// without a fixed count gets the largest known partition count among the inputs of the first
// subtopology that writes to it.
func (r *resolver) sizeRepartitionTopics() *Problem {
	widest := make([]int32, len(r.visit))
	index := map[string]int{}
	for i, s := range r.visit {
		index[s.SubtopologyID] = i
	}
	derive := func(name string, count int32) {
		if r.derived[name] == 0 {
			r.derived[name] = count
			for _, id := range r.Readers[name] {
				widest[index[id]] = max(widest[index[id]], count)
			}
		}
	}
	var waiting []int
	for i, s := range r.visit {
		for _, name := range s.SourceTopics {
			widest[i] = max(widest[i], r.count(name))
		}
		for _, topic := range s.RepartitionSourceTopics {
			r.repartition[topic.Topic] = true
			if topic.NumPartitions > 0 {
				r.fixed[topic.Topic] = true
				derive(topic.Topic, topic.NumPartitions)
			}
		}
		waiting = append(waiting, i)
	}
	for before := 0; before != len(waiting); {
		before = len(waiting)
		waiting = slices.DeleteFunc(waiting, func(i int) bool {
			if widest[i] == 0 {
				return false
			}
			for _, name := range r.visit[i].RepartitionSinkTopics {
				derive(name, widest[i])
			}
			return true
		})
	}
	return r.checkDerived()
}

func (r *resolver) checkDerived() (p *Problem) {
	const failed = "Failed to compute number of partitions for all repartition topics"
	unknown := func(name string) bool { return r.derived[name] == 0 }
	for _, s := range r.visit {
		if slices.ContainsFunc(s.RepartitionSinkTopics, unknown) {
			return &Problem{Invalid,
				failed + ". There may be loops in the topology that cannot be resolved."}
		}
		if slices.ContainsFunc(names(s.RepartitionSourceTopics), unknown) {
			p = &Problem{Invalid,
				failed + ", because a repartition source topic is never used as a sink topic."}
		}
	}
	return p
}

// copartition gives the topics of each join the same partition count.
func (r *resolver) copartition() *Problem {
	for _, s := range r.visit {
		for _, g := range s.CopartitionGroups {
			var topics []string
			for _, i := range g.SourceTopics {
				topics = append(topics, s.SourceTopics[i])
			}
			for _, i := range g.RepartitionSourceTopics {
				topics = append(topics, s.RepartitionSourceTopics[i].Topic)
			}
			if p := r.align(sortedSet(topics)); p != nil {
				return p
			}
		}
	}
	return nil
}

// align chooses the partition count of one copartition group. It uses the count of the source
// topics or, if there are none, of the repartition topics whose count the topology sets. With
// neither, it uses the largest count in the group.
func (r *resolver) align(topics []string) *Problem {
	var sources, fixed, internal []string
	var count int32
	for _, name := range topics {
		count = max(count, r.count(name))
		if !r.repartition[name] {
			sources = append(sources, name)
			continue
		}
		internal = append(internal, name)
		if r.fixed[name] {
			fixed = append(fixed, name)
		}
	}
	deciding, reported := sources, sources
	if len(sources) == 0 {
		deciding, reported = fixed, internal
	}
	for _, name := range deciding {
		if count = r.count(deciding[0]); r.count(name) != count {
			return r.unequalCounts(reported)
		}
	}
	for _, name := range internal {
		if r.fixed[name] && r.count(name) != count {
			return problemf(IncorrectlyPartitionedTopics, "Number of partitions [%d] of repartition "+
				"topic [%s] doesn't match number of partitions [%d] of the source topic.",
				r.count(name), name, count)
		}
		r.derived[name] = count
	}
	return nil
}

func (r *resolver) unequalCounts(topics []string) *Problem {
	const shownMax = 100 // keeps the detail within the protocol's string limit
	var counts []string
	for _, name := range topics[:min(len(topics), shownMax)] {
		counts = append(counts, fmt.Sprintf("%s=%d", name, r.count(name)))
	}
	return problemf(IncorrectlyPartitionedTopics,
		"Following topics do not have the same number of partitions: [{%s}]", strings.Join(counts, ", "))
}

// hashMapOrder returns the values in the iteration order of a java.util.HashMap, as Kafka visits
// them. Derived partition counts can depend on the order of the subtopologies, and they must match
// the existing internal topics of an application that has migrated from Kafka.
func hashMapOrder[T any](values []T, key func(T) string) []T {
	size := 16
	for len(values) > size*3/4 {
		size *= 2
	}
	buckets := make([][]T, size)
	for _, value := range values {
		var hash uint32
		for _, unit := range utf16.Encode([]rune(key(value))) {
			hash = 31*hash + uint32(unit)
		}
		i := (hash ^ hash>>16) % uint32(size)
		buckets[i] = append(buckets[i], value)
	}
	return slices.Concat(buckets...)
}
