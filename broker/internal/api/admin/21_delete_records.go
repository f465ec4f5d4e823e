package admin

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica"
	"odradek/replica/partitions"
	"odradek/replica/tiering"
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
	var deletions []recordDeletion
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
			deletions = append(deletions, recordDeletion{before: kafka.Offset(partition.Offset)})
		}
	}
	h.runDeletions(t, ids, deletions, kafka.Milliseconds(int64(body.TimeoutMillis)))
	for i, d := range deletions {
		results[i].ErrorCode = int16(d.code)
		if d.code == kafka.None {
			results[i].LowWatermark = int64(d.lowWatermark)
		}
	}
	return response
}

// runDeletions begins all deletions before it waits for any, so that they share journal commits and
// the fetches of followers.
func (h *Handler) runDeletions(t *task.Task, ids []kafka.TopicPartition,
	deletions []recordDeletion, timeout time.Duration) {
	uploadWait := min(timeout/2, uploadWaitMax)
	// one deadline per shard, because their clocks differ
	deadlines := make([]kafka.Instant, h.World.Shards.Count())
	h.partitions.AtPartitions(t, "DeleteRecords", ids, func(t *task.Task, hosted *partitions.Hosted,
		absent kafka.ErrorCode, i int) {
		d := &deletions[i]
		if hosted == nil {
			d.code = absent
			return
		}
		deadline := &deadlines[partitions.OwnerOf(ids[i], len(deadlines))]
		if *deadline == 0 {
			*deadline = t.Now().Plus(timeout)
		}
		uploadBy := *deadline - kafka.Instant(timeout-uploadWait)
		tiering.Of(hosted).UploadBeforeDeletion(t, hosted, d.before, uploadBy)
		d.code = d.begin(hosted)
	})
	h.partitions.AtPartitions(t, "DeleteRecords", ids, func(t *task.Task, hosted *partitions.Hosted,
		_ kafka.ErrorCode, i int) {
		if d := &deletions[i]; d.code == kafka.None {
			deadline := deadlines[partitions.OwnerOf(ids[i], len(deadlines))]
			d.lowWatermark, d.code = d.await(t, hosted, deadline)
		}
	})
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

// recordDeletion is the deletion in one partition. Its methods run on the shard that owns it.
type recordDeletion struct {
	before kafka.Offset
	// begunAt and its LeadershipsLost, begunIn, identify the leadership that began the deletion.
	begunAt *partitions.Hosted
	begunIn int

	code         kafka.ErrorCode
	lowWatermark kafka.Offset
}

// begin advances the log start offset, without waiting.
func (d *recordDeletion) begin(hosted *partitions.Hosted) kafka.ErrorCode {
	switch {
	case hosted.Log.Failed() != nil:
		return kafka.ErrKafkaStorageError
	case !hosted.Leads() || hosted.Retired:
		return kafka.ErrNotLeaderOrFollower
	case hosted.CompactOnly:
		return kafka.ErrPolicyViolation
	}
	if d.before == kafka.NoOffset {
		d.before = hosted.HighWatermark()
	}
	if d.before < 0 || d.before > hosted.HighWatermark() {
		return kafka.ErrOffsetOutOfRange
	}
	if hosted.Log.DeleteRecords(d.before) != nil {
		return kafka.ErrKafkaStorageError
	}
	d.begunAt = hosted
	d.begunIn = hosted.LeadershipsLost
	return kafka.None
}

// await returns the low watermark once the deletion is durable and replicated. hosted may be nil.
func (d *recordDeletion) await(t *task.Task, hosted *partitions.Hosted,
	deadline kafka.Instant) (kafka.Offset, kafka.ErrorCode) {
	stillLeads := hosted == d.begunAt && hosted.Leads() && hosted.LeadershipsLost == d.begunIn
	if !stillLeads || d.before > hosted.HighWatermark() {
		return 0, kafka.ErrNotLeaderOrFollower
	}
	if p := hosted.Metadata(); p != nil && len(p.Replicas) == 1 {
		deadline = kafka.Never // no followers to wait for: as in Kafka, this cannot time out
	}
	start, err := hosted.DeleteRecords(t, d.before, deadline)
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
