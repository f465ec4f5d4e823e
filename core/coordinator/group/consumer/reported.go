package consumer

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/assign"
	"odradek/core/kafka"
)

// reported is the set of partitions that a member reports as owned. Nil means unchanged since its
// last report.
type reported struct{ set assign.Set }

// ownedTopics converts the owned partitions in a heartbeat.
func ownedTopics(topics []kmsg.ConsumerGroupHeartbeatRequestTopic) *reported {
	if topics == nil {
		return nil
	}
	var held []assign.TopicPartitions
	for _, t := range topics {
		partitions := make([]kafka.Partition, len(t.Partitions))
		for i, p := range t.Partitions {
			partitions[i] = kafka.Partition(p)
		}
		held = append(held, assign.TopicPartitions{Topic: t.TopicID, Partitions: partitions})
	}
	return &reported{assign.MakeSet(held)}
}

// subsetOf reports whether all reported partitions are in o. It returns false if r is nil, because
// the member did not report its partitions.
func (r *reported) subsetOf(o owned) bool {
	if r == nil {
		return false
	}
	for _, t := range r.set {
		for _, p := range t.Partitions {
			if !o.has(t.Topic, p) {
				return false
			}
		}
	}
	return true
}

// hasAny reports whether the member may still own a partition in o. It returns true if r is nil,
// because the member did not report its partitions.
func (r *reported) hasAny(o owned) bool {
	if r == nil {
		return true
	}
	for _, t := range o {
		for _, p := range t.Partitions {
			if r.set.Has(t.TopicID, p) {
				return true
			}
		}
	}
	return false
}
