package fetch

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/protocol/wiretag"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// OffsetForLeaderEpoch (key 23) returns the largest leader epoch at or below the requested one, and
// its end offset. Consumers use it to detect log truncation.
//
// Sources: KIP-101, KIP-279, KIP-320.
func (h *Handler) offsetForLeaderEpoch(t *task.Task, _ *session.Request,
	body *kmsg.OffsetForLeaderEpochRequest) kmsg.Response {
	response := kmsg.NewPtrOffsetForLeaderEpochResponse()
	var ids []kafka.TopicPartition
	var requested []kmsg.OffsetForLeaderEpochRequestTopicPartition
	var results []*kmsg.OffsetForLeaderEpochResponseTopicPartition
	for _, topic := range body.Topics {
		result := kmsg.NewOffsetForLeaderEpochResponseTopic()
		result.Topic = topic.Topic
		result.Partitions = make([]kmsg.OffsetForLeaderEpochResponseTopicPartition, len(topic.Partitions))
		response.Topics = append(response.Topics, result)
		for i, partition := range topic.Partitions {
			t.Pace(1)
			entry := &result.Partitions[i]
			*entry = kmsg.NewOffsetForLeaderEpochResponseTopicPartition()
			entry.Partition = partition.Partition
			entry.EndOffset = int64(kafka.NoOffset)
			id, known := h.partitions.PartitionNamed(topic.Topic, kafka.Partition(partition.Partition))
			if !known {
				entry.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
				continue
			}
			ids = append(ids, id)
			requested = append(requested, partition)
			results = append(results, entry)
		}
	}
	h.partitions.AtPartitions(t, "OffsetForLeaderEpoch", ids,
		func(t *task.Task, hosted *partitions.Hosted,
			absent kafka.ErrorCode, i int) {
			if hosted == nil {
				results[i].ErrorCode = int16(absent)
				return
			}
			epochEnd(hosted, requested[i], results[i])
			t.Pace(1)
		})
	return response
}

// epochEnd fills in the result for one partition, on the shard that owns it.
func epochEnd(p *partitions.Hosted, q kmsg.OffsetForLeaderEpochRequestTopicPartition,
	result *kmsg.OffsetForLeaderEpochResponseTopicPartition) {
	if code := p.CheckLeader(kafka.LeaderEpoch(q.CurrentLeaderEpoch)); code != kafka.None {
		result.ErrorCode = int16(code)
		return
	}
	requested := kafka.LeaderEpoch(q.LeaderEpoch)
	epoch, end := p.Log.EndOffsetForEpoch(requested)
	if requested < kafka.NoLeaderEpoch && p.Log.LastLeaderEpoch() != kafka.NoLeaderEpoch {
		// As in Kafka, an epoch older than all known ones ends at the log start offset.
		epoch, end = requested, p.Log.LogStartOffset()
	}
	result.LeaderEpoch, result.EndOffset = int32(epoch), int64(end)
	reportExpiredEnd(p, &q.UnknownTags, &result.UnknownTags)
}

// reportExpiredEnd sets wiretag.ExpiredEnd in the response if the request has it.
func reportExpiredEnd(p *partitions.Hosted, request, response *kmsg.Tags) {
	request.Each(func(tag uint32, _ []byte) {
		if tag == wiretag.ExpiredEnd {
			response.Set(tag, binary.BigEndian.AppendUint64(nil, uint64(p.Log.ExpiredEndOffset())))
		}
	})
}
