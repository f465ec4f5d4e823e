package groups

import (
	"slices"

	"odradek/core/kafka"
)

// stable is the state of a group that has converged. Source: Kafka, GroupState.
const stable = "Stable"

// staticLeaveEpoch is the member epoch of a static member that left temporarily (KIP-848).
const staticLeaveEpoch Epoch = -2

// descriptionInvariants cover DescribeGroups and ConsumerGroupDescribe responses.
func descriptionInvariants() []Invariant {
	return []Invariant{
		{"G-LegalTarget", "A described target assignment gives each partition to at most one member, " +
			"which subscribes to its topic. If the assignment epoch equals the group epoch, every " +
			"subscribed partition is assigned.", checkLegalTarget},
		{"G-ValidMemberEpoch", "No member epoch, described or returned to the member, exceeds the " +
			"group epoch, and no two members own the same partition.",
			checkValidMemberEpoch},
		{"G-StableMeansConverged", "In a Stable group, every member is at the group epoch and owns " +
			"exactly its target assignment. With the classic protocol, every partition has one owner.",
			checkStableMeansConverged},
	}
}

func checkLegalTarget(v *view) []finding {
	var all []finding
	for _, d := range v.descriptions {
		if d.Consumer {
			all = append(all, v.checkTargets(d)...)
		}
	}
	return all
}

func (v *view) checkTargets(d *Description) []finding {
	var all []finding
	owner := map[kafka.TopicPartition]*Described{}
	for i := range d.Members {
		m := &d.Members[i]
		for _, p := range m.Target {
			if other := owner[p]; other != nil {
				all = append(all, found([]int{d.ID}, "description %d has %s in the target assignments of "+
					"both %s and %s", d.ID, v.partitionName(p), other.Member, m.Member))
			}
			owner[p] = m
			if d.AssignmentEpoch == d.Epoch && !m.Regex && !slices.Contains(m.Subscribed, p.Topic) {
				all = append(all, found([]int{d.ID}, "description %d has %s in the target assignment of %s, "+
					"which does not subscribe to it", d.ID, v.partitionName(p), m.Member))
			}
		}
	}
	if d.AssignmentEpoch != d.Epoch {
		return all // the target assignment belongs to an earlier epoch
	}
	for _, p := range v.subscribed(d) {
		if owner[p] == nil {
			all = append(all, found([]int{d.ID}, "description %d has %s in no target assignment at epoch "+
				"%d, but a member subscribes to it", d.ID, v.partitionName(p), d.Epoch))
		}
	}
	return all
}

// subscribed returns the partitions of the topics that any member in d subscribes to. It omits
// partitions that were added after the first member joined.
func (v *view) subscribed(d *Description) []kafka.TopicPartition {
	var all []kafka.TopicPartition
	for _, topic := range v.history.Topics {
		wanted := slices.ContainsFunc(d.Members, func(m Described) bool {
			return slices.Contains(m.Subscribed, topic.ID)
		})
		for partition := range topic.Partitions {
			if wanted {
				all = append(all, kafka.TopicPartition{Topic: topic.ID,
					Partition: kafka.Partition(partition)})
			}
		}
	}
	return all
}

func checkValidMemberEpoch(v *view) []finding {
	var all []finding
	for _, d := range v.descriptions {
		if !d.Consumer {
			continue
		}
		holder := map[kafka.TopicPartition]MemberID{}
		for i := range d.Members {
			m := &d.Members[i]
			if m.Epoch > d.Epoch || m.Epoch < staticLeaveEpoch {
				all = append(all, found([]int{d.ID}, "description %d has %s at epoch %d, and the group "+
					"at epoch %d", d.ID, m.Member, m.Epoch, d.Epoch))
			}
			for _, p := range m.Assigned {
				if other, twice := holder[p]; twice {
					all = append(all, found([]int{d.ID}, "description %d assigns %s to both %s and %s",
						d.ID, v.partitionName(p), other, m.Member))
				}
				holder[p] = m.Member
			}
		}
		if a := v.receivedHigherEpoch(d); a != nil {
			all = append(all, found([]int{a.ID, d.ID}, "%s received epoch %d in operation %d, but the "+
				"group epoch was later %d (description %d)", a.Member, a.ResponseEpoch, a.ID, d.Epoch, d.ID))
		}
	}
	return all
}

// receivedHigherEpoch returns a request that completed before d began and returned a member epoch
// above d's group epoch, or nil.
func (v *view) receivedHigherEpoch(d *Description) *Request {
	if v.history.Rules.Vanishes {
		return nil
	}
	for _, a := range v.requests {
		if a.Call >= d.Call {
			return nil
		}
		if a.Consumer && a.confirmed() && a.Kind != Leaves && a.Return < d.Call &&
			a.ResponseEpoch > d.Epoch {
			return a
		}
	}
	return nil
}

func checkStableMeansConverged(v *view) []finding {
	var all []finding
	for _, d := range v.descriptions {
		if d.State != stable {
			continue
		}
		if !d.Consumer {
			all = append(all, v.checkStableClassic(d)...)
			continue
		}
		if d.AssignmentEpoch != d.Epoch {
			all = append(all, found([]int{d.ID}, "description %d reports Stable, but the group epoch is "+
				"%d and the assignment epoch is %d", d.ID, d.Epoch, d.AssignmentEpoch))
		}
		for i := range d.Members {
			m := &d.Members[i]
			switch {
			case m.Epoch != d.AssignmentEpoch:
				all = append(all, found([]int{d.ID}, "description %d reports Stable, but %s is at epoch %d "+
					"and the assignment epoch is %d", d.ID, m.Member, m.Epoch, d.AssignmentEpoch))
			case !sameSet(m.Assigned, m.expectedAssignment()):
				all = append(all, found([]int{d.ID}, "description %d reports Stable, but %s owns [%s] and "+
					"its target assignment is [%s]", d.ID, m.Member, v.partitionNames(m.Assigned),
					v.partitionNames(m.Target)))
			}
		}
	}
	return all
}

// expectedAssignment returns the assignment that the member must have once the group is stable.
// That is its target assignment, with one exception: while the member's regular expression is
// unresolved, topics that it subscribes to only through that expression are left out. Source:
// Kafka, CurrentAssignmentBuilder.
func (m *Described) expectedAssignment() []kafka.TopicPartition {
	if !m.Regex {
		return m.Target
	}
	return slices.DeleteFunc(slices.Clone(m.Target), func(p kafka.TopicPartition) bool {
		return !slices.Contains(m.Subscribed, p.Topic) && !slices.ContainsFunc(m.Assigned,
			func(has kafka.TopicPartition) bool { return has.Topic == p.Topic })
	})
}

// checkStableClassic checks that no partition of a stable classic group has two owners. That must
// hold because all assignments come from a single SyncGroup request of the group leader.
func (v *view) checkStableClassic(d *Description) []finding {
	var all []finding
	holder := map[kafka.TopicPartition]MemberID{}
	for i := range d.Members {
		for _, p := range d.Members[i].Assigned {
			if other, twice := holder[p]; twice {
				all = append(all, found([]int{d.ID}, "description %d reports Stable, but assigns %s to both "+
					"%s and %s", d.ID, v.partitionName(p), other,
					d.Members[i].Member))
			}
			holder[p] = d.Members[i].Member
		}
	}
	return all
}

func sameSet(a, b []kafka.TopicPartition) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(p kafka.TopicPartition) bool {
		return !slices.Contains(b, p)
	})
}
