package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ListGroups (key 16) lists the groups of this broker. If some are still being loaded, the
// list has the others and COORDINATOR_LOAD_IN_PROGRESS.
//
// Versions: 4 by state (KIP-518); 5 by type (KIP-848).
func (s *Handler) listGroups(t *task.Task, q *session.Request, body *kmsg.ListGroupsRequest) kmsg.Response {
	from := q.Client()
	answers := make([]*kmsg.ListGroupsResponse, s.World.Shards.Count())
	s.shards.OnAll(t, "ListGroups at the coordinators", func(t *task.Task, owner *Handler) {
		all := kmsg.NewPtrListGroupsResponse()
		for _, c := range owner.router.CoordinatorsOf(&owner.router.Kinds.Group) {
			response, refused := c.Call(t, from, body)
			if refused != kafka.None {
				if refused != kafka.ErrNotCoordinator {
					all.ErrorCode = int16(refused)
				}
				continue
			}
			one := response.(*kmsg.ListGroupsResponse)
			if one.ErrorCode != int16(kafka.None) {
				all.ErrorCode = one.ErrorCode
			}
			all.Groups = append(all.Groups, one.Groups...)
		}
		answers[owner.Index()] = all
	})
	response := kmsg.NewPtrListGroupsResponse()
	for _, one := range answers {
		if one.ErrorCode != int16(kafka.None) {
			response.ErrorCode = one.ErrorCode
		}
		response.Groups = append(response.Groups, one.Groups...)
	}
	return response
}
