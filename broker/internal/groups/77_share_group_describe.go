package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/core/task"
)

// ShareGroupDescribe (key 77) describes share groups (KIP-932). They are not implemented, so each
// fails with GROUP_ID_NOT_FOUND, and the message shows whether a group of another type has the ID.
//
// Kafka also serves this API when share groups are disabled. Clients detect support through
// ShareGroupHeartbeat and share.version, which are not advertised.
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
