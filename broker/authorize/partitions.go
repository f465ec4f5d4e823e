package authorize

import (
	"odradek/controller"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Requests about partitions: each partition of a refused topic gets the error.

func (g *Guard) listOffsets(q *kmsg.ListOffsetsRequest) kmsg.Response {
	refused := take(&q.Topics, func(t kmsg.ListOffsetsRequestTopic) bool { return g.topic(t.Topic) })
	return amend(g, func(r *kmsg.ListOffsetsResponse) {
		for _, t := range refused {
			topic := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				one := kmsg.NewListOffsetsResponseTopicPartition()
				one.Partition, one.ErrorCode = p.Partition, topicDenied
				topic.Partitions = append(topic.Partitions, one)
			}
			r.Topics = append(r.Topics, topic)
		}
	})
}

func (g *Guard) offsetForLeaderEpoch(q *kmsg.OffsetForLeaderEpochRequest) kmsg.Response {
	refused := take(&q.Topics, func(t kmsg.OffsetForLeaderEpochRequestTopic) bool {
		return g.topic(t.Topic)
	})
	return amend(g, func(r *kmsg.OffsetForLeaderEpochResponse) {
		for _, t := range refused {
			topic := kmsg.OffsetForLeaderEpochResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				one := kmsg.NewOffsetForLeaderEpochResponseTopicPartition()
				one.Partition, one.ErrorCode, one.EndOffset = p.Partition, topicDenied, int64(kafka.NoOffset)
				topic.Partitions = append(topic.Partitions, one)
			}
			r.Topics = append(r.Topics, topic)
		}
	})
}

func (g *Guard) deleteRecords(q *kmsg.DeleteRecordsRequest) kmsg.Response {
	refused := take(&q.Topics, func(t kmsg.DeleteRecordsRequestTopic) bool { return g.topic(t.Topic) })
	return amend(g, func(r *kmsg.DeleteRecordsResponse) {
		for _, t := range refused {
			topic := kmsg.DeleteRecordsResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.DeleteRecordsResponseTopicPartition{
					Partition: p.Partition, ErrorCode: topicDenied, LowWatermark: int64(kafka.NoOffset)})
			}
			r.Topics = append(r.Topics, topic)
		}
	})
}

// describeProducers leaves names that no topic can have to the handler, which says so.
func (g *Guard) describeProducers(q *kmsg.DescribeProducersRequest) kmsg.Response {
	refused := take(&q.Topics, func(t kmsg.DescribeProducersRequestTopic) bool {
		return controller.CheckTopicName(t.Topic) != "" || g.topic(t.Topic)
	})
	return amend(g, func(r *kmsg.DescribeProducersResponse) {
		message := sentence(topicDenied)
		for _, t := range refused {
			topic := kmsg.DescribeProducersResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.DescribeProducersResponseTopicPartition{
					Partition: p, ErrorCode: topicDenied, ErrorMessage: message})
			}
			r.Topics = append(r.Topics, topic)
		}
	})
}
