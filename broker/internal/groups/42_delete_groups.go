package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/core/task"
)

// DeleteGroups (key 42) deletes empty groups and their offsets, ignoring duplicates.
//
// Versions: 3 error message (KIP-1331).
func (s *Handler) deleteGroups(t *task.Task, q *session.Request, body *kmsg.DeleteGroupsRequest,
) kmsg.Response {
	names, _ := coordination.Distinct(body.Groups)
	response := kmsg.NewPtrDeleteGroupsResponse()
	response.Groups = make([]kmsg.DeleteGroupsResponseGroup, len(names))
	s.router.SendEach(t, q, &s.router.Kinds.Group, names, func(indexes []int) kmsg.Request {
		part := *body
		part.Groups = coordination.Pick(names, indexes)
		return &part
	}, func(result kmsg.Response, indexes []int) {
		for i, index := range indexes {
			response.Groups[index] = result.(*kmsg.DeleteGroupsResponse).Groups[i]
		}
	})
	return response
}
