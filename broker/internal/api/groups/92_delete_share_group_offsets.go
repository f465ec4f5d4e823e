package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/share"
	"odradek/core/kafka"
	"odradek/core/task"
)

// DeleteShareGroupOffsets (key 92) deletes an empty share group's state for whole topics. If the
// group subscribes to them again, share.auto.offset.reset applies. Topics without state fail
// individually, and come last in the response.
func (h *Handler) deleteShareGroupOffsets(t *task.Task, _ *session.Request,
	body *kmsg.DeleteShareGroupOffsetsRequest) kmsg.Response {
	var topics groupTopics
	var marked assign.Set
	rejected := h.changeShareOffsets(t, body.GroupID,
		func(t *task.Task, o *shareOperation) (rejected *share.Rejection) {
			topics = o.topics()
			selected := map[kafka.TopicID]bool{}
			for _, topic := range body.Topics {
				id, exists := topics.TopicID(topic.Topic)
				selected[id] = exists
			}
			marked, rejected = o.deleteTopics(t, func(id kafka.TopicID) bool { return selected[id] })
			return rejected
		})
	if rejected != nil {
		return &kmsg.DeleteShareGroupOffsetsResponse{ErrorCode: int16(rejected.Code),
			ErrorMessage: rejected.Message}
	}
	var deleted, failed []kmsg.DeleteShareGroupOffsetsResponseTopic
	for _, topic := range body.Topics {
		result := kmsg.DeleteShareGroupOffsetsResponseTopic{Topic: topic.Topic}
		id, exists := topics.TopicID(topic.Topic)
		if marked.Of(id) != nil {
			result.TopicID = id
			deleted = append(deleted, result)
			continue
		}
		message := session.NotHosted
		if exists {
			message = "There is no offset information to delete."
		}
		result.ErrorCode, result.ErrorMessage = int16(kafka.ErrUnknownTopicOrPartition), &message
		failed = append(failed, result)
	}
	return &kmsg.DeleteShareGroupOffsetsResponse{Topics: append(deleted, failed...)}
}

// deleteTopics deletes the group's state for the selected topics, and returns the topics that had
// state.
func (o *shareOperation) deleteTopics(t *task.Task, selected func(kafka.TopicID) bool) (
	marked assign.Set, rejected *share.Rejection) {
	rejected = o.update(t, func(g *share.Group, c *share.Call) (rejected *share.Rejection) {
		marked, rejected = g.BeginDelete(c, selected)
		return rejected
	})
	if rejected != nil || len(marked) == 0 {
		return nil, rejected
	}
	o.World.Log.Info("deleting share group offsets", "group", o.groupID, "topics", len(marked))
	return marked, o.work(t)
}
