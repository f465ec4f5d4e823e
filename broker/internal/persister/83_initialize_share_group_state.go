package persister

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
)

// InitializeShareGroupState (key 83) creates or resets share partitions for a group coordinator.
//
// If the request's state epoch equals the stored one, the effect depends on the sender. Odradek
// raises the epoch for every reset, so such a request from Odradek is a duplicate and changes
// nothing. Kafka 4.3 resets offsets without raising the epoch, so an explicit start offset from any
// other sender overwrites the state.
func (c *Client) initializeState(t *task.Task, q *session.Request,
	body *kmsg.InitializeShareGroupStateRequest) kmsg.Response {
	if body.GroupID == "" {
		return body.ResponseKind() // as in Kafka
	}
	var ops []operation
	for _, topic := range body.Topics {
		for _, p := range topic.Partitions {
			op := operation{API: kmsg.InitializeShareGroupState,
				Key: Key{Group: body.GroupID, Partition: partitionID(topic.TopicID, p.Partition)}}
			op.StateEpoch, op.StartOffset = p.StateEpoch, kafka.Offset(p.StartOffset)
			op.Overwrite = p.StartOffset >= 0 && !strings.HasSuffix(q.Caller.ClientID, channelName)
			ops = append(ops, op)
		}
	}
	results := c.serve(t, ops)
	response := kmsg.NewPtrInitializeShareGroupStateResponse()
	for _, group := range byTopic(ops) {
		topic := kmsg.InitializeShareGroupStateResponseTopic{TopicID: group.id}
		for _, i := range group.indexes {
			o, p := &results[i], kmsg.NewInitializeShareGroupStateResponseTopicPartition()
			p.Partition = int32(ops[i].Key.Partition.Partition)
			p.ErrorCode, p.ErrorMessage = int16(o.Code), o.Message
			topic.Partitions = append(topic.Partitions, p)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

func initializeRequest(ops []operation) kmsg.Request {
	q := &kmsg.InitializeShareGroupStateRequest{Version: 0, GroupID: ops[0].Key.Group}
	for _, group := range byTopic(ops) {
		topic := kmsg.InitializeShareGroupStateRequestTopic{TopicID: group.id}
		for _, i := range group.indexes {
			op, p := &ops[i], kmsg.NewInitializeShareGroupStateRequestTopicPartition()
			p.Partition = int32(op.Key.Partition.Partition)
			p.StateEpoch, p.StartOffset = op.StateEpoch, int64(op.StartOffset)
			topic.Partitions = append(topic.Partitions, p)
		}
		q.Topics = append(q.Topics, topic)
	}
	return q
}

func initializeOutcomes(response *kmsg.InitializeShareGroupStateResponse) outcomes {
	all := outcomes{}
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			o := &outcome{Code: kafka.ErrorCode(p.ErrorCode), Message: p.ErrorMessage}
			all[partitionID(topic.TopicID, p.Partition)] = o
		}
	}
	return all
}
