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

// StreamsGroupDescribe (key 89) returns the state, topology and members of streams groups, with
// current and target assignments (KIP-1071). It ignores duplicates.
//
// Version 1 adds the topology description (KIP-1331) and the assignor's name (KIP-1357).
func (h *Handler) streamsGroupDescribe(t *task.Task, q *session.Request,
	body *kmsg.StreamsGroupDescribeRequest) kmsg.Response {
	if !controller.ViewOf(h.Context).StreamsGroupsEnabled() {
		return group.Reject(body, kafka.ErrUnsupportedVersion)
	}
	names, _ := coordination.Distinct(body.Groups)
	response := kmsg.NewPtrStreamsGroupDescribeResponse()
	response.Groups = make([]kmsg.StreamsGroupDescribeResponseGroup, len(names))
	h.router.SendEach(t, q, &h.router.Kinds.Group, names, func(indexes []int) kmsg.Request {
		part := *body
		part.Groups = coordination.Pick(names, indexes)
		return &part
	}, func(result kmsg.Response, indexes []int) {
		for i, index := range indexes {
			response.Groups[index] = result.(*kmsg.StreamsGroupDescribeResponse).Groups[i]
		}
	})
	return response
}
