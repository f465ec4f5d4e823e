package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/coordinator/group/share"
	"odradek/core/kafka"
	"odradek/core/task"
)

// AlterShareGroupOffsets (key 91) sets the start offsets of an empty share group and discards the
// delivery state of those partitions. It creates the group if necessary. Unknown partitions fail
// individually, and the last of duplicate partitions applies.
func (h *Handler) alterShareGroupOffsets(t *task.Task, _ *session.Request,
	body *kmsg.AlterShareGroupOffsetsRequest) kmsg.Response {
	response := kmsg.NewPtrAlterShareGroupOffsetsResponse()
	rejected := h.changeShareOffsets(t, body.GroupID,
		func(t *task.Task, o *shareOperation) *share.Rejection {
			states, rejected := o.restoredStates(body.Topics)
			if rejected != nil {
				return rejected
			}
			var starts []share.Start
			starts, response.Topics = o.resolveStarts(body.Topics)
			return o.reset(t, starts, states)
		})
	if rejected != nil {
		return &kmsg.AlterShareGroupOffsetsResponse{ErrorCode: int16(rejected.Code),
			ErrorMessage: rejected.Message}
	}
	return response
}

// changeShareOffsets validates a request that alters or deletes offsets, and runs its operation.
func (h *Handler) changeShareOffsets(t *task.Task, id string,
	fn func(*task.Task, *shareOperation) *share.Rejection) *share.Rejection {
	switch {
	case !controller.ViewOf(h.Context).ShareGroupsEnabled():
		return &share.Rejection{Code: kafka.ErrUnsupportedVersion,
			Message: kmsg.StringPtr("The version of API is not supported.")}
	case id == "":
		return &share.Rejection{Code: kafka.ErrInvalidGroupID,
			Message: kmsg.StringPtr("The group id is invalid.")}
	}
	h.cluster.AwaitMetadataApplied(t) // the client may have just created the topic
	return h.administerShareGroup(t, id, fn)
}

// resolveStarts returns the start offsets of the existing partitions, and the response to send if
// the reset succeeds. As in Kafka, unknown topics come first.
func (h *Handler) resolveStarts(topics []kmsg.AlterShareGroupOffsetsRequestTopic) (
	starts []share.Start, _ []kmsg.AlterShareGroupOffsetsResponseTopic) {
	var known, unknown []kmsg.AlterShareGroupOffsetsResponseTopic
	indexes := map[kafka.TopicPartition]int{}
	for _, topic := range topics {
		topicID, exists := h.topics().TopicID(topic.Topic)
		result := kmsg.AlterShareGroupOffsetsResponseTopic{Topic: topic.Topic, TopicID: topicID}
		for _, p := range topic.Partitions {
			entry := kmsg.AlterShareGroupOffsetsResponseTopicPartition{Partition: p.Partition}
			id := kafka.TopicPartition{Topic: topicID, Partition: kafka.Partition(p.Partition)}
			start := share.Start{Partition: id, Offset: max(kafka.Offset(p.StartOffset), kafka.NoOffset)}
			switch i, duplicate := indexes[id]; {
			case h.Image.Partition(id) == nil:
				entry.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
				entry.ErrorMessage = kmsg.StringPtr(session.NotHosted)
			case duplicate:
				starts[i] = start
			default:
				indexes[id], starts = len(starts), append(starts, start)
			}
			result.Partitions = append(result.Partitions, entry)
		}
		if exists {
			known = append(known, result)
		} else if len(result.Partitions) > 0 {
			unknown = append(unknown, result)
		}
	}
	return starts, append(unknown, known...)
}

// reset replaces the share state of partitions with new start offsets. If it returns a retriable
// error, some of the partitions may have been reset nevertheless.
func (o *shareOperation) reset(t *task.Task, starts []share.Start,
	states []restoredState) *share.Rejection {
	o.work(t) // finish any interrupted deletion, or BeginReset would fail
	ids := partitionsOf(starts)
	var epoch kafka.MemberEpoch
	for _, summary := range o.persister.Summary(t, shareKeys(o.groupID, ids)) {
		if summary.Code != kafka.None {
			return rejection(kafka.ErrCoordinatorNotAvailable)
		}
		epoch = max(epoch, kafka.MemberEpoch(summary.StateEpoch))
	}
	rejected := o.update(t, func(g *share.Group, c *share.Call) (rejected *share.Rejection) {
		epoch, rejected = g.BeginReset(c, ids, epoch)
		return rejected
	})
	if rejected != nil || len(ids) == 0 {
		return rejected
	}
	o.World.Log.Info("resetting share group offsets", "group", o.groupID, "partitions", len(ids),
		"epoch", epoch)
	results := o.initialize(t, starts, epoch)
	rejected = o.finish(t, "reset", ids, results, (*share.Group).StateInitialized)
	if rejected != nil {
		return rejected
	}
	return o.restore(t, states, epoch)
}
