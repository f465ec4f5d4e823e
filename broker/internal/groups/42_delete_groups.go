package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/core/task"
)

// DeleteGroups (key 42) removes groups that have no members, with their offsets. A group
// that is named twice is deleted, and answered, once.
//
// Versions: 3 error message (KIP-1331).
func (s *Handler) deleteGroups(t *task.Task, q *session.Request, body *kmsg.DeleteGroupsRequest,
) kmsg.Response {
	names, _ := coordination.Distinct(body.Groups)
	response := kmsg.NewPtrDeleteGroupsResponse()
	response.Groups = make([]kmsg.DeleteGroupsResponseGroup, len(names))
	s.router.SendEach(t, q, &s.router.Kinds.Group, names, func(places []int) kmsg.Request {
		part := *body
		part.Groups = coordination.Pick(names, places)
		return &part
	}, func(answer kmsg.Response, places []int) {
		for i, place := range places {
			response.Groups[place] = answer.(*kmsg.DeleteGroupsResponse).Groups[i]
		}
	})
	return response
}
