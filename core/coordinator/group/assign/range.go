package assign

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
)

// Range splits each topic into one range per subscriber. Sizes differ by at most one, with the
// larger ranges first. Members with the same subscription thus get the same partition numbers of
// equally sized topics (co-partitioning).
//
// Static members come first, ordered by instance ID, then the others by member ID. Current targets
// are ignored, but a static member that rejoins with a new member ID keeps its position.
//
// Source: KIP-848; Kafka, RangeAssignor.
func Range(spec Spec) []Set {
	spec.check()
	subscribers := make([]int, len(spec.Topics))
	cohorts, cohortOf := spec.cohorts()
	for _, c := range cohorts {
		for _, t := range c.topics {
			subscribers[t] += len(c.members)
		}
	}
	sets := make([]Set, len(spec.Members))
	served := make([]int, len(spec.Topics))
	for _, m := range spec.rangeOrder() {
		// Drop the topics that have no partitions left, so that the work is linear in the result.
		c := cohortOf[m]
		spec.Pace.Work(1 + len(c.topics))
		c.topics = slices.DeleteFunc(c.topics, func(t int32) bool {
			return served[t] >= spec.Topics[t].Partitions
		})
		for _, t := range c.topics {
			start, end := nthRange(spec.Topics[t].Partitions, subscribers[t], served[t])
			served[t]++
			sets[m] = append(sets[m], TopicPartitions{spec.Topics[t].ID, interval(start, end)})
		}
		if sets[m].Equal(spec.Members[m].Target) {
			sets[m] = spec.Members[m].Target
		}
	}
	return sets
}

// rangeOrder returns the member indices in the order in which ranges are assigned.
func (s *Spec) rangeOrder() []int {
	order := make([]int, len(s.Members))
	for m := range order {
		order[m] = m
	}
	slices.SortStableFunc(order, func(a, b int) int {
		x, y := s.Members[a].InstanceID, s.Members[b].InstanceID
		if (x == "") != (y == "") {
			return cmp.Compare(y, x)
		}
		return cmp.Compare(x, y)
	})
	return order
}

// nthRange splits total partitions into ranges and returns the nth as [start, end).
func nthRange(total, ranges, nth int) (start, end int) {
	size, larger := total/ranges, total%ranges
	start = nth*size + min(nth, larger)
	end = start + size
	if nth < larger {
		end++
	}
	return start, end
}

// interval lists the partitions of [start, end).
func interval(start, end int) []kafka.Partition {
	partitions := make([]kafka.Partition, 0, end-start)
	for p := start; p < end; p++ {
		partitions = append(partitions, kafka.Partition(p))
	}
	return partitions
}
