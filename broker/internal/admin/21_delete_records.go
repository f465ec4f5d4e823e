package admin

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/partitions"
	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica"
)

// DeleteRecords (key 21) moves the logStartOffset of partitions up: records
// before it are gone. The move is durable before it is answered.
//
// Offset -1 is the highWatermark. A topic that is only compacted refuses
// (POLICY_VIOLATION). REQUEST_TIMED_OUT: other replicas have not followed in the request's time;
// the records go all the same, unless another leader comes first. Source: KIP-107.
func (s *Handler) deleteRecords(t *task.Task, _ *session.Request,
	body *kmsg.DeleteRecordsRequest) kmsg.Response {
	response := kmsg.NewPtrDeleteRecordsResponse()
	var ids []kafka.TopicPartition
	var before []kafka.Offset
	var answers []*kmsg.DeleteRecordsResponseTopicPartition
	for _, topic := range body.Topics {
		if len(topic.Partitions) == 0 {
			continue
		}
		partitions := lastMentions(topic.Partitions)
		answer := kmsg.NewDeleteRecordsResponseTopic()
		answer.Topic = topic.Topic
		answer.Partitions = make([]kmsg.DeleteRecordsResponseTopicPartition, len(partitions))
		response.Topics = append(response.Topics, answer)
		for i, partition := range partitions {
			place := &answer.Partitions[i]
			*place = kmsg.NewDeleteRecordsResponseTopicPartition()
			place.Partition, place.LowWatermark = partition.Partition, int64(kafka.NoOffset)
			id, known := s.partitions.PartitionNamed(topic.Topic, kafka.Partition(partition.Partition))
			if !known {
				place.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
				continue
			}
			ids, answers = append(ids, id), append(answers, place)
			before = append(before, kafka.Offset(partition.Offset))
		}
	}
	deadlines := make([]kafka.Instant, s.World.Shards.Count()) // each shard has its own clock
	s.partitions.AtPartitions(t, "DeleteRecords", ids, func(t *task.Task, host *partitions.Hosted,
		code kafka.ErrorCode, i int) {
		var start kafka.Offset
		if host != nil {
			deadline := &deadlines[partitions.OwnerOf(ids[i], len(deadlines))]
			if *deadline == 0 {
				*deadline = t.Now().Plus(kafka.Milliseconds(int64(body.TimeoutMillis)))
			}
			start, code = deleteBefore(t, host, before[i], *deadline)
		}
		answers[i].ErrorCode = int16(code)
		if code == kafka.None {
			answers[i].LowWatermark = int64(start)
		}
	})
	return response
}

// lastMentions returns each partition once: the last time that it is named
// counts, in the place of the first.
func lastMentions(
	named []kmsg.DeleteRecordsRequestTopicPartition,
) []kmsg.DeleteRecordsRequestTopicPartition {
	places := make(map[int32]int, len(named))
	var once []kmsg.DeleteRecordsRequestTopicPartition
	for _, p := range named {
		if at, again := places[p.Partition]; again {
			once[at] = p
			continue
		}
		places[p.Partition] = len(once)
		once = append(once, p)
	}
	return once
}

// deleteRecords moves one partition's logStartOffset, on the shard that owns it.
func deleteBefore(t *task.Task, h *partitions.Hosted, before kafka.Offset, deadline kafka.Instant,
) (kafka.Offset, kafka.ErrorCode) {
	switch {
	case h.Log.Failed() != nil:
		return 0, kafka.ErrKafkaStorageError
	case !h.Leads():
		return 0, kafka.ErrNotLeaderOrFollower
	case h.CompactOnly:
		return 0, kafka.ErrPolicyViolation
	}
	if before == kafka.NoOffset {
		before = h.HighWatermark()
	}
	if before < 0 || before > h.HighWatermark() {
		return 0, kafka.ErrOffsetOutOfRange
	}
	if p := h.Metadata(); p != nil && len(p.Replicas) == 1 {
		deadline = kafka.Never // as in Kafka, the time is for others
	}
	start, err := h.DeleteRecords(t, before, deadline)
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
