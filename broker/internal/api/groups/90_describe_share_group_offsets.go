package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/coordinators"
	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/coordinator/group/share"
	"odradek/core/kafka"
	"odradek/core/task"
)

type (
	shareOffsetsGroup     = kmsg.DescribeShareGroupOffsetsResponseGroup
	shareOffsetsPartition = kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition
)

// shareGroupsAtOnceMax is the number of groups that one request or one collection of metrics reads
// concurrently, so that their share coordinator requests are batched and their timeouts overlap.
const shareGroupsAtOnceMax = 32

// DescribeShareGroupOffsets (key 90) returns the start offsets of share groups, ignoring duplicate
// groups. A null topic list selects all initialized partitions. A partition without share state has
// start offset -1.
//
// Version 1 adds the lag (KIP-1226).
func (h *Handler) describeShareGroupOffsets(t *task.Task, _ *session.Request,
	body *kmsg.DescribeShareGroupOffsetsRequest) kmsg.Response {
	names := make([]string, len(body.Groups))
	for i := range body.Groups {
		names[i] = body.Groups[i].GroupID
	}
	names, indexes := coordination.Distinct(names)
	results := make([]shareOffsetsGroup, len(names))
	task.Each(t, "describe share offsets", len(names), shareGroupsAtOnceMax,
		func(t *task.Task, i int) { results[i] = h.shareOffsets(t, body.Groups[indexes[i]]) })
	return &kmsg.DescribeShareGroupOffsetsResponse{Groups: results}
}

func (h *Handler) shareOffsets(t *task.Task,
	q kmsg.DescribeShareGroupOffsetsRequestGroup) shareOffsetsGroup {
	var rejected *share.Rejection
	switch {
	case !controller.ViewOf(h.Context).ShareGroupsEnabled():
		rejected = rejection(kafka.ErrUnsupportedVersion)
	case q.Topics == nil:
		rejected = h.atCoordinator(t, q.GroupID,
			func(t *task.Task, owner *Handler, c *coordinators.Coordinator) *share.Rejection {
				if g := shareGroupAt(c, q.GroupID); g != nil {
					q.Topics = g.InitializedTopics(owner.topics())
				}
				return awaitCommitted(t, c)
			})
	}
	if rejected != nil {
		return shareOffsetsGroup{GroupID: q.GroupID, ErrorCode: int16(rejected.Code)}
	}
	var known, unknown []kmsg.DescribeShareGroupOffsetsResponseGroupTopic
	var ids []kafka.TopicPartition
	var entries []*shareOffsetsPartition
	for _, topic := range q.Topics {
		t.Pace(1 + len(topic.Partitions))
		topicID, exists := h.topics().TopicID(topic.Topic)
		result := kmsg.DescribeShareGroupOffsetsResponseGroupTopic{Topic: topic.Topic, TopicID: topicID,
			Partitions: make([]shareOffsetsPartition, len(topic.Partitions))}
		for i, p := range topic.Partitions {
			result.Partitions[i] = shareOffsetsPartition{Partition: p, StartOffset: -1, Lag: -1}
			id := kafka.TopicPartition{Topic: topicID, Partition: kafka.Partition(p)}
			if h.Image.Partition(id) != nil && q.GroupID != "" {
				ids, entries = append(ids, id), append(entries, &result.Partitions[i])
			}
		}
		if exists {
			known = append(known, result)
		} else {
			unknown = append(unknown, result)
		}
	}
	h.readShareOffsets(t, q.GroupID, ids, entries)
	return shareOffsetsGroup{GroupID: q.GroupID, Topics: append(known, unknown...)}
}

// readShareOffsets fills in the start offset and lag of each partition. It reads the end offsets
// after the start offsets, so that a start offset cannot be newer than its end offset and exceed
// it.
func (h *Handler) readShareOffsets(t *task.Task, groupID string, ids []kafka.TopicPartition,
	entries []*shareOffsetsPartition) {
	summaries := h.persister.Summary(t, shareKeys(groupID, ids))
	var started []int
	for i, summary := range summaries {
		if summary.Code != kafka.None {
			entries[i].ErrorCode, entries[i].ErrorMessage = int16(summary.Code), summary.Message
			continue
		}
		entries[i].StartOffset = int64(summary.StartOffset)
		entries[i].LeaderEpoch = int32(summary.LeaderEpoch)
		if summary.StartOffset >= 0 && summary.DeliveryCompleteCount >= 0 {
			started = append(started, i)
		}
	}
	for i, end := range h.endOffsets(t, coordination.Pick(ids, started)) {
		entry, summary := entries[started[i]], summaries[started[i]]
		if entry.ErrorCode = int16(end.code); end.code == kafka.None {
			entry.Lag = max(int64(end.offset-summary.StartOffset)-int64(summary.DeliveryCompleteCount), 0)
		}
	}
}
