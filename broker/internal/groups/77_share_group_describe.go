package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/core/task"
)

// ShareGroupDescribe (key 77) describes share groups (KIP-932). There are none here: each is
// GROUP_ID_NOT_FOUND, with a sentence that tells whether it is a group of another kind.
//
// Kafka serves this API also where its share groups are switched off. Clients look at
// ShareGroupHeartbeat and at the feature share.version, which are not there.
func (s *Handler) shareGroupDescribe(t *task.Task, q *session.Request,
	body *kmsg.ShareGroupDescribeRequest) kmsg.Response {
	names := body.GroupIDs
	response := kmsg.NewPtrShareGroupDescribeResponse()
	response.Groups = make([]kmsg.ShareGroupDescribeResponseGroup, len(names))
	s.router.SendEach(t, q, &s.router.Kinds.Group, names, func(indexes []int) kmsg.Request {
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
