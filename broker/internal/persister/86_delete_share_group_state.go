package persister

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
)

// DeleteShareGroupState (key 86) removes the state of share partitions for a group coordinator.
func (c *Client) deleteState(t *task.Task, _ *session.Request,
	body *kmsg.DeleteShareGroupStateRequest) kmsg.Response {
	if body.GroupID == "" {
		return body.ResponseKind() // as in Kafka
	}
	var ops []operation
	for _, topic := range body.Topics {
		for _, p := range topic.Partitions {
			op := operation{API: kmsg.DeleteShareGroupState,
				Key: Key{Group: body.GroupID, Partition: partitionID(topic.TopicID, p.Partition)}}
			ops = append(ops, op)
		}
	}
	results := c.serve(t, ops)
	response := kmsg.NewPtrDeleteShareGroupStateResponse()
	for _, group := range byTopic(ops) {
		topic := kmsg.DeleteShareGroupStateResponseTopic{TopicID: group.id}
		for _, i := range group.indexes {
			o, p := &results[i], kmsg.NewDeleteShareGroupStateResponseTopicPartition()
			p.Partition = int32(ops[i].Key.Partition.Partition)
			p.ErrorCode, p.ErrorMessage = int16(o.Code), o.Message
			topic.Partitions = append(topic.Partitions, p)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

func deleteRequest(ops []operation) kmsg.Request {
	q := &kmsg.DeleteShareGroupStateRequest{Version: 0, GroupID: ops[0].Key.Group}
	for _, group := range byTopic(ops) {
		topic := kmsg.DeleteShareGroupStateRequestTopic{TopicID: group.id}
		for _, i := range group.indexes {
			op, p := &ops[i], kmsg.NewDeleteShareGroupStateRequestTopicPartition()
			p.Partition = int32(op.Key.Partition.Partition)
			topic.Partitions = append(topic.Partitions, p)
		}
		q.Topics = append(q.Topics, topic)
	}
	return q
}

func deleteOutcomes(response *kmsg.DeleteShareGroupStateResponse) outcomes {
	all := outcomes{}
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			o := &outcome{Code: kafka.ErrorCode(p.ErrorCode), Message: p.ErrorMessage}
			all[partitionID(topic.TopicID, p.Partition)] = o
		}
	}
	return all
}
