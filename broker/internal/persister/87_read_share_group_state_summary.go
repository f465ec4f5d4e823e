package persister

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ReadShareGroupStateSummary (key 87) returns the start offsets of share partitions, or -1 for
// those without state. Unlike ReadShareGroupState, it does not fence earlier leaders.
//
// Version 1 adds the delivery complete count (KIP-1226).
func (c *Client) readSummary(t *task.Task, _ *session.Request,
	body *kmsg.ReadShareGroupStateSummaryRequest) kmsg.Response {
	if body.GroupID == "" {
		return body.ResponseKind() // as in Kafka
	}
	var ops []operation
	for _, topic := range body.Topics {
		for _, p := range topic.Partitions {
			op := operation{API: kmsg.ReadShareGroupStateSummary,
				Key: Key{Group: body.GroupID, Partition: partitionID(topic.TopicID, p.Partition)}}
			ops = append(ops, op)
		}
	}
	results := c.serve(t, ops)
	response := kmsg.NewPtrReadShareGroupStateSummaryResponse()
	for _, group := range byTopic(ops) {
		topic := kmsg.ReadShareGroupStateSummaryResponseTopic{TopicID: group.id}
		for _, i := range group.indexes {
			o, p := &results[i], kmsg.NewReadShareGroupStateSummaryResponseTopicPartition()
			p.Partition = int32(ops[i].Key.Partition.Partition)
			p.ErrorCode, p.ErrorMessage = int16(o.Code), o.Message
			p.StateEpoch, p.StartOffset = o.StateEpoch, int64(o.StartOffset)
			p.LeaderEpoch = int32(o.LeaderEpoch)
			if o.Code == kafka.None {
				p.DeliveryCompleteCount = o.DeliveryCompleteCount
			}
			topic.Partitions = append(topic.Partitions, p)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

func summaryRequest(ops []operation) kmsg.Request {
	q := &kmsg.ReadShareGroupStateSummaryRequest{Version: 1, GroupID: ops[0].Key.Group}
	for _, group := range byTopic(ops) {
		topic := kmsg.ReadShareGroupStateSummaryRequestTopic{TopicID: group.id}
		for _, i := range group.indexes {
			op, p := &ops[i], kmsg.NewReadShareGroupStateSummaryRequestTopicPartition()
			p.Partition = int32(op.Key.Partition.Partition)
			topic.Partitions = append(topic.Partitions, p)
		}
		q.Topics = append(q.Topics, topic)
	}
	return q
}

func summaryOutcomes(response *kmsg.ReadShareGroupStateSummaryResponse) outcomes {
	all := outcomes{}
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			o := &outcome{Code: kafka.ErrorCode(p.ErrorCode), Message: p.ErrorMessage}
			o.StateEpoch, o.StartOffset = p.StateEpoch, kafka.Offset(p.StartOffset)
			o.LeaderEpoch = kafka.LeaderEpoch(p.LeaderEpoch)
			o.DeliveryCompleteCount = p.DeliveryCompleteCount
			all[partitionID(topic.TopicID, p.Partition)] = o
		}
	}
	return all
}
