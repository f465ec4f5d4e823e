package offset

import (
	"odradek/core/coordinator"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Delete handles an OffsetDelete (KIP-496) that the caller has validated against the group. It
// keeps the offsets of topics that the group subscribes to.
func (s *Store) Delete(topics Topics, q *kmsg.OffsetDeleteRequest, subscribed func(string) bool,
	d *coordinator.Decision) *kmsg.OffsetDeleteResponse {
	response := kmsg.NewPtrOffsetDeleteResponse()
	response.Version = q.Version
	var existing []kmsg.OffsetDeleteResponseTopic
	for i := range q.Topics {
		t := &q.Topics[i]
		s.Pace.Work(1 + len(t.Partitions))
		count := int32(0)
		if id, known := topics.TopicID(t.Topic); known {
			count = topics.PartitionCount(id)
		}
		unknown, found := kmsg.NewOffsetDeleteResponseTopic(), kmsg.NewOffsetDeleteResponseTopic()
		unknown.Topic, found.Topic = t.Topic, t.Topic
		code := kafka.None
		if subscribed(t.Topic) {
			code = kafka.ErrGroupSubscribedToTopic
		}
		for _, p := range t.Partitions {
			if p.Partition < 0 || p.Partition >= count {
				unknown.Partitions = append(unknown.Partitions,
					deleted(p.Partition, kafka.ErrUnknownTopicOrPartition))
				continue
			}
			found.Partitions = append(found.Partitions, deleted(p.Partition, code))
			key := Key{t.Topic, kafka.Partition(p.Partition)}
			if code == kafka.None && (s.Get(q.Group, key) != nil || s.Unstable(q.Group, key)) {
				s.WriteTombstone(q.Group, key, d)
			}
		}
		switch {
		case len(unknown.Partitions) > 0:
			unknown.Partitions = append(unknown.Partitions, found.Partitions...)
			response.Topics = append(response.Topics, unknown)
		case len(found.Partitions) > 0:
			existing = append(existing, found)
		case count == 0:
			response.Topics = append(response.Topics, unknown)
		}
	}
	response.Topics = append(response.Topics, existing...)
	return response
}

func deleted(partition int32, code kafka.ErrorCode) kmsg.OffsetDeleteResponseTopicPartition {
	response := kmsg.NewOffsetDeleteResponseTopicPartition()
	response.Partition, response.ErrorCode = partition, int16(code)
	return response
}
