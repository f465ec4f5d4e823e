package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// deleteRecords advances log start offsets:
//  1. If a partition is listed twice, the last entry applies.
//  2. The partition must exist.
//  3. A compact-only topic fails with POLICY_VIOLATION.
//  4. An offset above the high watermark fails with OFFSET_OUT_OF_RANGE. -1 means the high
//     watermark.
//
// The log start offset never decreases. The response contains its current value.
func (k *Kafka) deleteRecords(x *Exchange, q *kmsg.DeleteRecordsRequest) kmsg.Response {
	response := kmsg.NewPtrDeleteRecordsResponse()
	for i := range q.Topics {
		requested := &q.Topics[i]
		if len(requested.Partitions) == 0 {
			continue
		}
		one := kmsg.NewDeleteRecordsResponseTopic()
		one.Topic = requested.Topic
		for j := range requested.Partitions {
			p := &requested.Partitions[j]
			if !namedAgain(requested.Partitions[j+1:], p.Partition) {
				one.Partitions = append(one.Partitions, k.deleteBefore(x, k.topic(requested.Topic), p))
			}
		}
		response.Topics = append(response.Topics, one)
	}
	sortLikeObserved(response, x.Seen)
	return response
}

func namedAgain(later []kmsg.DeleteRecordsRequestTopicPartition, partition int32) bool {
	return slices.ContainsFunc(later, func(p kmsg.DeleteRecordsRequestTopicPartition) bool {
		return p.Partition == partition
	})
}

type deletedRecords = kmsg.DeleteRecordsResponseTopicPartition

func (k *Kafka) deleteBefore(x *Exchange, t *Topic,
	requested *kmsg.DeleteRecordsRequestTopicPartition) deletedRecords {
	result := kmsg.NewDeleteRecordsResponseTopicPartition()
	result.Partition, result.LowWatermark = requested.Partition, int64(kafka.NoOffset)
	at := t.partition(requested.Partition)
	if at == nil {
		result.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
		return result
	}
	if k.Value(t, "cleanup.policy") == "compact" {
		result.ErrorCode = int16(kafka.ErrPolicyViolation)
		return result
	}
	log, before := &at.Log, kafka.Offset(requested.Offset)
	one, responded := resultFor[deletedRecords](x.Seen, t.Name, kafka.TopicID{}, requested.Partition)
	seen := kafka.Offset(one.LowWatermark)
	if before == kafka.NoOffset {
		before = log.learnHighWatermark(seen)
	} else if x.Seen == nil || responded && one.ErrorCode == 0 {
		// The request succeeded, so the high watermark has reached the offset. An unanswered request is
		// assumed to succeed here; the checker separately tries the state in which it was never applied.
		log.learnHighWatermark(before)
	}
	if before < 0 || before > log.HighWatermark {
		result.ErrorCode = int16(kafka.ErrOffsetOutOfRange)
		return result
	}
	log.learnStart(seen)
	log.Start, log.StartReported = max(log.Start, before), max(log.StartReported, before)
	result.LowWatermark = int64(log.reportedStart(seen))
	return result
}
