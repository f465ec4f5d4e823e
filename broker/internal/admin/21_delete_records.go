package admin

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/partitions"
	"odradek/broker/internal/session"
	"odradek/broker/internal/tiering"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica"
)

// uploadWaitMax limits how long a request waits for the backup of the records that it deletes.
const uploadWaitMax = time.Second

// DeleteRecords (key 21) advances the log start offset of partitions. The new offset is durable
// before the response is sent.
//
// Offset -1 means the high watermark. A compact-only topic fails with POLICY_VIOLATION.
// REQUEST_TIMED_OUT means that the followers did not apply the change in time; the records are
// still deleted unless the leader changes first. Source: KIP-107.
func (h *Handler) deleteRecords(t *task.Task, _ *session.Request,
	body *kmsg.DeleteRecordsRequest) kmsg.Response {
	response := kmsg.NewPtrDeleteRecordsResponse()
	var ids []kafka.TopicPartition
	var before []kafka.Offset
	var results []*kmsg.DeleteRecordsResponseTopicPartition
	for _, topic := range body.Topics {
		if len(topic.Partitions) == 0 {
			continue
		}
		partitions := deduplicatePartitions(topic.Partitions)
		result := kmsg.NewDeleteRecordsResponseTopic()
		result.Topic = topic.Topic
		result.Partitions = make([]kmsg.DeleteRecordsResponseTopicPartition, len(partitions))
		response.Topics = append(response.Topics, result)
		for i, partition := range partitions {
			t.Pace(1)
			entry := &result.Partitions[i]
			*entry = kmsg.NewDeleteRecordsResponseTopicPartition()
			entry.Partition, entry.LowWatermark = partition.Partition, int64(kafka.NoOffset)
			id, known := h.partitions.PartitionNamed(topic.Topic, kafka.Partition(partition.Partition))
			if !known {
				entry.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
				continue
			}
			ids, results = append(ids, id), append(results, entry)
			before = append(before, kafka.Offset(partition.Offset))
		}
	}
	timeout := kafka.Milliseconds(int64(body.TimeoutMillis))
	uploadWait := min(timeout/2, uploadWaitMax)
	// one deadline per shard, because their clocks differ
	deadlines := make([]kafka.Instant, h.World.Shards.Count())
	h.partitions.AtPartitions(t, "DeleteRecords", ids, func(t *task.Task, hosted *partitions.Hosted,
		code kafka.ErrorCode, i int) {
		var start kafka.Offset
		if hosted != nil {
			deadline := &deadlines[partitions.OwnerOf(ids[i], len(deadlines))]
			if *deadline == 0 {
				*deadline = t.Now().Plus(timeout)
			}
			uploadBy := *deadline - kafka.Instant(timeout-uploadWait)
			tiering.Of(hosted).UploadBeforeDeletion(t, hosted, before[i], uploadBy)
			start, code = deleteBefore(t, hosted, before[i], *deadline)
		}
		results[i].ErrorCode = int16(code)
		if code == kafka.None {
			results[i].LowWatermark = int64(start)
		}
	})
	return response
}

// deduplicatePartitions keeps the last entry for each partition, at the position of the first.
func deduplicatePartitions(
	requested []kmsg.DeleteRecordsRequestTopicPartition,
) []kmsg.DeleteRecordsRequestTopicPartition {
	indexes := make(map[int32]int, len(requested))
	var unique []kmsg.DeleteRecordsRequestTopicPartition
	for _, p := range requested {
		if at, duplicate := indexes[p.Partition]; duplicate {
			unique[at] = p
			continue
		}
		indexes[p.Partition] = len(unique)
		unique = append(unique, p)
	}
	return unique
}

// deleteBefore advances one partition's log start offset, on the shard that owns it.
func deleteBefore(t *task.Task, hosted *partitions.Hosted, before kafka.Offset,
	deadline kafka.Instant,
) (kafka.Offset, kafka.ErrorCode) {
	switch {
	case hosted.Log.Failed() != nil:
		return 0, kafka.ErrKafkaStorageError
	case !hosted.Leads() || hosted.Retired:
		return 0, kafka.ErrNotLeaderOrFollower
	case hosted.CompactOnly:
		return 0, kafka.ErrPolicyViolation
	}
	if before == kafka.NoOffset {
		before = hosted.HighWatermark()
	}
	if before < 0 || before > hosted.HighWatermark() {
		return 0, kafka.ErrOffsetOutOfRange
	}
	if p := hosted.Metadata(); p != nil && len(p.Replicas) == 1 {
		deadline = kafka.Never // no followers to wait for: as in Kafka, this cannot time out
	}
	start, err := hosted.DeleteRecords(t, before, deadline)
	switch {
	case errors.Is(err, task.ErrDeadline):
		return 0, kafka.ErrRequestTimedOut
	case errors.Is(err, replica.ErrNotLeader):
		return 0, kafka.ErrNotLeaderOrFollower
	case err != nil:
		return 0, kafka.ErrKafkaStorageError
	}
	return start, kafka.None
}
