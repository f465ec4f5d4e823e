package assign

import (
	"slices"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// unassigned marks a partition without an owner.
const unassigned = -1

// owners is an assignment under construction.
type owners struct {
	spec *Spec
	// of[topic][partition] is the owner's member index, or unassigned.
	of [][]int32
	// counts[member] is the number of partitions assigned to that member.
	counts []int
	// scratch is the memory of leastLoaded.
	scratch []int32
}

// currentOwners builds owners from the members' current targets. It skips unsubscribed topics,
// nonexistent partitions, and partitions that an earlier member already owns.
func currentOwners(spec *Spec) *owners {
	o := &owners{spec: spec, counts: make([]int, len(spec.Members))}
	for _, t := range spec.Topics {
		o.of = append(o.of, slices.Repeat([]int32{unassigned}, t.Partitions))
	}
	for m := range spec.Members {
		member := &spec.Members[m]
		spec.Pace.Work(1 + len(member.Target))
		for _, held := range member.Target {
			if _, subscribed := slices.BinarySearchFunc(member.Topics, held.Topic,
				kafka.TopicID.Compare); !subscribed {
				continue
			}
			t, known := spec.topicIndex(held.Topic)
			assert.That(known, "every subscribed topic is in the spec")
			for _, p := range held.Partitions {
				if p >= 0 && int(p) < len(o.of[t]) && o.of[t][p] == unassigned {
					o.assign(t, int(p), m)
				}
			}
		}
	}
	return o
}

// assign gives an unassigned partition to a member.
func (o *owners) assign(topic, partition, member int) {
	assert.That(o.of[topic][partition] == unassigned, "a partition is assigned to only one member")
	o.of[topic][partition] = int32(member)
	o.counts[member]++
}

// unassign takes a partition from its owner.
func (o *owners) unassign(topic, partition int) {
	owner := o.of[topic][partition]
	assert.That(owner != unassigned, "a partition being unassigned has an owner")
	o.of[topic][partition] = unassigned
	o.counts[owner]--
}

// sets returns each member's new target assignment. If a member's target is unchanged, the result
// reuses the Set from the spec.
func (o *owners) sets() []Set {
	sets := make([]Set, len(o.spec.Members))
	for t, partitions := range o.of {
		o.spec.Pace.Work(len(partitions))
		for p, owner := range partitions {
			if owner != unassigned {
				sets[owner] = sets[owner].add(o.spec.Topics[t].ID, kafka.Partition(p))
			}
		}
	}
	for m, set := range sets {
		if set.Equal(o.spec.Members[m].Target) {
			sets[m] = o.spec.Members[m].Target
		}
	}
	return sets
}
