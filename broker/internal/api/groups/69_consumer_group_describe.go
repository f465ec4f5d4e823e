package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ConsumerGroupDescribe (key 69) returns the state, epochs and members of consumer protocol groups,
// with current and target assignments (KIP-848). It ignores duplicates.
//
// Version 1 adds the member type (KIP-1099).
func (h *Handler) consumerGroupDescribe(t *task.Task, q *session.Request,
	body *kmsg.ConsumerGroupDescribeRequest) kmsg.Response {
	if !h.Node.Groups.ConsumerProtocol {
		return group.Reject(body, kafka.ErrUnsupportedVersion)
	}
	names, _ := coordination.Distinct(body.Groups)
	response := kmsg.NewPtrConsumerGroupDescribeResponse()
	response.Groups = make([]kmsg.ConsumerGroupDescribeResponseGroup, len(names))
	h.router.SendEach(t, q, &h.router.Kinds.Group, names, func(indexes []int) kmsg.Request {
		part := *body
		part.Groups = coordination.Pick(names, indexes)
		return &part
	}, func(result kmsg.Response, indexes []int) {
		for i, index := range indexes {
			response.Groups[index] = result.(*kmsg.ConsumerGroupDescribeResponse).Groups[i]
		}
	})
	return response
}
