package coordination

import (
	"odradek/broker/coordinators"
	"odradek/core/kafka"
	"odradek/replica/partitions"
)

// A coordinator runs on its partition's leader. Package partitions calls BecameLeader and
// LostLeadership for every partition, although only those of the internal topics have a
// coordinator.

// BecameLeader starts the partition's coordinator, if it has one. It is not called when only the
// leader epoch changes.
func (r *Router) BecameLeader(hosted *partitions.Hosted) {
	kind := r.Kinds.ofTopic(hosted.Topic)
	if kind == nil {
		return
	}
	o := kind.Options()
	o.Topic, o.Partition = hosted.Topic, hosted.Partition.Partition
	o.Log = coordinatorLog{hosted, r}
	o.Budget = &r.Budget
	o.BudgetKind = r.Kinds.budgetKind(kind)
	r.coordinators[hosted.Partition] = coordinators.Begin(r.World, &r.coordinatorBatches, o)
}

// LostLeadership stops the partition's coordinator, which appends nothing afterwards. It is also
// called at shutdown.
func (r *Router) LostLeadership(hosted *partitions.Hosted) {
	if c := r.coordinators[hosted.Partition]; c != nil {
		delete(r.coordinators, hosted.Partition)
		c.End()
	}
}

// CoordinatorsOf lists the shard's coordinators of a type by partition.
func (r *Router) CoordinatorsOf(kind *Kind) (list []*coordinators.Coordinator) {
	topic := r.partitions.TopicNamed(kind.Topic)
	if topic == nil {
		return nil
	}
	for i := range topic.Partitions {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if c := r.coordinators[id]; c != nil {
			list = append(list, c)
		}
	}
	return list
}

// CoordinatorAt returns the coordinator of a partition that this shard leads, or nil.
func (r *Router) CoordinatorAt(id kafka.TopicPartition) *coordinators.Coordinator {
	return r.coordinators[id]
}
