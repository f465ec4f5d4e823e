package consumer

import (
	"slices"

	"odradek/core/assert"
	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// owned is an immutable set of partitions, each with the epoch at which it was assigned. Topics are
// sorted by ID and non-empty, partitions ascend, and AssignmentEpochs is parallel to Partitions.
//
// The epochs are used to validate offset commits: a commit whose member epoch is below a
// partition's assignment epoch was sent before the member was last assigned that partition, and is
// rejected (KIP-1251).
type owned []record.AssignedPartitions

// makeOwned normalises the partitions of a record. Records from before Kafka 4.3 have no assignment
// epochs, and get defaultEpoch.
func makeOwned(topics []record.AssignedPartitions, defaultEpoch kafka.MemberEpoch) owned {
	var b ownedBuilder
	for _, t := range topics {
		hasEpochs := len(t.AssignmentEpochs) == len(t.Partitions)
		for i, p := range t.Partitions {
			epoch := max(defaultEpoch, 0)
			if hasEpochs {
				epoch = t.AssignmentEpochs[i]
			}
			b.add(t.TopicID, p, epoch)
		}
	}
	return b.build()
}

// epoch returns a partition's assignment epoch. ok is false if the partition is not in the set.
func (o owned) epoch(topic kafka.TopicID, partition kafka.Partition) (epoch kafka.MemberEpoch,
	ok bool) {
	t, found := slices.BinarySearchFunc(o, topic, func(a record.AssignedPartitions,
		id kafka.TopicID) int {
		return a.TopicID.Compare(id)
	})
	if !found {
		return 0, false
	}
	p, found := slices.BinarySearch(o[t].Partitions, partition)
	if !found {
		return 0, false
	}
	return o[t].AssignmentEpochs[p], true
}

func (o owned) has(topic kafka.TopicID, partition kafka.Partition) bool {
	_, ok := o.epoch(topic, partition)
	return ok
}

func (o owned) equal(other owned) bool {
	return slices.EqualFunc(o, other, func(a, b record.AssignedPartitions) bool {
		return a.TopicID == b.TopicID && slices.Equal(a.Partitions, b.Partitions) &&
			slices.Equal(a.AssignmentEpochs, b.AssignmentEpochs)
	})
}

// set returns the partitions without their epochs.
func (o owned) set() assign.Set {
	var set assign.Set
	for _, t := range o {
		set = append(set, assign.TopicPartitions{Topic: t.TopicID, Partitions: t.Partitions})
	}
	return set
}

// own returns set with the same assignment epoch for every partition.
func own(set assign.Set, epoch kafka.MemberEpoch) owned {
	var o owned
	for _, t := range set {
		o = append(o, record.AssignedPartitions{TopicID: t.Topic, Partitions: t.Partitions,
			AssignmentEpochs: slices.Repeat([]kafka.MemberEpoch{epoch}, len(t.Partitions))})
	}
	return o
}

// ownedBuilder collects partitions in any order.
type ownedBuilder struct {
	partitions []ownedPartition
}

type ownedPartition struct {
	at    kafka.TopicPartition
	epoch kafka.MemberEpoch
}

func (b *ownedBuilder) add(topic kafka.TopicID, partition kafka.Partition,
	epoch kafka.MemberEpoch) {
	b.partitions = append(b.partitions,
		ownedPartition{kafka.TopicPartition{Topic: topic, Partition: partition}, epoch})
}

func (b *ownedBuilder) addAll(o owned) {
	for _, t := range o {
		for i, p := range t.Partitions {
			b.add(t.TopicID, p, t.AssignmentEpochs[i])
		}
	}
}

// build returns the sorted set. For a duplicate partition the first epoch wins.
func (b *ownedBuilder) build() owned {
	order := func(x, y ownedPartition) int { return x.at.Compare(y.at) }
	slices.SortStableFunc(b.partitions, order)
	var o owned
	for i, p := range b.partitions {
		if i > 0 && b.partitions[i-1].at == p.at {
			continue
		}
		if last := len(o) - 1; last < 0 || o[last].TopicID != p.at.Topic {
			o = append(o, record.AssignedPartitions{TopicID: p.at.Topic})
		}
		last := &o[len(o)-1]
		last.Partitions = append(last.Partitions, p.at.Partition)
		last.AssignmentEpochs = append(last.AssignmentEpochs, p.epoch)
	}
	for _, t := range o {
		assert.That(len(t.Partitions) == len(t.AssignmentEpochs),
			"every partition has an assignment epoch")
	}
	return o
}
