package coordination

import (
	"odradek/broker/coordinators"
	"odradek/broker/internal/partitions"
	"odradek/core/kafka"
)

// A coordinator is where its partition's leader is. Whoever changes the roles of partitions
// calls BecameLeader and LostLeadership, for every partition: most have no coordinator.

// BecameLeader is called when this shard has begun to lead a partition. When it goes on under a
// later epoch, that is no beginning.
func (s *Router) BecameLeader(hosted *partitions.Hosted) {
	kind := s.Kinds.ofTopic(hosted.Topic)
	if kind == nil {
		return
	}
	o := kind.Options()
	o.Topic, o.Partition = hosted.Topic, hosted.Partition.Partition
	o.Log = coordinatorLog{hosted, s}
	s.coordinators[hosted.Partition] = coordinators.Begin(s.World, &s.coordinatorBatches, o)
}

// LostLeadership is called when the shard no longer leads a partition, or is about to stop. Nothing
// is appended to it any more.
func (s *Router) LostLeadership(hosted *partitions.Hosted) {

	if c := s.coordinators[hosted.Partition]; c != nil {
		delete(s.coordinators, hosted.Partition)
		c.End()
	}
}

// CoordinatorsOf lists the shard's coordinators of a type by partition.
func (s *Router) CoordinatorsOf(kind *Kind) (list []*coordinators.Coordinator) {
	for _, hosted := range s.partitions.All() {
		if c := s.coordinators[hosted.Partition]; c != nil && c.Topic == kind.Topic {
			list = append(list, c)
		}
	}
	return list
}

// CoordinatorAt returns the coordinator of a partition that this shard leads, or nil.
func (s *Router) CoordinatorAt(id kafka.TopicPartition) *coordinators.Coordinator {
	return s.coordinators[id]
}
