package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/core/task"
)

// StreamsGroupDescribe (key 89) describes streams groups (KIP-1071). They are not implemented, and
// it behaves like ShareGroupDescribe.
func (s *Handler) streamsGroupDescribe(t *task.Task, q *session.Request,
	body *kmsg.StreamsGroupDescribeRequest) kmsg.Response {
	names := body.Groups
	response := kmsg.NewPtrStreamsGroupDescribeResponse()
	response.Groups = make([]kmsg.StreamsGroupDescribeResponseGroup, len(names))
	s.router.SendEach(t, q, &s.router.Kinds.Group, names, func(indexes []int) kmsg.Request {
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
