package persister

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
)

// WriteShareGroupState (key 85) merges a leader's changes into the state of share partitions, and
// responds once they are committed.
//
// Version 1 adds the delivery complete count (KIP-1226).
func (c *Client) writeState(t *task.Task, _ *session.Request,
	body *kmsg.WriteShareGroupStateRequest) kmsg.Response {
	if body.GroupID == "" {
		return body.ResponseKind() // as in Kafka
	}
	var ops []operation
	for _, topic := range body.Topics {
		for _, p := range topic.Partitions {
			op := operation{API: kmsg.WriteShareGroupState,
				Key: Key{Group: body.GroupID, Partition: partitionID(topic.TopicID, p.Partition)}}
			op.StateEpoch, op.StartOffset = p.StateEpoch, kafka.Offset(p.StartOffset)
			op.LeaderEpoch = kafka.LeaderEpoch(p.LeaderEpoch)
			op.DeliveryCompleteCount = p.DeliveryCompleteCount
			for _, b := range p.StateBatches {
				op.Ranges = append(op.Ranges, Range{First: kafka.Offset(b.FirstOffset),
					Last: kafka.Offset(b.LastOffset), State: b.DeliveryState, DeliveryCount: b.DeliveryCount})
			}
			ops = append(ops, op)
		}
	}
	results := c.serve(t, ops)
	response := kmsg.NewPtrWriteShareGroupStateResponse()
	for _, group := range byTopic(ops) {
		topic := kmsg.WriteShareGroupStateResponseTopic{TopicID: group.id}
		for _, i := range group.indexes {
			o, p := &results[i], kmsg.NewWriteShareGroupStateResponseTopicPartition()
			p.Partition = int32(ops[i].Key.Partition.Partition)
			p.ErrorCode, p.ErrorMessage = int16(o.Code), o.Message
			topic.Partitions = append(topic.Partitions, p)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

func writeRequest(ops []operation) kmsg.Request {
	q := &kmsg.WriteShareGroupStateRequest{Version: 1, GroupID: ops[0].Key.Group}
	for _, group := range byTopic(ops) {
		topic := kmsg.WriteShareGroupStateRequestTopic{TopicID: group.id}
		for _, i := range group.indexes {
			op, p := &ops[i], kmsg.NewWriteShareGroupStateRequestTopicPartition()
			p.Partition = int32(op.Key.Partition.Partition)
			p.StateEpoch, p.StartOffset = op.StateEpoch, int64(op.StartOffset)
			p.LeaderEpoch = int32(op.LeaderEpoch)
			p.DeliveryCompleteCount = op.DeliveryCompleteCount
			for _, r := range op.Ranges {
				b := kmsg.NewWriteShareGroupStateRequestTopicPartitionStateBatch()
				b.FirstOffset, b.LastOffset = int64(r.First), int64(r.Last)
				b.DeliveryState, b.DeliveryCount = r.State, r.DeliveryCount
				p.StateBatches = append(p.StateBatches, b)
			}
			topic.Partitions = append(topic.Partitions, p)
		}
		q.Topics = append(q.Topics, topic)
	}
	return q
}

func writeOutcomes(response *kmsg.WriteShareGroupStateResponse) outcomes {
	all := outcomes{}
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			o := &outcome{Code: kafka.ErrorCode(p.ErrorCode), Message: p.ErrorMessage}
			all[partitionID(topic.TopicID, p.Partition)] = o
		}
	}
	return all
}
