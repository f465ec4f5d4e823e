package authorize

import (
	"odradek/controller"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// In partition-level requests, every partition of a denied topic gets the error.

func (g *Guard) listOffsets(q *kmsg.ListOffsetsRequest) kmsg.Response {
	denied := removeDenied(&q.Topics, func(t kmsg.ListOffsetsRequestTopic) bool {
		return g.topic(t.Topic)
	})
	return amend(g, func(r *kmsg.ListOffsetsResponse) {
		for _, t := range denied {
			topic := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				result := kmsg.NewListOffsetsResponseTopicPartition()
				result.Partition, result.ErrorCode = p.Partition, topicDenied
				topic.Partitions = append(topic.Partitions, result)
			}
			r.Topics = append(r.Topics, topic)
		}
	})
}

func (g *Guard) offsetForLeaderEpoch(q *kmsg.OffsetForLeaderEpochRequest) kmsg.Response {
	denied := removeDenied(&q.Topics, func(t kmsg.OffsetForLeaderEpochRequestTopic) bool {
		return g.topic(t.Topic)
	})
	return amend(g, func(r *kmsg.OffsetForLeaderEpochResponse) {
		for _, t := range denied {
			topic := kmsg.OffsetForLeaderEpochResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				result := kmsg.NewOffsetForLeaderEpochResponseTopicPartition()
				result.Partition, result.ErrorCode, result.EndOffset = p.Partition, topicDenied,
					int64(kafka.NoOffset)
				topic.Partitions = append(topic.Partitions, result)
			}
			r.Topics = append(r.Topics, topic)
		}
	})
}

func (g *Guard) deleteRecords(q *kmsg.DeleteRecordsRequest) kmsg.Response {
	denied := removeDenied(&q.Topics, func(t kmsg.DeleteRecordsRequestTopic) bool {
		return g.topic(t.Topic)
	})
	return amend(g, func(r *kmsg.DeleteRecordsResponse) {
		for _, t := range denied {
			topic := kmsg.DeleteRecordsResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.DeleteRecordsResponseTopicPartition{
					Partition: p.Partition, ErrorCode: topicDenied, LowWatermark: int64(kafka.NoOffset)})
			}
			r.Topics = append(r.Topics, topic)
		}
	})
}

// describeProducers leaves invalid topic names for the handler to reject.
func (g *Guard) describeProducers(q *kmsg.DescribeProducersRequest) kmsg.Response {
	denied := removeDenied(&q.Topics, func(t kmsg.DescribeProducersRequestTopic) bool {
		return controller.CheckTopicName(t.Topic) != "" || g.topic(t.Topic)
	})
	return amend(g, func(r *kmsg.DescribeProducersResponse) {
		message := errorMessage(topicDenied)
		for _, t := range denied {
			topic := kmsg.DescribeProducersResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.DescribeProducersResponseTopicPartition{
					Partition: p, ErrorCode: topicDenied, ErrorMessage: message})
			}
			r.Topics = append(r.Topics, topic)
		}
	})
}
