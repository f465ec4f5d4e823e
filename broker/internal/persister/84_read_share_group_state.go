package persister

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ReadShareGroupState (key 84) returns the state of share partitions to their leader. If the
// request has a higher leader epoch than the stored one, that epoch is committed before the
// response, which fences earlier leaders.
func (c *Client) readState(t *task.Task, _ *session.Request,
	body *kmsg.ReadShareGroupStateRequest) kmsg.Response {
	if body.GroupID == "" {
		return body.ResponseKind() // as in Kafka
	}
	var ops []operation
	for _, topic := range body.Topics {
		for _, p := range topic.Partitions {
			op := operation{API: kmsg.ReadShareGroupState,
				Key: Key{Group: body.GroupID, Partition: partitionID(topic.TopicID, p.Partition)}}
			op.LeaderEpoch = kafka.LeaderEpoch(p.LeaderEpoch)
			ops = append(ops, op)
		}
	}
	results := c.serve(t, ops)
	response := kmsg.NewPtrReadShareGroupStateResponse()
	for _, group := range byTopic(ops) {
		topic := kmsg.ReadShareGroupStateResponseTopic{TopicID: group.id}
		for _, i := range group.indexes {
			o, p := &results[i], kmsg.NewReadShareGroupStateResponseTopicPartition()
			p.Partition = int32(ops[i].Key.Partition.Partition)
			p.ErrorCode, p.ErrorMessage = int16(o.Code), o.Message
			p.StateEpoch, p.StartOffset = o.StateEpoch, int64(o.StartOffset)
			for _, r := range o.Ranges {
				b := kmsg.NewReadShareGroupStateResponseTopicPartitionStateBatch()
				b.FirstOffset, b.LastOffset = int64(r.First), int64(r.Last)
				b.DeliveryState, b.DeliveryCount = r.State, r.DeliveryCount
				p.StateBatches = append(p.StateBatches, b)
			}
			topic.Partitions = append(topic.Partitions, p)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

func readRequest(ops []operation) kmsg.Request {
	q := &kmsg.ReadShareGroupStateRequest{Version: 0, GroupID: ops[0].Key.Group}
	for _, group := range byTopic(ops) {
		topic := kmsg.ReadShareGroupStateRequestTopic{TopicID: group.id}
		for _, i := range group.indexes {
			op, p := &ops[i], kmsg.NewReadShareGroupStateRequestTopicPartition()
			p.Partition = int32(op.Key.Partition.Partition)
			p.LeaderEpoch = int32(op.LeaderEpoch)
			topic.Partitions = append(topic.Partitions, p)
		}
		q.Topics = append(q.Topics, topic)
	}
	return q
}

func readOutcomes(response *kmsg.ReadShareGroupStateResponse) outcomes {
	all := outcomes{}
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			o := &outcome{Code: kafka.ErrorCode(p.ErrorCode), Message: p.ErrorMessage}
			o.StateEpoch, o.StartOffset = p.StateEpoch, kafka.Offset(p.StartOffset)
			for _, b := range p.StateBatches {
				o.Ranges = append(o.Ranges, Range{First: kafka.Offset(b.FirstOffset),
					Last: kafka.Offset(b.LastOffset), State: b.DeliveryState, DeliveryCount: b.DeliveryCount})
			}
			all[partitionID(topic.TopicID, p.Partition)] = o
		}
	}
	return all
}
