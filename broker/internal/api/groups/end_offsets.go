package groups

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/dial"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/partitions"
)

const (
	// endOffsetsTimeout bounds the wait for other leaders. It is well below the request timeout of
	// clients, so that they still get the lag of the remaining partitions.
	endOffsetsTimeout = 3 * time.Second
	// endOffsetsVersion is a ListOffsets version that every supported node serves.
	endOffsetsVersion = 7
	// endOffsetsBatchMax limits the partitions in a request, and the tasks of one lookup.
	endOffsetsBatchMax = 1024
)

// endOffset is a partition's high watermark, or an error.
type endOffset struct {
	offset kafka.Offset
	code   kafka.ErrorCode
}

type endOffsetChannel = dial.Channel[partitionKey, endOffset]

// endOffsets reads the high watermarks of partitions from their leaders.
func (h *Handler) endOffsets(t *task.Task, ids []kafka.TopicPartition) []endOffset {
	ends := make([]endOffset, len(ids))
	deadline := t.Now().Plus(endOffsetsTimeout)
	var local []int
	task.Each(t, "read end offsets", len(ids), endOffsetsBatchMax, func(t *task.Task, i int) {
		ends[i].code = kafka.ErrLeaderNotAvailable
		switch p := h.Image.Partition(ids[i]); {
		case p == nil || p.Leader == kafka.NoBroker:
		case p.Leader == h.Node.NodeID:
			local = append(local, i)
		case t.Now() < deadline:
			name, _ := h.topics().TopicName(ids[i].Topic)
			key := partitionKey{name: name, partition: int32(ids[i].Partition)}
			if end := h.leaders.Call(t, p.Leader, key, deadline); end != nil {
				ends[i] = *end
			}
		}
	})
	h.partitions.AtPartitions(t, "read end offsets", coordination.Pick(ids, local),
		func(_ *task.Task, hosted *partitions.Hosted, code kafka.ErrorCode, i int) {
			switch end := &ends[local[i]]; {
			case hosted == nil:
				end.code = code
			case !hosted.Leads():
				end.code = kafka.ErrNotLeaderOrFollower
			case !hosted.IsSettled():
				end.code = kafka.ErrOffsetNotAvailable
			default:
				*end = endOffset{offset: hosted.FetchLimit(false)}
			}
		})
	return ends
}

func newEndOffsetChannel(ctx *shard.Context, dialer dial.Brokers) endOffsetChannel {
	return dial.NewChannel(ctx, dialer, dial.Protocol[partitionKey, partitionKey, endOffset]{
		Name: "share-lag", Timeout: endOffsetsTimeout, ConnectionsMax: 1,
		Key:  func(key *partitionKey) partitionKey { return *key },
		Size: func(*partitionKey) int { return 1 }, SizeMax: endOffsetsBatchMax,
		Request: endOffsetsRequest, Results: endOffsetsOf,
	})
}

func endOffsetsRequest(keys []partitionKey) kmsg.Request {
	request := kmsg.NewPtrListOffsetsRequest()
	request.Version, request.ReplicaID = endOffsetsVersion, -1
	for i, key := range keys {
		if i == 0 || key.name != keys[i-1].name {
			request.Topics = append(request.Topics, kmsg.ListOffsetsRequestTopic{Topic: key.name})
		}
		topic, p := &request.Topics[len(request.Topics)-1], kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.Timestamp = key.partition, int64(kafka.LatestTimestamp)
		topic.Partitions = append(topic.Partitions, p)
	}
	return request
}

func endOffsetsOf(response kmsg.Response) map[partitionKey]*endOffset {
	ends := map[partitionKey]*endOffset{}
	for _, topic := range response.(*kmsg.ListOffsetsResponse).Topics {
		for _, p := range topic.Partitions {
			key := partitionKey{name: topic.Topic, partition: p.Partition}
			ends[key] = &endOffset{kafka.Offset(p.Offset), kafka.ErrorCode(p.ErrorCode)}
		}
	}
	return ends
}
