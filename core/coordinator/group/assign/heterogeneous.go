package assign

import (
	"cmp"
	"slices"
)

// roundsMax limits the balancing rounds for heterogeneous subscriptions. If each topic's
// subscribers share a subscription, one round suffices and a second moves nothing. If subscriptions
// overlap in a chain, each round roughly halves the imbalance. Source: Kafka,
// UniformHeterogeneousAssignmentBuilder.
const roundsMax = 16

// balanceHeterogeneous balances members with different subscriptions. A member's load is its
// partition count over all topics. Each unassigned partition first goes to the least loaded
// subscriber of its topic. Then each round moves partitions from the most to the least loaded
// subscriber, topic by topic, until a round moves nothing.
func (o *owners) balanceHeterogeneous() {
	subscribers := o.subscribers()
	byLoad := o.byLoad(subscribers)
	for _, t := range byLoad {
		o.spec.Pace.Work(len(subscribers[t]))
		o.assignToLeastLoaded(t, subscribers[t])
	}
	for range roundsMax {
		moved := false
		for _, t := range byLoad {
			o.spec.Pace.Work(len(subscribers[t]))
			if o.balanceTopic(t, subscribers[t]) {
				moved = true
			}
		}
		if !moved {
			return
		}
	}
}

// audience is a linked list of the cohorts that subscribe to a topic. Topics with the same cohorts
// share one.
type audience struct {
	cohort *cohort
	rest   *audience
}

// subscribers returns the subscribers of each topic. Equal lists share memory.
func (o *owners) subscribers() [][]int32 {
	audiences := make([]*audience, len(o.spec.Topics))
	cohorts, _ := o.spec.cohorts()
	for _, c := range cohorts {
		extended := map[*audience]*audience{}
		for _, t := range c.topics {
			old := audiences[t]
			if extended[old] == nil {
				extended[old] = &audience{c, old}
			}
			audiences[t] = extended[old]
		}
		o.spec.Pace.Work(len(c.topics))
	}
	subscribers := make([][]int32, len(o.spec.Topics))
	lists := map[*audience][]int32{}
	for t, first := range audiences {
		list := lists[first]
		if list == nil {
			for a := first; a != nil; a = a.rest {
				list = append(list, a.cohort.members...)
			}
			slices.Sort(list)
			lists[first] = list
			o.spec.Pace.Work(len(list))
		}
		subscribers[t] = list
	}
	return subscribers
}

// leastLoaded returns a heap of subscribers, which is valid until the next call.
func (o *owners) leastLoaded(subscribers []int32) *memberHeap {
	o.scratch = append(o.scratch[:0], subscribers...)
	return newMemberHeap(o.scratch, o.lessLoaded)
}

// byLoad returns the indices of the subscribed topics, in the order in which to assign them. Topics
// with the most partitions per subscriber come first, because they leave the least choice. Ties go
// to the topic with fewer subscribers, then to the lower topic ID.
func (o *owners) byLoad(subscribers [][]int32) []int {
	var topics []int
	for t := range o.spec.Topics {
		if len(subscribers[t]) > 0 {
			topics = append(topics, t)
		}
	}
	slices.SortFunc(topics, func(a, b int) int {
		// Cross-multiply to compare the ratios.
		perA := o.spec.Topics[a].Partitions * len(subscribers[b])
		perB := o.spec.Topics[b].Partitions * len(subscribers[a])
		return cmp.Or(cmp.Compare(perB, perA),
			cmp.Compare(len(subscribers[a]), len(subscribers[b])), cmp.Compare(a, b))
	})
	return topics
}

// assignToLeastLoaded gives each unassigned partition of a topic to the least loaded subscriber.
func (o *owners) assignToLeastLoaded(t int, subscribers []int32) {
	var least *memberHeap
	for p, owner := range o.of[t] {
		if owner != unassigned {
			continue
		}
		if least == nil {
			least = o.leastLoaded(subscribers)
		}
		o.assign(t, p, int(least.first()))
		least.fixFirst()
	}
}

// balanceTopic moves a topic's partitions from its most loaded owner to its least loaded subscriber
// for as long as that improves the balance. It reports whether any moved.
func (o *owners) balanceTopic(t int, subscribers []int32) (moved bool) {
	if o.spread(subscribers) <= 1 {
		return false
	}
	held := map[int32][]int{}
	var donors []int32
	for p, owner := range o.of[t] {
		if len(held[owner]) == 0 {
			donors = append(donors, owner)
		}
		held[owner] = append(held[owner], p)
	}
	least := o.leastLoaded(subscribers)
	most := newMemberHeap(donors, func(a, b int32) bool { return o.lessLoaded(b, a) })
	for most.len() > 0 {
		from, to := most.first(), least.first()
		if o.counts[from]-o.counts[to] <= 1 {
			break
		}
		// A move changes the loads of two members, and each may be in both heaps. It is still enough to
		// fix the first member of each heap. The receiver ends at most one above the minimum load, so it
		// never becomes a donor, and its position in the heap of donors (most) does not matter. Likewise,
		// the donor ends at most one below the maximum load, so it never becomes a receiver.
		last := len(held[from]) - 1
		o.unassign(t, held[from][last])
		o.assign(t, held[from][last], int(to))
		held[from] = held[from][:last]
		moved = true
		least.fixFirst()
		if last == 0 {
			most.pop()
		} else {
			most.fixFirst()
		}
	}
	return moved
}

// spread returns the difference between the highest and lowest partition count.
func (o *owners) spread(subscribers []int32) int {
	least, most := o.counts[subscribers[0]], o.counts[subscribers[0]]
	for _, m := range subscribers {
		least = min(least, o.counts[m])
		most = max(most, o.counts[m])
	}
	return most - least
}

// lessLoaded orders members by partition count, then by index.
func (o *owners) lessLoaded(a, b int32) bool {
	if o.counts[a] != o.counts[b] {
		return o.counts[a] < o.counts[b]
	}
	return a < b
}
