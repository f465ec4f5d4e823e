package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ShareGroupDescribe (key 77) returns the state, epochs, members and assignments of share groups
// (KIP-932). It ignores duplicates.
func (h *Handler) shareGroupDescribe(t *task.Task, q *session.Request,
	body *kmsg.ShareGroupDescribeRequest) kmsg.Response {
	if !controller.ViewOf(h.Context).ShareGroupsEnabled() {
		return group.Reject(body, kafka.ErrUnsupportedVersion)
	}
	names, _ := coordination.Distinct(body.GroupIDs)
	response := kmsg.NewPtrShareGroupDescribeResponse()
	response.Groups = make([]kmsg.ShareGroupDescribeResponseGroup, len(names))
	h.router.SendEach(t, q, &h.router.Kinds.Group, names, func(indexes []int) kmsg.Request {
		part := *body
		part.GroupIDs = coordination.Pick(names, indexes)
		return &part
	}, func(result kmsg.Response, indexes []int) {
		for i, index := range indexes {
			response.Groups[index] = result.(*kmsg.ShareGroupDescribeResponse).Groups[i]
		}
	})
	return response
}
