package admin

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// Limits on repeated data in a response. A small request can list a partition 200,000 times, which
// would otherwise exhaust memory.
const (
	// invalidNameBytesMax limits the total size of the INVALID_TOPIC_EXCEPTION messages. Further
	// partitions get only the error code.
	invalidNameBytesMax = 16 << 20
	// repeatedProducersMax limits the producers returned for duplicate partitions. Further duplicates
	// fail with INVALID_REQUEST.
	repeatedProducersMax = 1 << 19
)

// A producer takes more memory in a response than in its log. Each shard contributes as many as fit
// in its share of client.state.max.bytes, but at least describedProducersMin.
const (
	describedProducerBytes = 128
	describedProducersMin  = 1 << 19
	tooManyProducers       = "too many producers for one response; describe fewer partitions, " +
		"lower producer.id.expiration.ms or raise client.state.max.bytes"
)

// DescribeProducers (key 61) returns a partition's active producers, with the last sequence number
// and open transaction of each. As in Kafka, followers serve it too. Source: KIP-664.
func (h *Handler) describeProducers(t *task.Task, _ *session.Request,
	body *kmsg.DescribeProducersRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeProducersResponse()
	var ids []kafka.TopicPartition
	var results []*kmsg.DescribeProducersResponseTopicPartition
	described := map[kafka.TopicPartition]*kmsg.DescribeProducersResponseTopicPartition{}
	var repeats []repeatedProducers
	quoted := 0
	for _, topic := range body.Topics {
		problem := controller.CheckTopicName(topic.Topic)
		result := kmsg.NewDescribeProducersResponseTopic()
		result.Topic = topic.Topic
		result.Partitions = make([]kmsg.DescribeProducersResponseTopicPartition, len(topic.Partitions))
		response.Topics = append(response.Topics, result)
		for i, partition := range topic.Partitions {
			entry := &result.Partitions[i]
			*entry = kmsg.NewDescribeProducersResponseTopicPartition()
			entry.Partition = partition
			if problem != "" {
				entry.ErrorCode = int16(kafka.ErrInvalidTopicException)
				if quoted += len(problem); quoted <= invalidNameBytesMax {
					entry.ErrorMessage = &problem
				}
				continue
			}
			id, known := h.partitions.PartitionNamed(topic.Topic, kafka.Partition(partition))
			if !known {
				entry.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
				if h.partitions.TopicNamed(topic.Topic) == nil {
					entry.ErrorMessage = kmsg.StringPtr(session.NotHosted)
				}
				continue
			}
			if first := described[id]; first != nil {
				repeats = append(repeats, repeatedProducers{entry, first})
				continue
			}
			described[id] = entry
			ids, results = append(ids, id), append(results, entry)
		}
	}
	listed := make([]int64, h.World.Shards.Count())
	h.partitions.AtPartitions(t, "DescribeProducers", ids,
		func(t *task.Task, hosted *partitions.Hosted,
			absent kafka.ErrorCode, i int) {
			if hosted == nil {
				results[i].ErrorCode = int16(absent)
				return
			}
			listProducers(t, hosted, results[i], &listed[hosted.Shard().Index()])
		})
	repeatProducers(repeats)
	return response
}

// listProducers fills in a partition's result. listed counts the shard's producers in the response.
func listProducers(t *task.Task, hosted *partitions.Hosted,
	result *kmsg.DescribeProducersResponseTopicPartition, listed *int64) {
	count, producers := hosted.Log.AllProducers()
	total := *listed + int64(count)
	limit := hosted.Shard().Budget.LimitBytes
	if limit > 0 && total > max(limit/describedProducerBytes, describedProducersMin) {
		result.ErrorCode = int16(kafka.ErrPolicyViolation)
		result.ErrorMessage = kmsg.StringPtr(tooManyProducers)
		return
	}
	*listed = total
	result.ActiveProducers = slices.Grow(result.ActiveProducers, count)
	for p := range producers {
		t.Pace(1)
		active := kmsg.NewDescribeProducersResponseTopicPartitionActiveProducer()
		active.ProducerID, active.ProducerEpoch = int64(p.ID), int32(p.Epoch)
		active.LastSequence, active.LastTimestamp = int32(p.LastSequence), int64(p.LastTimestamp)
		active.CoordinatorEpoch = int32(p.CoordinatorEpoch)
		active.CurrentTxnStartOffset = int64(p.TransactionStart)
		result.ActiveProducers = append(result.ActiveProducers, active)
	}
}

// repeatedProducers links the response entry of a duplicate partition to the first entry.
type repeatedProducers struct {
	duplicate, first *kmsg.DescribeProducersResponseTopicPartition
}

// repeatProducers copies the first result to each duplicate, as Kafka does.
func repeatProducers(repeats []repeatedProducers) {
	repeated := 0
	for _, r := range repeats {
		if repeated += len(r.first.ActiveProducers); repeated > repeatedProducersMax {
			r.duplicate.ErrorCode = int16(kafka.ErrInvalidRequest)
			continue
		}
		r.duplicate.ErrorCode, r.duplicate.ActiveProducers = r.first.ErrorCode, r.first.ActiveProducers
	}
}
