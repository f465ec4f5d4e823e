package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/share"
	"odradek/core/kafka"
	"odradek/core/task"
)

// DeleteGroups (key 42) deletes empty groups and their offsets, ignoring duplicates. The
// coordinator rejects a share group that still has state with COORDINATOR_NOT_AVAILABLE. A second
// pass deletes that state and then the group.
//
// Version 3 adds an error message (KIP-1331). Kafka sets it, with GROUP_DELETION_FAILED, if its
// plugin cannot delete a topology description. Here the description is part of the group.
func (h *Handler) deleteGroups(t *task.Task, q *session.Request, body *kmsg.DeleteGroupsRequest,
) kmsg.Response {
	names, _ := coordination.Distinct(body.Groups)
	response := kmsg.NewPtrDeleteGroupsResponse()
	response.Groups = make([]kmsg.DeleteGroupsResponseGroup, len(names))
	h.router.SendEach(t, q, &h.router.Kinds.Group, names, func(indexes []int) kmsg.Request {
		part := *body
		part.Groups = coordination.Pick(names, indexes)
		return &part
	}, func(result kmsg.Response, indexes []int) {
		for i, index := range indexes {
			response.Groups[index] = result.(*kmsg.DeleteGroupsResponse).Groups[i]
		}
	})
	var retried []*kmsg.DeleteGroupsResponseGroup
	for i := range response.Groups {
		if kafka.ErrorCode(response.Groups[i].ErrorCode) == kafka.ErrCoordinatorNotAvailable {
			retried = append(retried, &response.Groups[i])
		}
	}
	task.Each(t, "delete share groups", len(retried), shareGroupsAtOnceMax, func(t *task.Task, i int) {
		retried[i].ErrorCode = int16(h.deleteShareGroup(t, retried[i].Group))
	})
	return response
}

// deleteShareGroup deletes a share group's state, and then the group.
func (h *Handler) deleteShareGroup(t *task.Task, id string) kafka.ErrorCode {
	rejected := h.administerShareGroup(t, id, func(t *task.Task, o *shareOperation) *share.Rejection {
		if shareGroupAt(o.coordinator, id) == nil {
			return rejection(kafka.ErrCoordinatorNotAvailable) // not a share group: keep the original error
		}
		if _, rejected := o.deleteTopics(t, func(kafka.TopicID) bool { return true }); rejected != nil {
			return rejected
		}
		response, code := o.coordinator.Call(t, coordinator.Client{},
			&kmsg.DeleteGroupsRequest{Groups: []string{id}})
		if code == kafka.None {
			code = kafka.ErrorCode(response.(*kmsg.DeleteGroupsResponse).Groups[0].ErrorCode)
		}
		return rejection(code)
	})
	if rejected != nil {
		return rejected.Code
	}
	return kafka.None
}
